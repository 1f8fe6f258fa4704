-- The TCP and UDP sessions of this worker, for session_watch.lua. Stream servers have no Lua, so the njs script appends
-- a line for each session to the worker's file. Nothing tells when one ends, except that its socket is gone.

local sockets = require("kubewire.sockets")

-- Looking through the sockets may take this share of a worker's time.
local most_busy = 0.01

-- By the key of the socket.
local texts = {}
local next_scan_time = 0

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

local function forget_closed()
  local start_seconds, open = os.clock(), {}
  for _, key in sockets.connected() do
    open[key] = texts[key]
  end
  texts = open
  next_scan_time = ngx.now() + (os.clock() - start_seconds) / most_busy
end

-- Reads the worker's file, and returns the text of each session. Some may have ended in the last seconds.
function _M.open(path)
  for line in take_lines(path):gmatch("([^\n]+)\n") do
    local key = sockets.key_of(line:match("^[^\t]*"))
    if key then
      texts[key] = line
    end
  end
  if next(texts) and ngx.now() >= next_scan_time then
    forget_closed()
  end
  return texts
end

return _M
