-- Moves HTTP/2 clients off an old worker after a reload. nginx before 1.27.1 sends GOAWAY only once, when a worker
-- begins to exit. A connection whose TLS handshake ends later gets none, and could keep sending requests under the old
-- configuration for an hour. No directive or Lua API sends GOAWAY, so this module makes the worker begin its graceful
-- shutdown again.
--
-- Source: nginx, ngx_worker_process_cycle, which acts on ngx_quit only while ngx_exiting is 0.

local ffi = require("ffi")

-- Two C globals of nginx: ngx_quit requests a graceful shutdown, and ngx_exiting records that it has begun.
ffi.cdef("extern int ngx_quit; extern uintptr_t ngx_exiting;")

local is_needed, is_scheduled = true, false

local _M = {}

-- Makes nginx see a new shutdown request. It runs as a timer, at the end of an event loop iteration, so nginx reads
-- both flags right afterwards and sets ngx_exiting again.
local function quit_again()
  is_scheduled = false
  ffi.C.ngx_quit = 1
  ffi.C.ngx_exiting = 0
end

-- Disables the workaround. nginx.conf calls this in the init phase if nginx is 1.27.1 or later.
function _M.leave_to_nginx()
  is_needed = false
end

-- Schedules a GOAWAY if the current request uses HTTP/2. The caller must check that the worker is exiting. The request
-- is still served, and the client reconnects for the next one.
function _M.send_away()
  if is_needed and not is_scheduled and ngx.req.http_version() == 2 then
    is_scheduled = ngx.timer.at(0, quit_again)
  end
end

return _M
