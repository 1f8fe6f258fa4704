-- Works around nginx before 1.27.1, which sends HTTP/2 GOAWAY only once, when a worker begins to exit. A connection
-- whose TLS handshake ends later gets none, and could send requests under the old rules for an hour. No directive or
-- Lua API sends GOAWAY, so the worker repeats its graceful shutdown.
--
-- Source: nginx, ngx_worker_process_cycle, which acts on ngx_quit only while ngx_exiting is 0.

local ffi = require("ffi")

ffi.cdef("extern int ngx_quit; extern uintptr_t ngx_exiting;")

local is_needed, is_scheduled = true, false

local _M = {}

-- Runs as a timer, at the end of an event loop iteration, just before nginx reads both flags.
local function quit_again()
  is_scheduled = false
  ffi.C.ngx_quit = 1
  ffi.C.ngx_exiting = 0
end

-- init phase: disables the workaround on nginx 1.27.1 or later.
function _M.leave_to_nginx()
  is_needed = false
end

-- Schedules a GOAWAY when a request starts in an exiting worker. That request is served, and the client reconnects for
-- the next.
function _M.send_away()
  if is_needed and not is_scheduled and ngx.req.http_version() == 2 then
    is_scheduled = ngx.timer.at(0, quit_again)
  end
end

return _M
