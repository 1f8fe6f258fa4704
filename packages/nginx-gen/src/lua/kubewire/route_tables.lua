-- Each configuration has a routing table of its own in the shared dictionary, so a worker never reads a route whose
-- settings class it lacks. Before a start or reload the controller leaves the new table in a file, one
-- `[name, text]` a line. It appends what it pushes meanwhile, with null for a removal.

local cjson = require("cjson.safe")

local dict = ngx.shared.route_table

-- Old workers still route the requests whose headers are on their way.
local keep_old_seconds = 60
local handover_seconds = 2

local own

local _M = {}

local function prefix_of(number)
  return number == 0 and "" or "T" .. number .. ":"
end

local function drop(is_dropped)
  for _, key in ipairs(dict:get_keys(0)) do
    if key ~= "current" and key ~= "tables" and is_dropped(tonumber(key:match("^T(%d+):")) or 0) then
      dict:delete(key)
    end
  end
end

local function fill(file, prefix)
  file:seek("set")
  for line in file:lines() do
    -- The last line may still be on its way. What was appended is pushed again after the reload.
    local entry = cjson.decode(line)
    if entry then
      local ok, err = dict:safe_set(prefix .. "host:" .. entry[1], entry[2] ~= cjson.null and entry[2] or nil, 0, 1)
      if not ok then
        return nil, "the routes do not fit into route_table: " .. err
      end
    end
  end
  return dict:safe_set(prefix .. "version", 1)
end

-- Exists for as long as the workers of a replaced table may get requests.
local function in_use_key(number)
  return prefix_of(number) .. "in-use"
end

-- init: loads the table of this configuration, and returns its prefix. Without a file the current table stays.
function _M.load()
  local current = dict:get("current") or 0
  own = current
  local file = io.open(ngx.config.prefix() .. "control/routes", "rb")
  if file then
    drop(function(number)
      return number ~= current and not dict:get(in_use_key(number))
    end)
    own = dict:incr("tables", 1, 0)
    local is_filled = fill(file, prefix_of(own))
    -- A push may need half of the dictionary, and comes before the requests of old workers.
    if not is_filled or dict:free_space() < dict:capacity() / 2 then
      drop(function(number)
        return number < current
      end)
    end
    if not is_filled and not fill(file, prefix_of(own)) then
      drop(function(number)
        return number ~= own
      end)
      assert(fill(file, prefix_of(own)))
    end
    file:close()
  end
  return prefix_of(own)
end

-- init_worker: pushes go to this table from now on. Every worker does it, since any may be the first to answer.
function _M.activate()
  -- A new worker has the time at which its master began to load, which may be longer ago than the handover lasts.
  ngx.update_time()
  local replaced = dict:get("current") or 0
  if replaced < own then
    dict:safe_set(in_use_key(replaced), true, keep_old_seconds)
  end
  dict:set("current", own)
end

-- init_worker of the first worker.
function _M.drop_old_later()
  ngx.timer.at(keep_old_seconds, function(is_exiting)
    if not is_exiting then
      drop(function(number)
        return number < own
      end)
    end
  end)
end

-- The prefix of the table that has replaced this worker's, once the requests that met the reload have been routed.
function _M.successor()
  local seconds_left = dict:ttl(in_use_key(own)) or 0
  local is_replaced = (dict:get("current") or 0) > own and keep_old_seconds - seconds_left >= handover_seconds
  return is_replaced and _M.current() or nil
end

-- The prefix of the table that takes pushes, also in an old worker.
function _M.current()
  return prefix_of(dict:get("current") or 0)
end

return _M
