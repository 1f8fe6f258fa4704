-- Sets the response headers of Gateway API's CORS filter, for gateway_action.lua. read/model/cors-policy.ts computes
-- which headers to set.

local _M = {}

function _M.is_preflight()
  local var = ngx.var
  return var.request_method == "OPTIONS" and var.http_origin and var.http_access_control_request_method
end

-- Returns the text of a response header. `value` is either that text, or `{ echoes = NAME }` to copy the request header
-- NAME. `origin` is the Origin header as the client sent it, before any filter changed it.
local function text_of(value, origin)
  if type(value) == "string" then
    return value
  end
  return value.echoes == "origin" and origin or ngx.var["http_" .. value.echoes:gsub("-", "_")]
end

-- Sets the CORS headers of the response. `cors.origins` is a regex for the allowed origins, and `cors.response` lists
-- the headers. A header is removed if its value is empty, or if the origin is absent or not allowed. Headers marked
-- `isForPreflight` are left untouched, except in the response to a preflight request from an allowed origin.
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
