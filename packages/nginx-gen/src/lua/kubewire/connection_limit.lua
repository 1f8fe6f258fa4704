-- Implements the `limit-connections` annotation. nginx's limit_conn shares one count among all workers, so the
-- connections of a crashed worker are never released. Here each worker has its own counts, and a client's total is
-- their sum over all workers. So that the workers can be enumerated, each registers in a numbered slot. The shared
-- dictionary has these keys:
--
-- - `slots`: the highest slot number ever used
-- - `slot N`: the process ID of a worker that has counts
-- - `PID KEY`: the open requests of one client to one Ingress in that worker

local ffi = require("ffi")
local requests = require("kubewire.requests")

ffi.cdef("int kill(int pid, int signal);")

local ESRCH = 3

local counts = ngx.shared.connection_counts

-- The dictionary key under which each request is counted, by request ID.
local key_by_request = {}
local own_slot

local _M = {}

-- Registers this worker in the first free slot, unless it has one. Returns false if the dictionary is full.
local function take_slot(pid)
  if own_slot and counts:get(own_slot) == pid then
    return true
  end
  for number = 1, math.huge do
    local ok, err = counts:safe_add("slot " .. number, pid)
    if ok then
      own_slot = "slot " .. number
      -- Two workers may raise `slots` at once. That leaves it too high, which is harmless.
      local missing = number - (counts:get("slots") or 0)
      return missing <= 0 or counts:incr("slots", missing, 0)
    elseif err ~= "exists" then
      return false
    end
  end
end

local function total_of(key)
  local sum = 0
  for number = 1, counts:get("slots") or 0 do
    local pid = counts:get("slot " .. number)
    sum = sum + (pid and counts:get(pid .. " " .. key) or 0)
  end
  return sum
end

-- Adds `change` to a count of this worker. `incr` is avoided, because it would evict other counts from a full
-- dictionary. Reading and then writing is safe, because no other worker writes this count.
local function add(worker_key, change)
  local count = (counts:get(worker_key) or 0) + change
  if count <= 0 then
    return counts:delete(worker_key)
  end
  return counts:safe_set(worker_key, count)
end

-- Counts a request. Returns false instead if that would exceed the limit or the dictionary is full.
function _M.count(id, pid, key, limit)
  local worker_key = pid .. " " .. key
  if not (take_slot(pid) and add(worker_key, 1)) then
    return false
  elseif total_of(key) > limit then
    add(worker_key, -1)
    return false
  end
  key_by_request[id] = worker_key
  return true
end

-- Runs at the end of the rewrite phase, and counts the request or rejects it if it is over the limit. A request keeps
-- its ID across internal redirects, so it is counted only once, as with limit_conn.
function _M.apply()
  local text = ngx.var.kubewire_limit
  if not text or text == "" then
    return
  end
  -- A location with a limit sets the variable to "LIMIT STATUS IS_UNLIMITED KEY". `status` is the code for a rejection,
  -- `is_unlimited` is "1" for a client in `limit-allowlist`, and `key` identifies the Ingress and the client's address.
  local limit, status, is_unlimited, key = text:match("^(%d+) (%d+) (%d) (.+)$")
  local id = requests.id()
  if is_unlimited == "0" and not key_by_request[id] and not _M.count(id, ngx.worker.pid(), key, tonumber(limit)) then
    ngx.log(ngx.ERR, "limiting connections by limit-connections: ", limit)
    return ngx.exit(tonumber(status))
  end
end

-- Runs in the log phase, and releases the request's count.
function _M.release(id)
  local worker_key = key_by_request[id]
  if worker_key then
    key_by_request[id] = nil
    add(worker_key, -1)
  end
end

-- Signal 0 only tests whether the process exists.
local function has_ended(pid)
  return ffi.C.kill(pid, 0) ~= 0 and ffi.errno() == ESRCH
end

local function forget(pid)
  local prefix = pid .. " "
  for _, key in ipairs(counts:get_keys(0)) do
    if key:sub(1, #prefix) == prefix then
      counts:delete(key)
    end
  end
end

-- Removes the counts and slots of workers that have exited. A timer calls this every second. It does nothing if
-- nginx.conf does not declare the dictionary.
function _M.forget_ended()
  for number = 1, counts and counts:get("slots") or 0 do
    local pid = counts:get("slot " .. number)
    if pid and has_ended(pid) then
      forget(pid)
      counts:delete("slot " .. number)
    end
  end
end

return _M
