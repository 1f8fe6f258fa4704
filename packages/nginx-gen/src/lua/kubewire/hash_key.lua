-- Evaluates the annotation `upstream-hash-by`, whose value for a request is hashed to choose an endpoint. The
-- expression is text in which `$name` and `${name}` are nginx variables.

local _M = {}

-- Parses the expression into the `parts` that `_M.value` takes. For example, "id-$host" gives { "id-", { "host" } }.
function _M.compile(expression)
  local parts = {}
  local at = 1
  while at <= #expression do
    local from, to, open, name, close = expression:find("%$({?)([%w_]+)(}?)", at)
    if not from then
      parts[#parts + 1] = expression:sub(at)
      break
    end
    if from > at then
      parts[#parts + 1] = expression:sub(at, from - 1)
    end
    parts[#parts + 1] = { name }
    -- A closing brace is part of the variable only if there was an opening one.
    local has_stray_brace = open == "" and close ~= ""
    at = has_stray_brace and to or to + 1
  end
  return parts
end

-- Returns the value of an nginx variable. Hosts that are routed by Lua share one server block, so $server_name does not
-- identify them. The router puts the host that it matched in $serving_name, which is used instead if it is set.
local function value_of(name)
  return name == "server_name" and ngx.var.serving_name or ngx.var[name] or ""
end

-- Returns the expression's value for this request. Unknown variables are empty.
function _M.value(parts)
  local texts = {}
  for i, part in ipairs(parts) do
    texts[i] = type(part) == "table" and value_of(part[1]) or part
  end
  return table.concat(texts)
end

return _M
