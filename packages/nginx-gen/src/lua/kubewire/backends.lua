-- Backends as this worker knows them: one key per backend in the shared dictionary, decoded when it is first asked
-- for and again when it changed. A version number tells in one lookup whether anything changed at all.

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
local known = {}
local seen_version, seen_at

local _M = { version_key = "version", prefix = "backend:" }

-- The version of the pushed data: one lookup tells whether anything has changed at all. Under load there are many requests
-- in a millisecond, which nginx's time counts, and one lookup for all of them.
function _M.version()
  local time = now()
  if time == seen_at then
    return seen_version
  end
  seen_at = time
  local version = dict:get("version")
  if version ~= seen_version then
    seen_version = version
    drain.refresh()
  end
  return version
end

-- The backend of that name, or nil when it is unknown or has no endpoints.
function _M.get(name, version)
  if not name or name == "" then
    return nil
  end
  version = version or _M.version()
  local entry = known[name]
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
  known[name] = data and { version = version, json = json, backend = backend, alternative = data.alternative } or nil
  return backend
end

-- Drops the decoded backends that are no longer in the dictionary.
function _M.forget_deleted()
  for name in pairs(known) do
    if dict:ttl("backend:" .. name) ~= 0 then
      known[name] = nil
    end
  end
end

-- The backend of the current request, and the name of its canary, which a backend without endpoints has too.
-- Where several Services share a name, the route's own Service decides.
function _M.of_request(version)
  local var = ngx.var
  local name = var.proxy_upstream_name
  local backend = _M.get(name, version)
  if backend and backend.ambiguous then
    name = name .. "~" .. (var.namespace or "") .. "~" .. (var.service_name or "")
    backend = _M.get(name, version)
  end
  local entry = known[name]
  return backend, entry and entry.alternative
end

-- Answers with all backends as a JSON array.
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

-- A backend with its picker out of its data; `old` is what it replaces, for pickers that keep state.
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
    local key = (host:find(":", 1, true) and "[" .. host .. "]" or host) .. ":" .. endpoint.port
    -- lua-resty-core parses the host like a URL: a bare IPv6 address would lose its last group to the port.
    local dialled = host:find(":", 1, true) and "[" .. host .. "]" or host
    peers[i] = { host = host, dialled = dialled, port = port, key = key }
  end
  -- The names by which affinity cookies know this backend.
  data.cookie_names = data.affinity and data.affinity.ingressBackends or { data.name }
  local keys = {}
  for i, name in ipairs(data.cookie_names) do
    keys[i] = ngx.md5(ngx.md5(name) .. name)
  end
  local kind = data.failover and "failover" or data.algorithm or "round_robin"
  local picker_kind = endpoint_pickers[kind] or endpoint_pickers.round_robin
  return {
    name = data.name,
    peers = peers,
    kind = kind,
    picker = picker_kind.new(peers, data, old and old.kind == kind and old.picker or nil),
    keys = keys,
    affinity = data.affinity,
    canary = data.canary,
  }
end

return _M
