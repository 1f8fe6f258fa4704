-- The router, which lets hosts and paths change without a reload. It looks a request up in the routing table that the
-- controller pushes into shared memory, following nginx's rules for server names and locations. It then sets the
-- route's variables and jumps to its *settings class*: a named location that all paths with equal settings share.
--
-- A host's *entry* in the table lists its routes; the entry "_" is that of the catch-all server. A route has the name
-- of its `class`, and the variables to `set` as a flat list: name, value, name, value, and so on.
--
-- A Gateway either shares the ports of the Ingresses (the *shared address*) or has ports of its own. For Gateway API:
--
-- - A *socket* is "http" or "https" on the shared address, or else the number of the Gateway's own port.
-- - A *site* is the list of the rule sets that cover one socket and host, with fields that describe its listener.
-- - A *solver* is an HTTPRoute that answers ACME HTTP-01 challenges for a host of an Ingress. Solvers are stored under
--   the special socket "acme".
--
-- `version` is the version of the routing table, which every push from the controller raises. It is nil before the
-- first push. `var` is always `ngx.var`.
--
-- generate/routing/table/match.ts is the simulator's copy of this logic.

local backends = require("kubewire.backends")
local denied_paths = require("kubewire.denied_paths")
local gateway_action = require("kubewire.gateway_action")
local gateway_match = require("kubewire.gateway_match")
local hostnames = require("kubewire.hostnames")
local request_headers = require("kubewire.request_headers")
local route_data = require("kubewire.route_data")
local routes = require("kubewire.routes")
local template = require("kubewire.template")
local find_route = require("kubewire.match").find
local match_pattern = ngx.re.match
local byte = string.byte

local asterisk_byte = byte("*")

local _M = {}

local function redirect(entry)
  return ngx.redirect(template.fill(entry.target), entry.status)
end

-- Sets the variables whose values are templates, which may use the capture groups of the route's regex.
local function fill_templates(var, route, uri)
  local groups, err
  if route.pattern then
    groups, err = match_pattern(uri, route.pattern, "jo")
    if err then
      error("failed to match the regex of a rewrite: " .. err, 0)
    end
  end
  for i = 1, #route.fill do
    local assignment = route.fill[i]
    var[assignment.variable] = template.fill(assignment.parts, groups)
  end
end

-- Sets only the $route_* variables, which carry the per-path values of a settings class's directives. It is used for a
-- 413 or a trailing-slash redirect, where other variables, such as $namespace, must stay unset.
local function set_only_route_prefixed(var, set)
  for i = 1, #set, 2 do
    if set[i]:find("^route_") then
      var[set[i]] = set[i + 1]
    end
  end
end

-- Sets a route's variables and jumps to its settings class. `lacks_slash` means that the request is for /app while the
-- route is for /app/, so it must be redirected. `class` replaces the route's own class.
local function jump_to_route(var, route, uri, lacks_slash, class)
  -- nginx checks the body size and the trailing slash before a location sets its variables, so check them first here
  -- too. $route_too_large makes the settings class answer 413, and $route_slash makes it redirect.
  if route.maxBody and (tonumber(var.content_length) or 0) > route.maxBody then
    ngx.log(ngx.ERR, "client intended to send too large body: ", var.content_length, " bytes")
    var.route_too_large = "1"
    ngx.req.clear_header("Expect")
    ngx.req.discard_body()
    set_only_route_prefixed(var, route.set)
  elseif lacks_slash then
    var.route_slash = route.slash .. (var.is_args or "") .. (var.args or "")
    set_only_route_prefixed(var, route.set)
  else
    local set = route.set
    for i = 1, #set, 2 do
      var[set[i]] = set[i + 1]
    end
    if route.fill then
      fill_templates(var, route, uri)
    end
    -- Lets the settings class find the route's source ranges, CORS origins and timeouts.
    route_data.hand_over(var, route)
  end
  return ngx.exec(class or route.class)
end

-- rewrite phase: routes a request for an Ingress host.
function _M.route()
  local version = routes.version()
  if not version then
    return ngx.exit(ngx.HTTP_SERVICE_UNAVAILABLE)
  end
  local var = ngx.var
  local entry, label = routes.of_host(var.host, version)
  entry = entry or routes.get("_", version)
  if not entry then
    return ngx.exit(ngx.HTTP_NOT_FOUND)
  end
  -- A from-to-www redirect.
  if entry.kind == "moved" then
    return redirect(entry)
  end
  local uri = var.uri
  var.route_host = entry.name
  for i = 1, #entry.redirects do
    if entry.redirects[i].path == uri then
      return redirect(entry.redirects[i])
    end
  end
  local route, lacks_slash = find_route(entry, uri)
  if not route then
    return ngx.exit(ngx.HTTP_NOT_FOUND)
  end
  -- nginx's own paths, such as /healthz, set no variables.
  local is_built_in = not route.set[1]
  if not is_built_in and denied_paths.denies_host(var, entry.name, uri, version) then
    -- The path has gained an access check that needs a reload, but reloads are failing. Deny it rather than serve it
    -- unprotected.
    return ngx.exit(ngx.HTTP_SERVICE_UNAVAILABLE)
  elseif not route_data.load(route, version) then
    -- The entry with the route's source ranges, CORS origins and timeouts is missing. A push may have replaced the
    -- route since the version was read, so retry with the latest version.
    if routes.latest_version() ~= version then
      return _M.route()
    end
    return ngx.exit(ngx.HTTP_SERVICE_UNAVAILABLE)
  end
  -- For a wildcard host, $subdomain is the label that `*` matched.
  if label and byte(entry.name, 1) == asterisk_byte then
    var.subdomain = label
  end
  return jump_to_route(var, route, uri, lacks_slash)
