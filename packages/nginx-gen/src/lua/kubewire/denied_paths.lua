-- Identifies the paths that must answer 503 while reloads are failing. These paths have gained an access check that
-- needs a reload, so the running configuration would serve them unprotected. The controller lists them in the entry
-- "Denied" of the routing table in shared memory (control/access/denied-paths.ts), which is absent at all other times.
--
-- The entry has an index of paths for each affected Ingress host (`hosts`) and Gateway route hostname (`rules`). Each
-- route in an index has the field `denies`: "all", "https" or nil. Below, `var` is ngx.var, and `version` is the
-- version of the routing table.

local find_route = require("kubewire.match").find
local hostnames = require("kubewire.hostnames")
local routes = require("kubewire.routes")

local _M = {}

local entry, entry_version

local function load_entry(version)
  if version ~= entry_version then
    entry = version and routes.get("Denied", version)
    entry_version = version
  end
  return entry
end

-- Reports whether this is an ACME challenge, which is never denied. The client must have sent a normalized path,
-- because the backend gets the path as sent, and might resolve one like "/a/../b" differently than nginx.
local function is_challenge(var, uri)
  local method = var.request_method
  if method ~= "GET" and method ~= "HEAD" then
    return false
  end
  return uri:find("^/%.well%-known/acme%-challenge/[%w_-]+$") and var.request_uri == uri
end

local function is_denied(var, route, uri)
  local denies = route and route.denies
  return (denies == "all" or denies == var.scheme) and not is_challenge(var, uri)
end

-- Reports whether to deny a request that the running configuration routes to the Ingress host `name`.
function _M.denies_host(var, name, uri, version)
  local index = load_entry(version) and (entry.hosts[var.host] or entry.hosts[name])
  return index and is_denied(var, find_route(index, uri), uri)
end

-- Like `denies_host`, for a location in a host's own server block, which the Lua router did not choose. It runs after
-- the location's rewrites.
function _M.denies_location()
  local version = routes.version()
  if not load_entry(version) then
    return false
  end
  local var = ngx.var
  -- The Lua router sets $route_host, and has already checked its requests.
  if (var.route_host or "") ~= "" then
    return false
  end
  -- A wildcard host's server name is a regex that starts with a group. Convert it back: the name
  -- `~^(...)\.example\.org$` becomes `*.example.org`.
  local domain = var.server_name:match("^~%^%(.-%)(.*)%$$")
  local name = domain and "*" .. domain:gsub("\\", "") or var.server_name
  -- Rewrites may have changed $uri. $kubewire_session, a tab-separated record of the request, ends with the fields
  -- "?$args" and the original path, so take the path from there if the variable is set.
  local uri = (var.kubewire_session or ""):match("\t%?[^\t]*\t(.*)$") or var.uri
  return _M.denies_host(var, name, uri, version)
end

-- Returns the index of paths that nginx is running for a route hostname. A `site` is the list of such indexes for the
-- hostnames that cover a request's host. It also has that `host`, and the hostname of its Gateway `listener`, if any.
local function running_entry(site, name)
  for i = 1, #site do
    if site[i].name == name then
      return site[i]
    end
  end
end

-- Reports whether to deny a request to a Gateway. As in normal routing, the most specific hostname with a matching
-- route decides. `socket` names the socket that received the request. Routes that answer ACME challenges (`is_solver`)
-- are exempt, because they serve an Ingress's host, which no other route can take.
function _M.denies_route(var, socket, site, uri, version)
  if not load_entry(version) then
    return false
  elseif not site.listener or site.is_solver then
    return false
  end
  for _, name in ipairs(hostnames.covering(site.host)) do
    -- The controller builds the same key in `rulesKey`. A hostname that "Denied" does not list keeps its running
    -- routes, whose match ends the search without a denial.
    local rules_key = "R" .. socket .. " " .. site.listener .. " " .. name
    local index = entry.rules[rules_key] or running_entry(site, name)
    local route = index and find_route(index, uri)
    if route then
      return is_denied(var, route, uri)
    end
  end
  return false
end

return _M
