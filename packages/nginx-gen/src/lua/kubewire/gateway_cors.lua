-- Sets the response headers of Gateway API's CORS filter, for gateway_action.lua. read/model/cors-policy.ts computes
-- which headers to set.

local _M = {}

function _M.is_preflight()
  local var = ngx.var
  return var.request_method == "OPTIONS" and var.http_origin and var.http_access_control_request_method
end

-- Returns a header's value: a constant, or an echo of a request header. `origin` is the client's, before any filter
-- changed it.
local function text_of(value, origin)
  if type(value) == "string" then
    return value
  end
  return value.echoes == "origin" and origin or ngx.var["http_" .. value.echoes:gsub("-", "_")]
end

-- Replaces the CORS headers of the response, or removes them if the origin is not allowed.
function _M.answer(cors, origin)
  local is_allowed = origin and ngx.re.find(origin, cors.origins, "jo")
  local is_preflight = is_allowed and _M.is_preflight()
  for _, header in ipairs(cors.response) do
    if is_preflight or not header.isForPreflight then
      local text = is_allowed and text_of(header.value, origin)
      ngx.header[header.name] = text ~= "" and text or nil
    end
  end
end

return _M
