-- This worker's cache of the routing table, which has one JSON entry for each host in a shared dictionary. An entry is
-- decoded on first use, and again when it changes. Pushes are atomic: new entries are staged under separate keys, and
-- take effect when the version key changes (see stage_routes.lua).

local cjson = require("cjson.safe")

local dict = ngx.shared.route_table
local now = ngx.now
local cached_version, cached_at
-- The key prefixes of this worker's table (see route_tables.lua).
local version_key, host_key, next_key
-- In an old worker: the prefix of the new workers' table.
local successor
-- A small fraction that is added to the version. Raising it invalidates all caches, but activates no staged entry.
local version_offset = 0

-- Defaults for the empty fields that the controller omits (generate/routing/table.ts). A metatable supplies them,
-- because extra fields in thousands of entries cost CPU cache.
local none = {}
local empty_parts = { redirects = none, exact = none, prefix = none, odd = none, patterns = none }
local host_entry = { __index = empty_parts }

-- The cache has two generations. An entry that is not used while `recent` fills up is dropped.
local max_hosts = 20000
local recent, older, count = {}, {}, 0

local _M = {}

-- init phase: selects the table with this prefix.
function _M.use(prefix)
  version_key, host_key, next_key = prefix .. "version", prefix .. "host:", prefix .. "next:"
end

local function remember(name, entry)
  if count >= max_hosts then
    recent, older, count = {}, recent, 0
  end
  recent[name] = entry
  count = count + 1
end

local function cached_entry(name)
  local entry = recent[name]
  if entry then
    return entry
  end
  entry = older[name]
  if entry then
    older[name] = nil
    remember(name, entry)
  end
  return entry
end

-- Returns an entry's text and version: the staged value if its version is active, and otherwise the settled one.
local function read_from(staged, settled, version)
  local text, stamp = dict:get(staged)
  if text and stamp <= version then
    -- An empty staged text is a removal.
    return text ~= "" and text or nil, stamp
  end
  return dict:get(settled)
end

local function read(name, version)
  local text, stamp = read_from(next_key .. name, host_key .. name, version)
  if successor then
    local latest = dict:get(successor .. "version") or 0
    if text ~= read_from(successor .. "next:" .. name, successor .. "host:" .. name, latest) then
      return ngx.exit(ngx.HTTP_CLOSE)
    end
  end
  return text, stamp
end

-- Called before an old worker routes a request. If an entry that it reads differs in the table with this prefix, the
-- connection is closed like an idle one, so that the client retries on a new worker.
function _M.compare_with(prefix)
  successor, version_offset, cached_at = prefix, version_offset + 2 ^ -20, nil
end

-- Returns the table's version, read at most once a millisecond; nil before the first push.
function _M.version()
  local time = now()
  if time ~= cached_at then
    cached_at = time
    cached_version = dict:get(version_key)
    cached_version = cached_version and cached_version + version_offset
  end
  return cached_version
end

-- Returns the entry with exactly this name, or nil.
function _M.get(name, version)
  local entry = cached_entry(name)
  if entry and entry.version == version then
    return entry
  end
  local text, stamp = read(name, version)
  if not text then
    recent[name] = nil
    return nil
  end
  if entry and entry.stamp == stamp then
    entry.version = version
    return entry
  end
  entry = cjson.decode(text)
  if not entry then
    error("failed to decode the routes of " .. name, 0)
  end
  if entry.routes then
    setmetatable(entry, host_entry)
  end
  entry.version, entry.stamp = version, stamp
  remember(name, entry)
  return entry
end

-- Returns a host's entry, by its exact name or else by a wildcard for its first label. In the second case it also
-- returns that label.
function _M.of_host(host, version)
  local entry = _M.get(host, version)
  local label
  if not entry then
    label = host:match("^([%w_-]+)%.")
    entry = label and _M.get("*" .. host:sub(#label + 1), version)
  end
  if entry and entry.kind == "alias" then
    entry = _M.get(entry.of, version)
  end
  return entry, label
end

-- Drops the cached entries that are no longer in the table.
function _M.forget_deleted(version)
  for _, entries in ipairs({ recent, older }) do
    for name, entry in pairs(entries) do
      if entry.version ~= version and not dict:ttl(host_key .. name) and not read(name, version) then
        entries[name] = nil
      end
    end
  end
end

-- Returns the table's version, bypassing the cache.
function _M.latest_version()
  cached_at = nil
  return _M.version()
end

return _M
