-- Sends the auth subrequest of `auth-url` over keepalive connections, which nginx's auth_request module does not keep.
-- Only 200 lets the request pass. 401 and 403 are returned to the client, and any other status becomes 500.

local _M = {}

local function first_of(value)
  return type(value) == "table" and value[1] or value
end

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
  -- Record the passed authentication, for re-authorizing a long-running request later.
  if var.kubewire_login then
    var.kubewire_login = "external"
  end
  var.auth_cookie = first_of(response.header["Set-Cookie"])
  local index = 0
  for name in var.auth_response_headers:gmatch("[^,]+") do
    var["authHeader" .. index] = first_of(response.header[name])
    index = index + 1
  end
end

return _M
