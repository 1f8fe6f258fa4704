-- The table of routes as this worker knows it: an entry per host name in the shared dictionary, decoded when it is first
-- asked for and again when it changed. A push is seen as a whole or not at all: new entries wait under names of their own
-- until one key, the version, says that they count (control.lua).

local cjson = require("cjson.safe")

local dict = ngx.shared.route_table
local now = ngx.now
local seen_version, seen_at
-- The keys of this worker's table: see route_tables.lua.
local version_key, host_key, next_key
-- In an old worker: the table of the new ones, and a fraction of a version that makes every cache read again.
local successor, rereads = nil, 0

-- What a host has none of is not written (generate/routing/table.ts of nginx-gen). Thousands of entries in turn cost cache lines: an
-- entry has no field for it.
local none = {}
local empty_parts = { redirects = none, exact = none, prefix = none, odd = none, patterns = none }
local host_entry = { __index = empty_parts }

-- Decoded entries in two generations: what nobody asks for while the younger one fills up is forgotten.
local most_hosts = 20000
local young, old, count = {}, {}, 0

local _M = {}

-- init: makes the workers read the table with this prefix.
function _M.use(prefix)
  version_key, host_key, next_key = prefix .. "version", prefix .. "host:", prefix .. "next:"
end

local function remember(name, entry)
  if count >= most_hosts then
    young, old, count = {}, young, 0
  end
  young[name] = entry
  count = count + 1
end

local function known(name)
  local entry = young[name]
  if entry then
    return entry
  end
  entry = old[name]
  if entry then
    old[name] = nil
    remember(name, entry)
  end
  return entry
end

-- Text and version of a host's entry: the staged one once its version counts, else the settled one.
local function read_from(staged, settled, version)
  local text, stamp = dict:get(staged)
  if text and stamp <= version then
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

-- Before an old worker routes a request. If the entries for it differ in the table with this prefix, the connection is
-- closed like an idle one, and the client comes back to a new worker.
function _M.compare_with(prefix)
  successor, rereads, seen_at = prefix, rereads + 2 ^ -20, nil
end

-- Version of the table, looked up once in a millisecond; nil before the first push.
function _M.version()
  local time = now()
  if time ~= seen_at then
    seen_at = time
    seen_version = dict:get(version_key)
    seen_version = seen_version and seen_version + rereads
  end
  return seen_version
end

-- The entry of exactly this name, or nil.
function _M.get(name, version)
  local entry = known(name)
  if entry and entry.version == version then
    return entry
  end
  local text, stamp = read(name, version)
  if not text then
    young[name] = nil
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

-- Exact name, then the name with its first label masked. Also returns that label.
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

-- Drops the decoded entries that are no longer in the table.
function _M.forget_deleted(version)
  for _, entries in ipairs({ young, old }) do
    for name, entry in pairs(entries) do
      if entry.version ~= version and not dict:ttl(host_key .. name) and not read(name, version) then
        entries[name] = nil
      end
    end
  end
end

-- The version of this very moment.
function _M.latest_version()
  seen_at = nil
  return _M.version()
end

return _M
