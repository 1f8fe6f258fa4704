-- Updates the routing table in nginx's shared memory, so that workers see all of an update or none of it. An update
-- from the controller is a *push*: a map `hosts` from entry names, such as host names, to their JSON text. control.lua
-- receives it and calls `take`.
--
-- 1. Changed entries are *staged* under "next:" keys, with "" for a removal. Each gets a *stamp*: the next version of
--    the table, stored in the dictionary's flags. Readers ignore a staged entry until the version reaches its stamp.
-- 2. One write to the "version" key activates them all.
-- 3. The entries are *settled*, which moves them to their permanent "host:" keys.
--
-- The "staging" key is set during these steps. If a worker dies halfway, the next push finds that key and cleans up.

local cjson = require("cjson.safe")
local route_tables = require("kubewire.route_tables")

local dict = ngx.shared.route_table

-- Each loaded nginx.conf has its own table in `dict`. This is the key prefix of the one that receives pushes.
local prefix

local _M = {}

local function settle_one(name)
  local text, stamp = dict:get(prefix .. "next:" .. name)
  if text == "" then
    dict:delete(prefix .. "host:" .. name)
  elseif text and not dict:safe_set(prefix .. "host:" .. name, text, 0, stamp) then
    -- There is no room for both copies, so the staged one stays active.
    return
  end
  dict:delete(prefix .. "next:" .. name)
end

-- Calls `visit` with the name of each entry that has a key of this kind, which is "host:" or "next:".
local function each_name(kind, visit)
  local start = prefix .. kind
  for _, key in ipairs(dict:get_keys(0)) do
    if key:sub(1, #start) == start then
      visit(key:sub(#start + 1))
    end
  end
end

-- Cleans up after an unfinished push: settles the staged entries that are active, and deletes the rest.
local function clean_up()
  local version = dict:get(prefix .. "version") or 0
  each_name("next:", function(name)
    local _, stamp = dict:get(prefix .. "next:" .. name)
    if stamp and stamp <= version then
      settle_one(name)
    else
      dict:delete(prefix .. "next:" .. name)
    end
  end)
end

-- Returns the text of an entry, or nil. A staged value takes precedence, whatever its stamp.
local function latest_text(name)
  local text = dict:get(prefix .. "next:" .. name)
  if text then
    return text ~= "" and text or nil
  end
  return dict:get(prefix .. "host:" .. name)
end

-- Stages the entries that differ, with "" for a removal. A full push also removes the entries that it omits.
-- Returns the staged names, and an error if a change or a removal could not be stored.
local function stage(hosts, is_full_push, stamp)
  local staged = {}
  local function put(name, text)
    if (latest_text(name) or "") == text then
      return
    end
    local ok, err = dict:safe_set(prefix .. "next:" .. name, text, 0, stamp)
    if not ok then
      return err
    end
    staged[#staged + 1] = name
  end
  for name, text in pairs(hosts) do
    local err = put(name, text == cjson.null and "" or text)
    if err then
      return staged, err
    end
  end
  local removal_error
  if is_full_push then
    each_name("host:", function(name)
      if hosts[name] == nil then
        removal_error = removal_error or put(name, "")
      end
    end)
  end
  return staged, removal_error
end

-- Stores the first push directly. Workers read nothing until there is a version, so no staging is needed.
local function store_first_push(hosts)
  for name, text in pairs(hosts) do
    if text ~= cjson.null then
      -- The entry never expires (0), and its stamp is the first version (1).
      local ok, err = dict:safe_set(prefix .. "host:" .. name, text, 0, 1)
      if not ok then
        return err
      end
    end
  end
  each_name("host:", function(name)
    if hosts[name] == nil or hosts[name] == cjson.null then
      dict:delete(prefix .. "host:" .. name)
    end
  end)
  dict:set(prefix .. "version", 1)
end

local function apply_push(body)
  local active_version = dict:get(prefix .. "version")
  if not active_version then
    return store_first_push(body.hosts)
  end
  if dict:get(prefix .. "staging") then
    clean_up()
  end
  local next_version = active_version + 1
  dict:set(prefix .. "staging", true)
  local staged, err = stage(body.hosts, body.whole, next_version)
  if err then
    clean_up()
    dict:delete(prefix .. "staging")
    return err
  end
  dict:set(prefix .. "version", next_version)
  for i = 1, #staged do
    settle_one(staged[i])
  end
  dict:delete(prefix .. "staging")
end

-- Applies `body.hosts`, which maps names to text, or to null for a removal. With `body.whole`, all other entries are
-- removed. Returns an error message, or nil.
function _M.take(body)
  -- Two concurrent pushes would get the same version. The lock expires after 5 seconds, in case its holder dies.
  if not dict:add("lock", true, 5) then
    return "another push is under way"
  end
  prefix = route_tables.current()
  local err = apply_push(body)
  dict:delete("lock")
  return err
end

-- Returns the active table, as a map from name to text.
function _M.table()
  prefix = route_tables.current()
  local hosts = {}
  local function add(name)
    hosts[name] = latest_text(name)
  end
  each_name("host:", add)
  each_name("next:", add)
  return hosts
end

return _M
