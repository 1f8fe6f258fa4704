-- This worker's cache of backends (Service ports with their endpoints). The controller pushes one JSON value for each
-- backend to a shared dictionary. A value is decoded on first use, and again when it changes. The built backend calls
-- its endpoints `peers`, and has a `picker`: the load-balancing algorithm that chooses one of them.

local cjson = require("cjson.safe")
local drain = require("kubewire.drain")
local endpoint_pickers = {
  chash = require("kubewire.hash_ring"),
  chashsubset = require("kubewire.hash_subset"),
  ewma = require("kubewire.ewma"),
  failover = require("kubewire.failover"),
  round_robin = require("kubewire.round_robin"),
  sticky_balanced = require("kubewire.sticky_balanced"),
  sticky_persistent = require("kubewire.sticky_persistent"),
}

local dict = ngx.shared.configuration_data
local now = ngx.now
-- By backend name: the `json` as of `version`, the `backend` built from it, and its canary's name (`alternative`).
local cache = {}
local cached_version, cached_at

local _M = { version_key = "version", prefix = "backend:" }

-- Returns the version of the pushed data, which changes with every push. It is read at most once a millisecond, so
-- under load many requests share one lookup.
function _M.version()
  local time = now()
  if time == cached_at then
    return cached_version
  end
  cached_at = time
  local version = dict:get("version")
  if version ~= cached_version then
    cached_version = version
    -- The controller also announces a coming reload with a push. drain.lua then turns off keep-alive.
    drain.refresh()
  end
  return version
end

-- Returns the backend with this name, or nil if it is unknown or has no endpoints. The result may also be an
-- `ambiguous` placeholder (see `of_request`). `version` is optional: a result of `_M.version()`.
function _M.get(name, version)
  if not name or name == "" then
    return nil
  end
  version = version or _M.version()
  local entry = cache[name]
  if entry and entry.version == version then
    return entry.backend
  end
  local json = dict:get("backend:" .. name)
  if entry and entry.json == json then
    entry.version = version
    return entry.backend
  end
  local data = json and cjson.decode(json)
  local backend = data and _M.build(data, entry and entry.backend)
  cache[name] = data and { version = version, json = json, backend = backend, alternative = data.alternative } or nil
  return backend
end

-- Drops the cached backends that the controller has removed.
function _M.forget_deleted()
  for name in pairs(cache) do
    -- A current entry never expires, so its TTL is 0. A removed entry is either missing, or kept briefly with a TTL.
    if dict:ttl("backend:" .. name) ~= 0 then
      cache[name] = nil
    end
  end
end

-- Returns the current request's backend (nil without endpoints) and the name of its canary. Two Services can have the
-- same backend name, such as `shop/eu-api` and `shop-eu/api`. The entry of that name then only says `ambiguous`, and
-- the real entries have the namespace and Service as a suffix.
function _M.of_request(version)
  local var = ngx.var
  local name = var.proxy_upstream_name
  local backend = _M.get(name, version)
  if backend and backend.ambiguous then
    name = name .. "~" .. (var.namespace or "") .. "~" .. (var.service_name or "")
    backend = _M.get(name, version)
  end
  local entry = cache[name]
  return backend, entry and entry.alternative
end

-- Responds with all current backends as a JSON array. Entries with a TTL have been removed, and are skipped.
function _M.list()
  if ngx.req.get_method() ~= "GET" then
    return ngx.exit(ngx.HTTP_NOT_ALLOWED)
  end
  local texts = {}
  for _, key in ipairs(dict:get_keys(0)) do
    if key:sub(1, #_M.prefix) == _M.prefix and dict:ttl(key) == 0 then
      texts[#texts + 1] = dict:get(key)
    end
  end
  table.sort(texts)
  ngx.header["Content-Type"] = "application/json"
  ngx.print("[", table.concat(texts, ","), "]")
end

-- Builds a backend from its decoded JSON, or returns nil if it has no endpoints. An `ambiguous` placeholder (see
-- `of_request`) is returned as it is. `old` is the previous version of the backend, whose state a picker may keep.
function _M.build(data, old)
  if data.ambiguous then
    return data
  end
  if not data.endpoints or #data.endpoints == 0 then
    return nil
  end
  local peers = {}
  for i, endpoint in ipairs(data.endpoints) do
    local port = tonumber(endpoint.port)
    local host = endpoint.address
    -- lua-resty-core parses the host like a URL, so it would read the last group of a bare IPv6 address as a port.
    local dialled = host:find(":", 1, true) and "[" .. host .. "]" or host
    peers[i] = { host = host, dialled = dialled, port = port, key = dialled .. ":" .. endpoint.port }
  end
  -- The backend names that affinity cookies may refer to. A Gateway API route uses the names that Ingress backends for
  -- the same Service port would have (`ingressBackends`), so that it accepts their cookies.
  data.cookie_names = data.affinity and data.affinity.ingressBackends or { data.name }
  -- The hashes that identify this backend in an affinity cookie, one for each name. Changing the formula would
  -- invalidate the cookies that clients hold.
  local keys = {}
  for i, name in ipairs(data.cookie_names) do
    keys[i] = ngx.md5(ngx.md5(name) .. name)
  end
  local kind = data.failover and "failover" or data.algorithm or "round_robin"
  local picker_class = endpoint_pickers[kind] or endpoint_pickers.round_robin
  local old_picker = old and old.kind == kind and old.picker or nil
  return {
    name = data.name,
    peers = peers,
    kind = kind,
    picker = picker_class.new(peers, data, old_picker),
    keys = keys,
    affinity = data.affinity,
    canary = data.canary,
  }
end

return _M
