-- Finds the Gateway listener, route match and backendRef for a request, for route.lua. It reads the routing table
-- (routes.lua), which the controller pushes into nginx's shared memory. A `version` parameter is that table's version.
--
-- A *socket* says where a request arrived. It is "http" or "https" on the address that Gateways share with Ingresses,
-- or the nginx port number of a Gateway with its own address. The pseudo-socket "acme" has the routes that solve ACME
-- challenges. A *site* caches everything that the table has for one socket and host.
--
-- The table has these keys for Gateway API:
--
-- - `L<socket> <hostname>`: a listener
-- - `R<socket> <listener hostname> <route hostname>`: the rules of routes
-- - `P<n> <key of rules>`: one part of rules that are too many for one entry
-- - `X<socket> <hostname>`: marks a host of an invalid listener
-- - `O<namespace> <hostname>`: marks a host that a namespace other than this one owns
--
-- generate/routing/gateway-entries/gateway-match.ts is the simulator's copy of this logic.

local affinity = require("kubewire.affinity")
local backends = require("kubewire.backends")
local find_route = require("kubewire.match").find
local hostnames = require("kubewire.hostnames")
local routes = require("kubewire.routes")

local _M = {}

-- Loads the parts of a large entry into `entry[1]`, `entry[2]` and so on, and raises `entry.longest`, the length of its
-- longest path prefix, to cover them. Returns false if a part is missing.
local function attach_parts(entry, key, version)
  for i = 1, entry.parts or 0 do
    local part = routes.get("P" .. i .. " " .. key, version)
    if not part then
      return false
    end
    entry[i], entry.longest = part, math.max(entry.longest, part.longest)
  end
  return true
end

-- Returns the fields of a site that say what Ingresses serve: the whole host (`is_ingress`), or only a set of ACME
-- challenge paths (`challenges`).
local function ingress_fields(host, version)
  local entry = routes.of_host(host, version)
  local has_only_challenges = entry and entry.challenges
  -- If a.example.com has only challenge paths but an Ingress serves *.example.com, Ingresses still get the whole host.
  if not has_only_challenges or routes.get((host:gsub("^[^.]+", "*")), version) then
    return { is_ingress = entry ~= nil }
  end
  local challenges = {}
  for _, path in ipairs(entry.challenges) do
    challenges[path] = true
  end
  return { is_ingress = false, challenges = challenges }
end

-- Reports whether the table has the key `<prefix> <hostname>` for one of the hostnames.
local function has_entry(prefix, names, version)
  for _, name in ipairs(names) do
    if routes.get(prefix .. " " .. name, version) then
      return true
    end
  end
  return false
end

-- Returns the hostname and the entry of the most specific listener.
local function find_listener(socket, names, version)
  for _, name in ipairs(names) do
    local listener = routes.get("L" .. socket .. " " .. name, version)
    if listener then
      return name, listener
    end
  end
end

-- Builds a site from the routing table. It is a list with the rules of each route hostname that covers the host, most
-- specific first. It also has the fields of `ingress_fields`, and these:
--
-- - `listener`, `port`, `is_passthrough`: the hostname, port and TLS mode of the listener, if there is one
-- - `is_named`: there are rules whose listener or route has a hostname, rather than only catch-all rules
-- - `is_closed`: the host belongs to an invalid listener, so catch-all rules must not serve it
-- - `host`: the host itself
-- - `is_shared`: the socket is on the address of the Ingresses, and so is not a port number
-- - `is_solver`: the socket is "acme"
-- - `has_solver`: an Ingress serves the host, and a route solves its ACME challenges
local function read_site(socket, host, version)
  -- The host itself, then ever wider wildcards, and finally "*".
  local names = hostnames.covering(host)
  local site = ingress_fields(host, version)
  site.is_solver = socket == "acme"
  local hostname, listener = find_listener(site.is_solver and "http" or socket, names, version)
  if listener then
    site.listener, site.port, site.is_passthrough = hostname, tostring(listener.port), listener.isPassthrough
  end
  for _, name in ipairs(site.listener and names or {}) do
    local key = "R" .. socket .. " " .. site.listener .. " " .. name
    local entry = routes.get(key, version)
    if entry and not attach_parts(entry, key, version) then
      -- The controller has changed the entry's parts since `version` was read, so retry with the latest version.
      local latest = routes.latest_version()
      assert(latest ~= version, "a part of the routes is missing")
      return read_site(socket, host, latest)
    elseif entry then
      site[#site + 1] = entry
      local has_hostname = name ~= "*" or site.listener ~= "*"
      site.is_named = site.is_named or has_hostname
    end
  end
  site.host, site.is_shared = host, not tonumber(socket)
  -- An ACME solver route is attached to an HTTP listener, but on an Ingress's host it answers both HTTP and HTTPS.
  local solver_listener = site.is_shared and site.is_ingress and find_listener("http", names, version)
  site.has_solver = solver_listener and has_entry("Racme " .. solver_listener, { host }, version)
  site.is_closed = not site.is_named and has_entry("X" .. socket, names, version)
  return site
end

local sites, sites_version, site_bytes = {}, nil, 0
-- Bounds the cache, because clients choose the host names.
local max_site_bytes = 8 * 1024 * 1024

-- Returns the site of a socket and host, from a cache.
function _M.site(socket, host, version)
  if version ~= sites_version or site_bytes > max_site_bytes then
    sites, sites_version, site_bytes = {}, version, 0
  end
  local by_host = sites[socket]
  if not by_host then
    by_host = {}
    sites[socket] = by_host
  end
  local site = by_host[host]
  if not site then
    site = read_site(socket, host, version)
    by_host[host] = site
    -- 600 bytes is an estimate for one site's tables.
    site_bytes = site_bytes + #host + 600
  end
  return site
end

-- Reports whether another namespace owns the host, so that this namespace's routes without hostnames must not serve it.
function _M.is_foreign(site, namespace, version)
  site.foreign = site.foreign or {}
  if site.foreign[namespace] == nil then
    site.foreign[namespace] = site.is_shared and has_entry("O" .. namespace, hostnames.covering(site.host), version)
  end
  return site.foreign[namespace]
end

-- Returns the match with the highest precedence, and the route hostname that it belongs to.
function _M.find(site, uri)
  for i = 1, #site do
    local match = find_route(site[i], uri)
    if match then
      return match, site[i].name
    end
  end
end

local golden_ratio = 0.6180339887498949

-- Picks one of a rule's targets (backendRefs): the one that an affinity cookie names, or else one by weight. Instead of
-- a random number, it uses a position between 0 and 1 that advances by the golden ratio. That splits even a few
-- requests according to the weights.
function _M.draw(rule)
  local targets = rule.targets
  if not targets[2] then
    return targets[1]
  end
  local total = 0
  for i = 1, #targets do
    local backend = targets[i].isSticky and backends.get(targets[i].backend)
    -- `affinity.names` reports whether the request's cookie names this backend.
    if backend and affinity.names(backend) then
      return targets[i]
    end
    total = total + targets[i].weight
  end
  rule.position = ((rule.position or math.random()) + golden_ratio) % 1
  local remaining_weight = rule.position * total
  for i = 1, #targets - 1 do
    remaining_weight = remaining_weight - targets[i].weight
    if remaining_weight < 0 then
      return targets[i]
    end
  end
  return targets[#targets]
end

return _M
