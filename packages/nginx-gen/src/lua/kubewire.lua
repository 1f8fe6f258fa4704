-- The entry points that the generated nginx.conf calls, each from a one-line Lua block. A comment that starts with a
-- phase, such as "rewrite:", says in which nginx phase the function runs. Arguments are settings that are written into
-- nginx.conf. Routes, backends and certificates come from shared dictionaries, to which the controller pushes them.
--
-- A host either has its own server block, or is an entry of the *routing table* in shared memory. In the second case a
-- *router* (`route*` below) looks the request up and jumps to a named location that has the route's settings.
--
-- A reload moves clients to the new workers in three steps:
--
-- 1. The controller announces the reload. HTTP/1 connections now close after their response (drain.lua).
-- 2. nginx reloads, and the old workers begin to exit. They send GOAWAY to their HTTP/2 clients (late_http2.lua).
-- 3. Two seconds later, an old worker also begins to compare its routing table with that of the new workers. If a
--    request's entry differs, it closes the connection without a response, so that the client retries (routes.lua).

local backends = require("kubewire.backends")
local balancer = require("kubewire.balancer")
local canary = require("kubewire.canary")
local certificates = require("kubewire.certificates")
local clienthello = require("ngx.ssl.clienthello")
local connection_limit = require("kubewire.connection_limit")
local control = require("kubewire.control")
local control_auth = require("kubewire.control_auth")
local denied_paths = require("kubewire.denied_paths")
local drain = require("kubewire.drain")
local external_auth = require("kubewire.external_auth")
local gateway_action = require("kubewire.gateway_action")
local hops = require("kubewire.hops")
local late_http2 = require("kubewire.late_http2")
local metrics = require("kubewire.metrics")
local ngx_re = require("ngx.re")
local redirect = require("kubewire.redirect")
local request_headers = require("kubewire.request_headers")
local requests = require("kubewire.requests")
local route = require("kubewire.route")
local route_data = require("kubewire.route_data")
local route_tables = require("kubewire.route_tables")
local routes = require("kubewire.routes")
local ssl = require("ngx.ssl")
local substitute = require("kubewire.substitute")
local tracing = require("kubewire.tracing")

local _M = {}

-- init: loads the control token and the routing table, and fills new shared dictionaries before any worker reads them.
function _M.init()
  -- Each read of ngx.var is a tail call, and by default LuaJIT does not compile a phase that has more than 15 of them.
  require("jit.opt").start("loopunroll=60")
  control_auth.load()
  routes.use(route_tables.load())
  return control.load_seed()
end

-- The versions of the pushed data that `forget_deleted` last saw.
local swept_backends_version, swept_routes_version

-- Frees this worker's cached backends, certificates and hosts that no longer exist.
local function forget_deleted()
  local backends_version, routes_version = backends.version(), routes.version()
  if backends_version ~= swept_backends_version then
    backends.forget_deleted()
    certificates.forget_deleted()
  end
  if routes_version and routes_version ~= swept_routes_version then
    routes.forget_deleted(routes_version)
  end
  swept_backends_version, swept_routes_version = backends_version, routes_version
end

-- A repeated group takes some tens of bytes of PCRE's JIT stack for each character, so the default of 32 KiB is too
-- small for a long path or cookie. Only the pages that a match touches use memory.
local jit_stack_bytes = 8 * 1024 * 1024

-- init_worker: seeds the random number generator, activates this configuration's routing table, and starts the timers
-- and metrics. `max_batch_size` is how many requests a second the metrics record; 0 turns them off.
function _M.init_worker(max_batch_size)
  -- The process ID, scaled by a prime, gives workers that start together different seeds.
  math.randomseed(ngx.now() * 1000 + ngx.worker.pid() * 7919)
  local is_set, err = pcall(ngx_re.opt, "jit_stack_size", jit_stack_bytes)
  if not is_set then
    ngx.log(ngx.WARN, "failed to enlarge PCRE's JIT stack, so regexes keep the default: ", err)
  end
  route_tables.activate()
  if ngx.worker.id() == 0 then
    -- One worker does this for all: it schedules the removal of earlier routing tables, and counts the start or reload.
    route_tables.drop_old_later()
    control.note_start()
    -- Drop the `limit-connections` counts of workers that have exited. This one may be replacing one that crashed.
    connection_limit.forget_ended()
    ngx.timer.every(1, connection_limit.forget_ended)
  end
  ngx.timer.every(2, forget_deleted)
  if max_batch_size > 0 then
    metrics.start(max_batch_size)
  end
end

-- ssl_client_hello: chooses the certificate by SNI, for all servers without their own SSL context.
function _M.client_hello()
  return certificates.choose(clienthello.get_client_hello_server_name())
end

-- ssl_certificate: chooses again for a server with its own SSL context, which discards the earlier choice.
function _M.certificate()
  return certificates.choose(ssl.server_name())
end

-- ssl_certificate with OCSP stapling.
function _M.stapled_certificate()
  return certificates.choose(ssl.server_name(), true)
end

-- ssl_certificate on a Gateway's own ports: chooses the listener's certificate. `rejects_unknown` is the ConfigMap's
-- `ssl-reject-handshake`, which fails the handshake for a name that no listener has a certificate for.
function _M.gateway_certificate(rejects_unknown)
  if rejects_unknown and not certificates.of_listener(ssl.server_port(), ssl.server_name()) then
    return ngx.exit(ngx.ERROR)
  end
  -- `false` turns off OCSP stapling.
  return certificates.choose(ssl.server_name(), false, ssl.server_port())
