-- Sends the auth subrequest of the Ingress annotation `auth-url` from Lua, so that connections to the auth service can
-- be kept alive. nginx's auth_request module does not keep them.
-- Only 200 lets the request pass. 401 and 403 are returned to the client, and any other status becomes 500.
--
-- With either kind of subrequest, it also sends the service's cookies to the client if there are several.

local add_header = require("ngx.resp").add_header

local _M = {}

-- Returns all values of a header. A captured response keeps the spelling of names, and has a table for a repeated one.
local function values_of(response, wanted)
  local values = {}
  for name, value in pairs(response.header) do
    if name:lower() == wanted:lower() then
      for _, one in ipairs(type(value) == "table" and value or { value }) do
        values[#values + 1] = one
      end
    end
  end
  return values
end

-- Stores several cookies, one per line. Unlike ngx.ctx, a variable is shared with an auth_request subrequest, and
-- survives the jump to the sign-in location.
local function store_cookies(cookies)
  ngx.var.kubewire_auth_cookies = type(cookies) == "table" and #cookies > 1 and table.concat(cookies, "\n") or ""
end

-- header_filter phase of an auth_request subrequest.
function _M.save_cookies()
  store_cookies(ngx.header["Set-Cookie"])
end

-- The statuses to which nginx's add_header applies without `always`.
local add_header_statuses = {}
for _, status in ipairs({ 200, 201, 204, 206, 301, 302, 303, 304, 307, 308 }) do
  add_header_statuses[status] = true
end

-- header_filter phase: sends the stored cookies, in place of `add_header Set-Cookie $kubewire_auth_cookie`.
function _M.send_cookies(always)
  local var = ngx.var
  local cookies = var.kubewire_auth_cookies
  if cookies == "" or not (always or add_header_statuses[ngx.status]) then
    return
  end
  -- A snippet may have emptied $auth_cookie to keep the cookies from the client.
  if (var.auth_cookie or "") == "" then
    return
  end
  for cookie in cookies:gmatch("[^\n]+") do
    add_header("Set-Cookie", cookie)
  end
  var.kubewire_auth_cookie = ""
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
  local cookies = values_of(response, "Set-Cookie")
  var.auth_cookie = cookies[1]
  if var.kubewire_auth_cookies then
    store_cookies(cookies)
  end
  local index = 0
  for name in var.auth_response_headers:gmatch("[^,]+") do
    var["authHeader" .. index] = values_of(response, name)[1]
    index = index + 1
  end
end

return _M
