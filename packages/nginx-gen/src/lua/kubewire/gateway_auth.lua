-- Implements Gateway API's ExternalAuth filter. auth_request can deny only with 401 or 403, so its subrequest stores
-- the authentication service's response in a variable, and the access phase decides. gateway-conf/gateway-auth.ts
-- renders the subrequest. Throughout this file, `auth` is the filter (`AuthEntry` in gateway-entry.ts).

local backends = require("kubewire.backends")
local cjson = require("cjson.safe")
local response = require("ngx.resp")

local _M = {}

-- Headers that describe the service's own response or connection. They reach neither the backend nor the client.
local never_copied = {}
for name in ("host connection keep-alive transfer-encoding te trailer upgrade expect x-ingress-hops"):gmatch("%S+") do
  never_copied[name] = true
end
for name in ("content-length content-type content-encoding"):gmatch("%S+") do
  never_copied[name] = true
end

-- rewrite phase of the subrequest: sets its backend, headers and timeout. `auth.sent` lists the pairs of nginx
-- variables through which request headers are passed on. `seconds` is the rule's `timeouts.request`.
function _M.ask(auth, seconds)
  local var = ngx.var
  local backend = backends.get(auth.backend)
  if not backend then
    return ngx.exit(ngx.HTTP_SERVICE_UNAVAILABLE)
  end
  for _, pair in ipairs(auth.sent) do
    local target, source = pair[1], pair[2]
    var[target] = var[source] or ""
  end
  -- Use $host, which selected the route: an absolute request target overrides the Host header.
  var.gateway_auth_host = auth.host or var.host .. ((var.http_host or ""):match(":%d+$") or "")
  -- These fields tell balancer.lua that no endpoint has been tried yet, and that it may retry twice, but not after the
  -- rule's timeout. It sets `kubewire_timed_out` if the subrequest runs out of time.
  ngx.ctx = { kubewire_backend = backend, kubewire_last_peer = false, kubewire_retries = 2, kubewire_hung = {} }
  ngx.ctx.kubewire_action = seconds and { requestTimeout = seconds, endsOnTimeout = true }
end

-- header_filter phase of the subrequest: stores the response for `decide`. A 5xx response is not stored, so
-- auth_request answers 500. The exception is an expired rule timeout, which is stored as 504.
function _M.note_answer()
  local var, status = ngx.var, ngx.status
  -- `ask` sets `kubewire_action` only if the rule has a timeout.
  local hit_rule_timeout = status == ngx.HTTP_GATEWAY_TIMEOUT and ngx.ctx.kubewire_action
  if ngx.ctx.kubewire_timed_out or hit_rule_timeout then
    status = ngx.HTTP_GATEWAY_TIMEOUT
  elseif status >= 500 then
    return
  end
  local headers = {}
  -- The 0 lifts the limit on the number of headers returned.
  for name, value in pairs(ngx.resp.get_headers(0)) do
    -- Skip the headers that nginx has added.
    if not never_copied[name] and var["upstream_http_" .. name:gsub("-", "_")] then
      headers[name] = value
    end
  end
  var.gateway_auth_answer = cjson.encode({ status = status, headers = headers })
  -- Any 2xx makes auth_request pass the request on to `decide`.
  ngx.status = ngx.HTTP_NO_CONTENT
end

-- Copies a header of the service's response into the request for the backend. A nil `value` removes the header.
-- nginx sets some headers itself from variables. For those, it sets the variable in `auth.variables` instead.
local function copy(auth, name, value)
  local variable = auth.variables[name]
  if never_copied[name] then
    return
  elseif variable then
    ngx.var[variable] = type(value) == "table" and table.concat(value, ",") or value or ""
  else
    ngx.req.set_header(name, value)
  end
end

-- Copies all headers of the service's response, except Set-Cookie, which goes to the client instead.
local function copy_all(auth, headers)
  local dashed = {}
  for name in pairs(headers) do
    dashed[name:gsub("_", "-")] = true
  end
  -- Remove every spelling that the client sent, because many backends treat X_User as X-User.
  for name in pairs(ngx.req.get_headers(0)) do
    if dashed[name:gsub("_", "-")] then
      ngx.req.clear_header(name)
    end
  end
  for name, value in pairs(headers) do
    if name ~= "set-cookie" then
      copy(auth, name, value)
    end
  end
end

-- Sends the service's status and headers to the client, without a body. A status below 300 becomes 403.
local function deny(reply)
  for name, value in pairs(reply.headers) do
    ngx.header[name] = value
  end
  ngx.status = reply.status >= 300 and reply.status or ngx.HTTP_FORBIDDEN
  ngx.header["Content-Length"] = 0
  -- Send the headers now, so that no error page replaces a redirect to a sign-in page.
  ngx.send_headers()
  return ngx.exit(ngx.HTTP_OK)
end

-- access phase, after the subrequest: only 200 lets the request pass.
function _M.decide(auth)
  local reply = cjson.decode(ngx.var.gateway_auth_answer)
  if not reply then
    return ngx.exit(ngx.HTTP_INTERNAL_SERVER_ERROR)
  elseif reply.status ~= ngx.HTTP_OK then
    return deny(reply)
  end
  -- `copied` lists the response headers that the backend gets. Without the list, it gets all.
  if auth.copied then
    for _, name in ipairs(auth.copied) do
      copy(auth, name, reply.headers[name])
    end
  else
    copy_all(auth, reply.headers)
  end
  ngx.ctx.kubewire_cookies = reply.headers["set-cookie"]
end

-- header_filter phase: passes on the cookies that the service has set, for example to renew a session.
function _M.add_cookies(cookies)
  for _, cookie in ipairs(type(cookies) == "table" and cookies or { cookies }) do
    response.add_header("Set-Cookie", cookie)
  end
end

return _M