end

-- Wraps a router, so that the three steps of a reload (see the header) come first. The arguments are passed on to the
-- router. They are spelled out because LuaJIT cannot compile a trace through `...`.
local function with_reload_steps(router)
  return function(drops_underscores, limits_size)
    -- Reading the version makes `drain` notice an announced reload.
    backends.version()
    -- Steps 2 and 3.
    if ngx.worker.exiting() then
      late_http2.send_away()
      routes.compare_with(route_tables.successor())
    end
    -- Step 1: the location `@drain` turns off keep-alive and routes the request again.
    if drain.must_restart() then
      return ngx.exec("@drain")
    end
    return router(drops_underscores, limits_size)
  end
end

-- rewrite of the server that handles all hosts in the routing table: finds the route and jumps to its named location.
_M.route = with_reload_steps(route.route)

-- rewrite on the address that Gateways share with Ingresses. Its two arguments say which of nginx's default header
-- rules to restore for an Ingress: dropping names with underscores, and limiting the size.
_M.route_shared = with_reload_steps(route.route_shared)

-- rewrite on a Gateway's own ports.
_M.route_gateway = with_reload_steps(route.route_gateway)

-- rewrite of an ACME challenge path in an Ingress's own server block: passes the request to a Gateway API route.
_M.route_challenge = route.route_challenge

-- server_rewrite of an Ingress's own server block, on an address shared with Gateways: restores nginx's header limits.
_M.restore_defaults = request_headers.restore_defaults

-- Returns the request's main or canary backend. If that has no endpoints, it switches the request to the Service of the
-- `default-backend` annotation. Returns nil if there is no such Service with endpoints either.
local function choose_backend(version)
  return canary.choose(version) or substitute.take_over(version)
end

-- rewrite of a location that proxies: prepares the request for its backend. It handles a reload, rejects or redirects
-- the request if needed, chooses the backend, and stores the request's state for the later phases.
function _M.rewrite()
  -- Step 2 of a reload.
  if ngx.worker.exiting() then
    late_http2.send_away()
  end
  -- Answers 508 if the request is in a proxy loop.
  hops.count()
  -- If a path has a new access check but the reload that would apply it keeps failing, the path answers 503.
  if denied_paths.denies_location() then
    return ngx.exit(ngx.HTTP_SERVICE_UNAVAILABLE)
  end
  local version = backends.version()
  redirect.to_https(version)
  local backend = choose_backend(version)
  if not backend then
    return ngx.exit(ngx.HTTP_SERVICE_UNAVAILABLE)
  end
  -- Step 1 of a reload, for a host with its own server block: adds `Connection: close` to the response.
  drain.announce()
  -- Create the table with all its fields, because adding one later reallocates it.
  local ctx = { kubewire_backend = backend, kubewire_last_peer = false, kubewire_tries = 0 }
  ngx.ctx = ctx
  -- Applies the source ranges and timeouts that are stored in the routing table.
  route_data.apply(ctx)
  -- Tracks the request, so that it can be ended if the access rules change while it is open.
  requests.begin(ctx.kubewire_backend)
end

-- rewrite, after `rewrite`: enforces `limit-connections`.
_M.limit_connections = connection_limit.apply

-- rewrite of an error page. It counts one more pass (*hop*) of the request through nginx, to detect proxy loops. It
-- also switches to the controller's default backend if the page's own has no endpoints.
function _M.count_hop()
  hops.count()
  substitute.choose_error_backend()
end

-- rewrite of a mirror subrequest: drops it if mirrors form a loop.
function _M.mirror()
  if not hops.may_mirror() then
    return ngx.exit(ngx.HTTP_NO_CONTENT)
  end
end

-- The handlers of a Gateway API rule that has filters or timeouts.
_M.gateway = gateway_action

-- access, with `auth-keepalive`: asks the service of `auth-url` whether to admit the request, in a subrequest.
function _M.ask()
  return external_auth.ask()
end

-- header_filter of the subrequest of `auth-url`, and of the response to the client: pass on the service's cookies.
_M.save_auth_cookies = external_auth.save_cookies
_M.send_auth_cookies = external_auth.send_cookies

-- balancer of the subrequest that `ask` sends (its *question*): picks an endpoint of the authentication service.
function _M.balance_question()
  return balancer.balance_question()
end

-- balancer: picks the backend's endpoint for one attempt.
function _M.balance()
  -- Records the client's final address and how it authenticated, which may be known only after the access phase.
  requests.note_admission()
  return balancer.balance()
end

-- log: releases the request's state, passes the result to the load balancer, and records metrics and the span.
function _M.log()
  local id = requests.id()
  requests.finish(id)
  connection_limit.release(id)
  local ctx = ngx.ctx
  local backend, peer = ctx.kubewire_backend, ctx.kubewire_last_peer
  if peer and backend.picker.after then
    backend.picker:after(peer)
  end
  metrics.note()
  tracing.finish()
end

-- set_by_lua of a traced location: starts the span.
_M.trace = tracing.start

-- content of /configuration/backends on the status port: lists the backends.
function _M.list_backends()
  return backends.list()
end

-- rewrite of the control socket: checks the token.
_M.authenticate = control_auth.check

-- content of the control socket: handles the controller's requests.
function _M.control()
  return control.handle()
end

return _M
