-- The TCP and UDP sessions of this worker, for session_watch.lua. Stream servers have no Lua, so the njs script appends
-- a line for each session to the worker's file. Nothing tells when one ends, except that its socket is gone.

local sockets = require("kubewire.sockets")

-- Looking through the sockets may take this share of a worker's time.
local most_busy = 0.01

-- By the key of the socket.
local open = {}
local next_scan_time, has_grown = 0, false

local _M = {}

-- The script runs in the same thread, so no line can come between the reading and the emptying.
local function take_lines(path)
  local file = io.open(path, "rb")
  if not file then
    return ""
  end
  local lines = file:read("*a") or ""
  file:close()
  file = lines ~= "" and io.open(path, "wb")
  if file then
    file:close()
  end
  return lines
end

-- Takes the sessions whose socket is gone out of `known`.
function _M.forget_closed(known)
  if not next(open) then
    return
  end
  local start_seconds, still_open = os.clock(), {}
  for _, key in sockets.connected() do
    still_open[key] = open[key]
  end
  for key, session in pairs(open) do
    if not still_open[key] then
      known:remove(session)
    end
  end
  open, has_grown = still_open, false
  next_scan_time = ngx.now() + (os.clock() - start_seconds) / most_busy
end

-- Adds the sessions in the worker's file to `known`. Those that have ended stay until others come or some are refused.
function _M.follow(path, known)
  for line in take_lines(path):gmatch("([^\n]+)\n") do
    local socket = line:match("^[^\t]*")
    local key = sockets.key_of(socket)
    if key then
      if open[key] then
        known:remove(open[key])
      end
      open[key], has_grown = { text = line }, true
      known:add(open[key], socket)
    end
  end
  if (has_grown or known.refused_count > 0) and ngx.now() >= next_scan_time then
    _M.forget_closed(known)
  end
end

-- Whether the socket with this key belongs to a session.
function _M.has(key)
  return open[key] ~= nil
end

return _M
