-- Applies the filters and timeouts of a Gateway API rule (its *action*) in each nginx phase.
-- generate/routing/gateway-entries/gateway-entry.ts describes the data, and simulate/gateway-action.ts is the
-- simulator's copy of this logic.
--
-- A request passes through `hand_over`, `begin`, `change_request`, `change_response` and `watch_body`, in that order.
-- Between phases, its state is in these fields of ngx.ctx, each with the prefix `kubewire_`:
--
-- - `action`, `origin`: the action, and the request's Origin header if there is a CORS filter
-- - `backend`, `last_peer`, `retries`: read by balancer.lua, which picks the endpoint for each attempt
-- - `deadline`, `timed_out`: set by balancer.lua, to the time at which the request times out, and to whether it has
-- - `awaits_upgrade`: set by balancer.lua if nginx waits for the response beyond the deadline
-- - `cookies`: the Set-Cookie headers of the authentication service, from gateway_auth.lua

local auth = require("kubewire.gateway_auth")
local backends = require("kubewire.backends")
local connection_limit = require("kubewire.connection_limit")
local cors = require("kubewire.gateway_cors")
local hops = require("kubewire.hops")
local requests = require("kubewire.requests")
local response = require("ngx.resp")
local route_data = require("kubewire.route_data")

local _M = {}

-- The actions by ID. The ID is passed in $gateway_action, because jumping to a named location clears ngx.ctx, and a
-- mirror subrequest has its own ngx.ctx. The values are weak, so an action is freed once nothing else refers to it.
local actions = setmetatable({}, { __mode = "v" })
local last_id = 0

-- Stores the action's ID, the matched path prefix and the default port for redirects in nginx variables. The router
-- calls this before it jumps to the route's named location.
function _M.hand_over(action, prefix, port)
  if not action.id then
    last_id = last_id + 1
    action.id = tostring(last_id)
    actions[action.id] = action
  end
  local var = ngx.var
  var.gateway_action, var.gateway_prefix, var.gateway_port = action.id, prefix or "", port
end

local function decode(path)
  return (path:gsub("%%(%x%x)", function(hex)
    return string.char(tonumber(hex, 16))
  end))
end

local function has_dot_segment(raw)
  return (decode(raw) .. "/"):find("/%.%.?/")
end