end

-- Reports whether the TLS handshake selected a different listener than the request's host does (RFC 9113, 9.1.1),
-- or the host belongs to a TLS passthrough listener.
local function is_misdirected(var, socket, site, version)
  local name = var.ssl_server_name
  return site.is_passthrough
    or name and gateway_match.site(socket, hostnames.normalize(name), version).listener ~= site.listener
end

-- Returns the WebSocket or gRPC variant of a target (a backendRef) if it has one that the request needs, and otherwise
-- the target itself. SPDY upgrades use the WebSocket variant too.
local function variant_for_protocol(var, target)
  local upgrade = target.websocket and (var.http_upgrade or ""):lower()
  if upgrade and (upgrade == "websocket" or upgrade:find("^spdy/")) then
    return target.websocket
  elseif target.grpc and (var.content_type or ""):find("^application/grpc%f[^%w-]") then
    return target.grpc
  end
  return target
end

-- Returns the port that the client connected to, for a route on the address that Gateways share with Ingresses. With
-- use-forwarded-headers, it also sets the variables for the client's scheme and port. It takes those from X-Forwarded-*
-- headers only if a trusted proxy sent them (see generate/routing/gateway-conf/forwarded-origin.ts).
local function apply_shared_origin(var, site)
  -- A solver is attached to an HTTP listener, so `site.port` is wrong for its HTTPS requests.
  local port = site.is_solver and var.https == "on" and "443" or site.port
  -- This variable exists only with use-forwarded-headers.
  local scheme = var.gateway_scheme_shared
  if not scheme then
    return port
  end
  local forwarded_port = var.gateway_port_shared
  port = forwarded_port ~= "" and forwarded_port or port
  var.pass_access_scheme, var.gateway_forwarded_scheme, var.pass_port = scheme, scheme, port
  return port
end

