-- Tracks this worker's TCP and UDP sessions, so that session_watch.lua can end those that the access rules now deny.
-- Stream servers have no Lua, so an njs (nginx JavaScript) script appends a line for each new session to a file that
-- belongs to the worker. The end of a session is not reported, and is detected by scanning the worker's sockets.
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
  local start_seconds, still_open = os.clock(), {}
  for _, key in sockets.connected() do
    still_open[key] = open[key]
  end
  for key, session in pairs(open) do
    if not still_open[key] then
      sessions:remove(session)
    end
  end
  open, has_new_sessions = still_open, false
  -- For example, after a scan that took 10 ms of CPU time, `follow` does not scan again for a second.
  next_scan_time = ngx.now() + (os.clock() - start_seconds) / max_scan_share
end

-- Moves the new sessions from the worker's file at `path` to `sessions`, and removes closed ones. Scanning the sockets
-- is costly, so it scans only if there are new or denied (`refused_count`) sessions, and not before `next_scan_time`.
function _M.follow(path, sessions)
  for line in take_lines(path):gmatch("([^\n]+)\n") do
    -- The fields of a line are separated by tabs, and the first describes the socket.
    local socket = line:match("^[^\t]*")
    local key = sockets.key_of(socket)
    if key then
      -- If a new session has the same key as an earlier one, the earlier one has ended.
      if open[key] then
        sessions:remove(open[key])
      end
      open[key], has_new_sessions = { text = line }, true
      sessions:add(open[key], socket)
    end
  end
  if (has_new_sessions or sessions.refused_count > 0) and ngx.now() >= next_scan_time then
    _M.forget_closed(sessions)
  end
end

-- Reports whether the socket with this key belongs to a session.
function _M.has(key)
  return open[key] ~= nil
end

return _M
