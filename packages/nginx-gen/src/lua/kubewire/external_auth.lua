-- Sends the auth subrequest of the Ingress annotation `auth-url` from Lua, so that connections to the auth service can
-- be kept alive. nginx's auth_request module does not keep them.
-- Only 200 lets the request pass. 401 and 403 are returned to the client, and any other status becomes 500.

local _M = {}

-- ngx_lua returns a repeated header as a table of its values.
local function first_of(value)
  return type(value) == "table" and value[1] or value
end

-- access phase: authenticates the request. The location sets these variables beforehand:
--   $auth_path: the internal location that proxies to the auth service
--   $auth_shares_variables: "true" if the subrequest shares the variables of the request
--   $auth_response_headers: the comma-separated names of the auth response's headers to pass to the backend
function _M.ask()
  local var = ngx.var
  local response = ngx.location.capture(var.auth_path, {
    method = ngx.HTTP_GET,
    body = "",
    share_all_vars = var.auth_shares_variables == "true",
  })
  if response.status == ngx.HTTP_UNAUTHORIZED or response.status == ngx.HTTP_FORBIDDEN then
    return ngx.exit(response.status)
  end
  if response.status ~= ngx.HTTP_OK then
    return ngx.exit(ngx.HTTP_INTERNAL_SERVER_ERROR)
  end
  -- $kubewire_login, if it is declared, records the method that admitted the client. With it, a long-running request
  -- can be checked again when the access rules change.
  if var.kubewire_login then
    var.kubewire_login = "external"
  end
  -- nginx.conf sends $auth_cookie to the client as Set-Cookie, and $authHeader0, $authHeader1, ... to the backend.
  var.auth_cookie = first_of(response.header["Set-Cookie"])
  local index = 0
  for name in var.auth_response_headers:gmatch("[^,]+") do
    var["authHeader" .. index] = first_of(response.header[name])
    index = index + 1
  end
end

return _M