-- Returns the copy of a route's settings class that denies every address, if the access rules of that class deny the
-- connection's peer (see generate/routing/gateway-conf/peer-check.ts).
local function class_for_denied_peer(var, route)
  local is_denied = (var.gateway_peer or "") ~= "" and var["gateway_deny_" .. route.class:sub(#"@class-" + 1)] == "1"
  return is_denied and route.class .. "-denied"
end

-- Routes a request to a Gateway API rule. It calls `unmatched(...)` if no rule matches, and `restart(...)` if the
-- routing table changed during the lookup. It does not read the extra arguments `...` itself.
local function route_site(var, socket, site, version, restart, unmatched, ...)
  -- Every socket other than "http" may have TLS.
  if socket ~= "http" and site.listener and is_misdirected(var, socket, site, version) then
    return ngx.exit(421)
  end
  local uri = var.uri
  local match, hostname = gateway_match.find(site, uri)
  if denied_paths.denies_route(var, socket, site, uri, version) then
    -- As in `_M.route`, the path has gained an access check that nginx does not apply yet.
    return ngx.exit(ngx.HTTP_SERVICE_UNAVAILABLE)
  elseif not match then
    return unmatched(...)
  elseif site.is_solver and not gateway_action.is_plain_get(var) then
    -- An ACME solver route bypasses the Ingress's access rules, so it may get only plain GET and HEAD requests.
    return ngx.exit(ngx.HTTP_FORBIDDEN)
  end
  -- Follow the keys `match.targets` and `target.action` to other entries of the table. `draw` picks one *target* (a
  -- backendRef) by weight. Its *action* has the filters, timeouts and retries. A missing entry makes the rest nil.
  local rule = routes.get(match.targets, version)
  local target = rule and gateway_match.draw(rule)
  local action = target and target.action and routes.get(target.action, version)
  local route = target and variant_for_protocol(var, target)
  local lacks_action = target and target.action and not action
  local is_complete = target and not lacks_action and route_data.load(route, version)
  local lacks_backend = is_complete and target.backend and not backends.get(target.backend)
  -- A push may have replaced the route and removed its parts since the version was read.
  local may_be_outdated = not is_complete or lacks_backend
  if may_be_outdated and routes.latest_version() ~= version then
    return restart(...)
  elseif not is_complete then
    return ngx.exit(ngx.HTTP_SERVICE_UNAVAILABLE)
  elseif hostname == "*" and gateway_match.is_foreign(site, rule.source[2], version) then
    -- A route without hostnames must not serve a host that another namespace owns. `rule.source[2]` is its namespace.
    return ngx.exit(ngx.HTTP_NOT_FOUND)
  end
  -- Remove headers that a client could spoof: other spellings of those that nginx sets (`reserved`), and the
  -- ssl-client-* headers (`identity`).
  request_headers.drop_aliases(target.reserved and routes.get(target.reserved, version))
  if target.identity then
    request_headers.set_identity(target.identity)
  end
  var.location_path = match.path or match.prefix
  -- The auth cache key includes this variable, so a wildcard must be replaced by the actual host.
  var.route_host = byte(hostname) == asterisk_byte and var.host or hostname
  -- The port for redirects. On a Gateway's own address, `route_gateway` has already put it into $pass_port.
  local port = site.is_shared and apply_shared_origin(var, site)
  if action then
    gateway_action.hand_over(action, match.prefix, port or var.pass_port)
  end
  return jump_to_route(var, route, uri, false, not site.is_shared and class_for_denied_peer(var, route))
end

local function not_found()
  return ngx.exit(ngx.HTTP_NOT_FOUND)
end

-- Reports whether an Ingress without a host, or nginx's health check, serves this path.
local function is_served_by_catch_all(uri, version)
  local entry = routes.get("_", version)
  local route = entry and find_route(entry, uri)
  if not route then
    return false
  end
  -- `route.set` begins with the names and values of $namespace and $ingress_name.
  local ingress_name = route.set[4]
  if ingress_name then
    return ingress_name ~= ""
  end
  -- nginx's own paths set no variables. They are in `odd`, the list of { prefix without a final slash, route index }.
  for _, prefix in ipairs(entry.odd) do
    if prefix[1] == uri then
      return true
    end
  end
end

-- Routes a request on the shared address to an Ingress. For Gateway API routes, nginx may be configured to accept large
-- headers and names with underscores. The arguments say which of nginx's default rules must then be restored.
local function route_ingress(drops_underscores, limits_size)
  if drops_underscores or limits_size then
    request_headers.restore_defaults(drops_underscores, limits_size)
  end
  return _M.route()
end

-- Routes a request for an Ingress's host to a matching ACME solver route, or else calls `unmatched`.
local function route_solver(restart, unmatched, ...)
  local version, var = routes.version(), ngx.var
  if not version then
    return unmatched(...)
  end
  return route_site(var, "http", gateway_match.site("acme", var.host, version), version, restart, unmatched, ...)
end

-- rewrite phase of an ACME challenge's location in an Ingress's own server block.
function _M.route_challenge()
  return route_solver(_M.route_challenge, not_found)
end

-- rewrite phase on the address that Ingresses and Gateways share. An Ingress wins over a route if both name the host,
-- and also if neither names a host. The arguments are those of `route_ingress`.
function _M.route_shared(...)
  local version, var = routes.version(), ngx.var
  local socket = var.scheme
  local site = version and gateway_match.site(socket, var.host, version)
  if not site then
    return route_ingress(...)
  elseif site.has_solver then
    return route_solver(_M.route_shared, route_ingress, ...)
  elseif site.is_ingress or (site.challenges and site.challenges[var.uri]) then
    -- Ingresses serve the whole host, or this ACME challenge path of it.
    return route_ingress(...)
  elseif site.is_passthrough then
    -- The host belongs to a TLS passthrough listener, so its requests are misdirected here.
    return ngx.exit(421)
  elseif site.is_closed then
    -- The host belongs to an invalid listener.
    return ngx.exit(ngx.HTTP_SERVICE_UNAVAILABLE)
  elseif site.is_named then
    -- A listener or route has a hostname for this host, so no Ingress gets its requests.
    return route_site(var, socket, site, version, _M.route_shared, not_found, ...)
  elseif #site == 0 or is_served_by_catch_all(var.uri, version) then
    -- No route covers the host, or an Ingress without a host has this path.
    return route_ingress(...)
  end
  return route_site(var, socket, site, version, _M.route_shared, route_ingress, ...)
end

-- rewrite phase on the ports of Gateways that have their own Service.
function _M.route_gateway()
  local version, var = routes.version(), ngx.var
  if not version then
    return ngx.exit(ngx.HTTP_SERVICE_UNAVAILABLE)
  end
  local socket = var.server_port
  local site = gateway_match.site(socket, var.host, version)
  -- Only Gateways with use-forwarded-proto set this variable.
  local port = var.gateway_forwarded_port
  var.pass_port = port ~= "" and port or site.port
  return route_site(var, socket, site, version, _M.route_gateway, not_found)
end

return _M
