-- Fills in templates that contain nginx variables and regex groups, such as redirect targets, for route.lua. The
-- controller has already split them into parts (generate/routing/table/template.ts).

local concat = table.concat

local _M = {}

-- Joins the parts. Each is a string, { variable = name } or { group = number }. `groups` has the captures of the
-- route's regex, and may be nil. An unset variable or group gives the empty string.
function _M.fill(parts, groups)
  local texts = {}
  for i = 1, #parts do
    local part = parts[i]
    if type(part) == "table" then
      if part.variable then
        texts[i] = ngx.var[part.variable] or ""
      else
        texts[i] = groups and groups[part.group] or ""
      end
    else
      texts[i] = part
    end
  end
  return concat(texts)
end

return _M
