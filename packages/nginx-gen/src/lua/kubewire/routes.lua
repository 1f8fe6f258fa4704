-- This worker's cache of the routing table, which has one JSON entry for each host in a shared dictionary. An entry is
-- decoded on first use, and again when it changes.
--
-- The controller updates the table atomically (see stage_routes.lua): new entries are first *staged* under "next:"
-- keys, take effect when the version key changes, and are then *settled* under their permanent "host:" keys.
--
-- Each loaded nginx.conf has its own table, under its own key prefix. After a reload, the *old* workers that are still
-- finishing their connections keep their table, while the *new* workers use another.

local cjson = require("cjson.safe")

local dict = ngx.shared.route_table
local now = ngx.now
local cached_version, cached_at
-- The keys of this worker's table (see route_tables.lua): its version, and the prefixes of settled and staged entries.
local version_key, settled_prefix, staged_prefix
-- The key prefix of the new workers' table. It is set only in an old worker, after a reload.
local new_prefix
-- A tiny fraction that is added to the table's version, which is an integer. `compare_with` raises it, so that all
-- cached entries look outdated. No staged entry takes effect early while the fraction stays below 1.
local version_offset = 0

-- An entry's redirects and path indexes, which the controller omits if they are empty (`odd` lists the path prefixes
-- that do not end in a slash). A metatable supplies them, because extra fields in thousands of entries cost CPU cache.
-- The controller's side is `entryDefaults` in generate/routing/table/table.ts.
local none = {}
local empty_fields = { redirects = none, exact = none, prefix = none, odd = none, patterns = none }
local with_defaults = { __index = empty_fields }

-- The decoded entries by name, in two generations. When `recent` is full, it replaces `older`. Using an entry in
-- `older` moves it back to `recent`, so only unused entries are dropped.
local max_hosts = 20000
local recent, older, count = {}, {}, 0

local _M = {}

-- init phase: selects the table with this prefix.
function _M.use(prefix)
  version_key, settled_prefix, staged_prefix = prefix .. "version", prefix .. "host:", prefix .. "next:"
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

-- Returns an entry's JSON and its *stamp*: the table version that wrote it, which is stored in the dictionary's flags.
-- A staged value is used once the table has reached its stamp. Otherwise the settled value is used.
local function read_from(staged_key, settled_key, version)
  local text, stamp = dict:get(staged_key)
  if text and stamp <= version then
    -- An empty staged text is a removal.
    return text ~= "" and text or nil, stamp
  end
  return dict:get(settled_key)
end

-- Reads an entry of this worker's table. In an old worker it may close the connection instead (see `compare_with`).
local function read(name, version)
  local text, stamp = read_from(staged_prefix .. name, settled_prefix .. name, version)
  if new_prefix then
    local latest = dict:get(new_prefix .. "version") or 0
    if text ~= read_from(new_prefix .. "next:" .. name, new_prefix .. "host:" .. name, latest) then
      return ngx.exit(ngx.HTTP_CLOSE)
    end
  end
  return text, stamp
end

-- Makes an old worker compare each entry that it reads with the new workers' table, which has the key prefix `prefix`.
-- If they differ, it closes the connection without a response, so that the client retries on a new worker. Call this
-- before routing each request. A `prefix` of nil turns the comparison off.
function _M.compare_with(prefix)
  -- Raising the offset makes `get` read, and so compare, even the entries that it has cached.
  new_prefix, version_offset, cached_at = prefix, version_offset + 2 ^ -20, nil
end

-- Returns the table's version, read at most once a millisecond; nil before the controller's first update.
function _M.version()
  local time = now()
  if time ~= cached_at then
    cached_at = time
    cached_version = dict:get(version_key)
    cached_version = cached_version and cached_version + version_offset
  end
  return cached_version
end

-- Returns the entry with exactly this name, or nil. `version` is the result of `_M.version()`. A cached entry records
-- the `version` at which it was last checked, and is decoded again only if its stamp has changed.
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
  -- Only an entry that lists routes has omitted fields. Aliases and redirects, for example, have none.
  if entry.routes then
    setmetatable(entry, with_defaults)
  end
  entry.version, entry.stamp = version, stamp
  remember(name, entry)
  return entry
end

-- Returns a host's entry, by its exact name or else by a wildcard for its first label. In the second case it also
-- returns that label. An alias entry is replaced by the entry of the host that it refers to.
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
      -- `ttl` tests whether the settled key exists without copying its value. `read` also finds a staged entry.
      if entry.version ~= version and not dict:ttl(settled_prefix .. name) and not read(name, version) then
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
