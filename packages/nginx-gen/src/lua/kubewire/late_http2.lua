-- Before 1.27.1, nginx sends GOAWAY once, when a worker begins to exit. A connection whose TLS handshake ends after
-- that gets none, and could send requests under the old rules for an hour. No directive or Lua API sends one, so the
-- worker repeats its graceful shutdown.
-- Source: nginx, ngx_worker_process_cycle, which acts on ngx_quit only while ngx_exiting is 0.

local ffi = require("ffi")

ffi.cdef("extern int ngx_quit; extern uintptr_t ngx_exiting;")

local is_needed, is_due = true, false

local _M = {}

-- Timers run at the end of a turn of the event loop, just before nginx reads both flags.
local function quit_again()
  is_due = false
  ffi.C.ngx_quit = 1
  ffi.C.ngx_exiting = 0
end

-- init, on a later nginx.
function _M.leave_to_nginx()
  is_needed = false
end

-- At the start of a request in an exiting worker. The request is served, and its client reconnects for the next one.
function _M.send_away()
  if is_needed and not is_due and ngx.req.http_version() == 2 then
    is_due = ngx.timer.at(0, quit_again)
  end
end

return _M
