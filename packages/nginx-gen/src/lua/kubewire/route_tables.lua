-- Gives each loaded nginx.conf its own routing table, under a key prefix in the shared dictionary, so that a worker
-- never reads a route whose named location it lacks. A routing table maps hosts and paths to the named locations of
-- nginx.conf. Between reloads, the controller updates it by sending changes ("pushes") to nginx.
--
-- Tables are numbered, and table 3 has the prefix "T3:". The key "tables" has the last number that was assigned, and
-- "current" has the number of the table that receives pushes. Until a table has been loaded from a file, that is table
-- 0, which has no prefix.
--
-- Before a start or reload, the controller writes the new table to a file, one `[name, text]` on each line. While nginx
-- loads, the controller also appends each change that it pushes, with null for a removal.

local cjson = require("cjson.safe")

local dict = ngx.shared.route_table

-- How long a replaced table is kept. Old workers still route requests whose headers are arriving.
local keep_old_seconds = 60
-- How long after a reload old workers rely on their own table alone. After that, they close a connection if the new
-- table has a different route for its request (see `successor`).
local handover_seconds = 2

-- The number of the table that belongs to this process's nginx.conf.
local own_number

local _M = {}

local function prefix_of(number)
  return number == 0 and "" or "T" .. number .. ":"
end

-- Deletes the keys of each table whose number `should_drop` accepts. `get_keys(0)` lists all keys, without a limit.
local function drop_tables(should_drop)
  for _, key in ipairs(dict:get_keys(0)) do
    local belongs_to_table = key ~= "current" and key ~= "tables"
    if belongs_to_table and should_drop(tonumber(key:match("^T(%d+):")) or 0) then
      dict:delete(key)
    end
  end
end

-- Copies the file's entries into the table with this prefix. Returns true, or nil and an error if they do not fit.
local function fill(file, prefix)
  file:seek("set")
  for line in file:lines() do
    -- Skip a last line that is still being written. Appended entries are pushed again after the reload.
    local entry = cjson.decode(line)
    if entry then
      local name, text = entry[1], entry[2] ~= cjson.null and entry[2] or nil
      -- The last arguments are the expiry (0, never) and the flags, which hold the entry's version. A new table and
      -- its entries start at version 1.
      local ok, err = dict:safe_set(prefix .. "host:" .. name, text, 0, 1)
      if not ok then
        return nil, "the routes do not fit into route_table: " .. err
      end
    end
  end
  return dict:safe_set(prefix .. "version", 1)
end

-- Returns the key that exists while the workers of a replaced table may still get requests.
local function in_use_key(number)
  return prefix_of(number) .. "in-use"
end

-- init phase: loads this configuration's table and returns its prefix. Without a file, the current table is kept.
function _M.load()
  local current = dict:get("current") or 0
  own_number = current
  local file = io.open(ngx.config.prefix() .. "control/routes", "rb")
  if file then
    drop_tables(function(number)
      return number ~= current and not dict:get(in_use_key(number))
    end)
    own_number = dict:incr("tables", 1, 0)
    local is_filled = fill(file, prefix_of(own_number))
    -- Drop older tables if space is short: a push may need half the dictionary, and matters more than old workers'
    -- requests.
    if not is_filled or dict:free_space() < dict:capacity() / 2 then
      drop_tables(function(number)
        return number < current
      end)
    end
    -- If the table still does not fit, drop the current one too.
    if not is_filled and not fill(file, prefix_of(own_number)) then
      drop_tables(function(number)
        return number ~= own_number
      end)
      assert(fill(file, prefix_of(own_number)))
    end
    file:close()
  end
  return prefix_of(own_number)
end

-- init_worker phase: directs pushes to this table. Every worker does so, because any of them may receive the first
-- push.
function _M.activate()
  -- A new worker's cached time is from when the master began loading, which may be more than `handover_seconds` ago.
  ngx.update_time()
  local replaced = dict:get("current") or 0
  if replaced < own_number then
    dict:safe_set(in_use_key(replaced), true, keep_old_seconds)
  end
  dict:set("current", own_number)
end

-- init_worker phase of the first worker: schedules the removal of older tables.
function _M.drop_old_later()
  ngx.timer.at(keep_old_seconds, function(is_exiting)
    if not is_exiting then
      drop_tables(function(number)
        return number < own_number
      end)
    end
  end)
end

-- Returns the prefix of the current table if that has replaced this worker's, and otherwise nil. It also returns nil
-- for the first `handover_seconds` after the replacement, so that requests in flight during a reload are still routed.
function _M.successor()
  -- `activate` gave this key a lifetime of `keep_old_seconds`, so its TTL tells how long ago the table was replaced.
  local seconds_left = dict:ttl(in_use_key(own_number)) or 0
  local is_replaced = (dict:get("current") or 0) > own_number and keep_old_seconds - seconds_left >= handover_seconds
  return is_replaced and _M.current() or nil
end

-- Returns the prefix of the table that receives pushes, even in an old worker.
function _M.current()
  return prefix_of(dict:get("current") or 0)
end

return _M