-- Returns the path after the matched prefix. It keeps the client's encoding, unless the path has a dot segment:
-- "/a/../a" matches the prefix "/a", and must not escape from the replacement prefix.
local function remainder(raw, prefix)
  if (raw .. "/"):sub(1, #prefix + 1) == prefix .. "/" and not has_dot_segment(raw) then
    return raw:sub(#prefix + 1)
  end
  return ngx.escape_uri(ngx.var.uri:sub(#prefix + 1), 0)
end

-- Returns the rewritten path, and the query with its question mark. `change` is the path modifier of a URLRewrite or
-- RequestRedirect filter: its `value` replaces the matched prefix (`isPrefix`) or the whole path. Nil keeps the path.
local function rewritten_target(change)
  local path, query = ngx.var.request_uri:match("^([^?#]*)([^#]*)")
  if change then
    path = change.isPrefix and change.value .. remainder(path, ngx.var.gateway_prefix) or change.value
  end
  return path == "" and "/" or path, query
end

local default_ports = { http = 80, https = 443 }

local function redirect(action)
  local var, filter = ngx.var, action.redirect
  -- The client's scheme as forwarded by a proxy in front of nginx, or "".
  local forwarded = var.gateway_forwarded_scheme
  local request_scheme = forwarded ~= "" and forwarded or var.scheme
  local scheme = filter.scheme or request_scheme
  local port = filter.port or default_ports[filter.scheme] or tonumber(var.gateway_port)
  local authority = (filter.hostname or var.host) .. (port == default_ports[scheme] and "" or ":" .. port)
  local path, query = rewritten_target(action.path)
  return ngx.redirect(scheme .. "://" .. authority .. path .. query, filter.statusCode or 302)
end

-- Reports whether this is a GET or HEAD with a normalized path and no query, as an ACME server sends it. nginx matches
-- the normalized path, but the backend gets the path as sent, and might resolve one like "/a/../b" differently.
function _M.is_plain_get(var)
  local method = var.request_method
  return (method == "GET" or method == "HEAD") and var.request_uri == var.uri
end

-- Applies one change of a RequestHeaderModifier filter. For a header that nginx sets itself, `change.variable` names
-- the nginx variable to change instead.
local function change_header(change)
  local name, value, variable = change.name, change.value, change.variable
  -- No filter may change the header that detects request loops.
  if hops.is_counter(name) then
    return
  end
  if change.action == "add" then
    local separator = name:lower() == "cookie" and "; " or ","
    local old = variable and ngx.var[variable] or rawget(ngx.req.get_headers(0), name:lower())
    if old and old ~= "" then
      value = (type(old) == "table" and table.concat(old, separator) or old) .. separator .. value
    end
  end
  if variable then
    ngx.var[variable] = value or ""
  else
    ngx.req.set_header(name, value)
  end
end

-- Prepares the auth subrequest, which must see the effect of the filters that are listed before ExternalAuth. These are
-- the first `changesBefore` request header changes, and the path modifier `auth.path`.
local function prepare_auth(var, action)
  for i = 1, action.auth.changesBefore do
    change_header(action.request[i])
  end
  local target = action.auth.path and table.concat({ rewritten_target(action.auth.path) }) or var.request_uri
  var.gateway_auth_target = action.auth.pathPrefix .. target
end

-- rewrite phase: answers requests that reach no backend, and applies the filters that precede authentication.
function _M.begin()
  -- Answers 508 if the request is in a proxy loop.
  hops.count()
  local var = ngx.var
  local action = actions[var.gateway_action]
  local backend = backends.of_request()
  ngx.ctx = {
    kubewire_action = action,
    kubewire_backend = backend,
    kubewire_last_peer = false,
    kubewire_retries = action.retries,
    kubewire_origin = action.cors and var.http_origin,
  }
  -- `status` is the fixed response of a rule that cannot be served.
  if action.status then
    return ngx.exit(action.status)
  elseif action.isChallenge and not _M.is_plain_get(var) then
    -- This rule serves ACME HTTP-01 challenges and bypasses access restrictions, so no other request may use it.
    return ngx.exit(ngx.HTTP_FORBIDDEN)
  elseif action.auth and has_dot_segment(var.request_uri:match("^[^?]*")) then
    -- A dot segment could escape the authentication service's path prefix and reach a page that answers 200.
    return ngx.exit(ngx.HTTP_BAD_REQUEST)
  elseif action.cors and cors.is_preflight() then
    return ngx.exit(ngx.HTTP_NO_CONTENT)
  elseif action.redirect and not action.redirectsLate then
    -- With `redirectsLate`, `change_request` redirects instead, after the source ranges and ExternalAuth are checked.
    return redirect(action)
  elseif not backend and not action.redirect then
    return ngx.exit(ngx.HTTP_SERVICE_UNAVAILABLE)
  end
  -- Enforce the route's source ranges and `limit-connections`.
  route_data.apply(ngx.ctx)
  connection_limit.apply()
  if backend then
    -- Track the request, so that a long-lived one (a WebSocket, say) can be closed if the access rules later deny it.
    requests.begin(backend)
  end
  if action.auth then
    prepare_auth(var, action)
  end
end

local none = {}

-- access phase, after the auth subrequest: enforces its result, and then redirects, or changes the path and the request
-- headers.
function _M.change_request()
  local action = ngx.ctx.kubewire_action
  if action.auth then
    auth.decide(action.auth)
  end
  if action.redirect then
    return redirect(action)
  elseif action.path then
    local path, query = rewritten_target(action.path)
    ngx.var.gateway_target = path .. query
    -- grpc_pass takes no URI, so change the request's own: without a jump (false), and allowing any bytes (true).
    if action.isHttp2 then
      ngx.req.set_uri(decode(path), false, true)
    end
  end
  local already_applied = action.auth and action.auth.changesBefore or 0
  for i = already_applied + 1, #(action.request or none) do
    change_header(action.request[i])
  end
end

-- An ExternalAuth filter's subrequest runs `ask` in its rewrite phase and `note_answer` in its header_filter phase.
function _M.ask()
  local action = actions[ngx.var.gateway_action]
  return auth.ask(action.auth, action.requestTimeout)
end
_M.note_answer = auth.note_answer

-- rewrite phase of a mirror subrequest, whose path ends with the mirror's index.
function _M.mirror()
  local var = ngx.var
  -- The location may have more `mirror` directives than the rule has mirrors. `mirror` is nil for the spare ones.
  local mirror = actions[var.gateway_action].mirrors[tonumber(var.uri:match("%d+$"))]
  -- `may_mirror` is false after too many passes through the proxy, so that a loop cannot keep multiplying requests.
  local is_sampled = mirror and hops.may_mirror() and math.random() < mirror.fraction
  local backend = is_sampled and backends.get(mirror.backend)
  if not backend then
    return ngx.exit(ngx.HTTP_NO_CONTENT)
  end
  var.gateway_mirror_target = var.gateway_target ~= "" and var.gateway_target or var.request_uri
  ngx.ctx.kubewire_backend = backend
end

-- header_filter phase: applies timeouts, cookies, CORS and response header filters.
function _M.change_response()
  local ctx = ngx.ctx
  local action = ctx.kubewire_action or none
  if ctx.kubewire_awaits_upgrade then
    if ngx.status == ngx.HTTP_SWITCHING_PROTOCOLS then
      ctx.kubewire_deadline = nil
    elseif ngx.now() > ctx.kubewire_deadline then
      ctx.kubewire_timed_out = true
    end
  end
  -- A failure in the balancer phase always gives 500, so turn a timeout into 504 here.
  if ctx.kubewire_timed_out then
    ngx.status = ngx.HTTP_GATEWAY_TIMEOUT
    ngx.header["Content-Length"] = 0
  elseif ngx.status == ngx.HTTP_GATEWAY_TIMEOUT then
    -- Clear the deadline, or `watch_body` could abort the 504 response itself.
    ctx.kubewire_deadline = nil
  end
  if ctx.kubewire_cookies then
    auth.add_cookies(ctx.kubewire_cookies)
  end
  if action.cors then
    cors.answer(action.cors, ctx.kubewire_origin)
    response.add_header("Vary", "Origin")
  end
  for _, change in ipairs(action.response or none) do
    if change.action == "add" then
      response.add_header(change.name, change.value)
    else
      ngx.header[change.name] = change.value
    end
  end
end

-- body_filter phase: aborts a response at its deadline, because nginx's own timeouts apply only between reads. Also
-- drops the body of a response that `change_response` has turned into a 504.
function _M.watch_body()
  local ctx = ngx.ctx
  if ctx.kubewire_timed_out then
    ngx.arg[1] = ""
  elseif ctx.kubewire_deadline and ngx.now() > ctx.kubewire_deadline then
    return ngx.ERROR
  end
end

return _M
