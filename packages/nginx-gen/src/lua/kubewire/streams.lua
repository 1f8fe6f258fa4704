-- Tracks this worker's TCP and UDP sessions, so that session_watch.lua can end those that the access rules now deny.
--
-- nginx is not required to have the stream Lua module, so this file runs in the `http` block of the same worker. In the
-- `stream` block, an njs (nginx JavaScript) script appends a line for each new session to a file that belongs to the
-- worker. The end of a session is not reported, and is detected by scanning the worker's sockets.
--
-- The parameter `sessions` is the worker's set of all open sessions, including HTTP ones (sessions.lua).

local sockets = require("kubewire.sockets")

-- The maximum share of a worker's time to spend scanning sockets.
local max_scan_share = 0.01

-- The open TCP and UDP sessions, by socket key: a string that identifies a socket by its addresses and ports.
local open = {}
local next_scan_time, has_new_sessions = 0, false

local _M = {}

-- Reads and empties the file. The njs script runs in the same thread, so no line can be added in between.
local function take_lines(path)
  local file = io.open(path, "rb")
  if not file then
    return ""
  end
  local lines = file:read("*a") or ""
  file:close()
  -- Opening the file for writing truncates it.
  file = lines ~= "" and io.open(path, "wb")
  if file then
    file:close()
  end
  return lines
end

-- Removes from `sessions` the sessions whose socket is gone.
function _M.forget_closed(sessions)
  if not next(open) then
    return
  end
  local start_seconds = os.clock()
  local still_open = {}
  for _, key in sockets.connected() do
    if open[key] then
      still_open[key] = open[key]
    end
  end
  for key, session in pairs(open) do
    if not still_open[key] then
      sessions:remove(session)
    end
  end
  open = still_open
  has_new_sessions = false
  -- For example, after a scan that took 10 ms of CPU time, the next one is not due for a second.
  next_scan_time = ngx.now() + (os.clock() - start_seconds) / max_scan_share
end

-- Moves the new sessions from the worker's file at `path` to `sessions`, and removes closed ones.
function _M.update(path, sessions)
  for line in take_lines(path):gmatch("([^\n]+)\n") do
    -- The fields of a line are separated by tabs. The first names the socket by its addresses and ports, such as
    -- "192.0.2.7 51234 10.0.0.5 5432". The controller receives the whole line as the session's `text`.
    local socket_name = line:match("^[^\t]*")
    local key = sockets.key_of(socket_name)
    if key then
      -- If a new session has the same key as an earlier one, the earlier one has ended.
      if open[key] then
        sessions:remove(open[key])
      end
      open[key] = { text = line }
      sessions:add(open[key], socket_name)
      has_new_sessions = true
    end
  end
  -- Scanning is costly, and a closed session that stays in the set matters in only two cases: the set is growing, or
  -- the session is counted as denied.
  if (has_new_sessions or sessions.denied_count > 0) and ngx.now() >= next_scan_time then
    _M.forget_closed(sessions)
  end
end

-- Reports whether the socket with this key belongs to a TCP or UDP session.
function _M.has(key)
  return open[key] ~= nil
end

return _M
