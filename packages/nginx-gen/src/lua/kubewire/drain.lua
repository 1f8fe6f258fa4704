-- Turns off keep-alive for HTTP/1 clients shortly before a reload. nginx closes idle connections when it reloads, and a
-- client that has just sent a request on one would see a reset. For HTTP/2, and in an exiting worker, nginx notifies
-- the client itself.
--
-- The controller announces the reload, which calls `start`. Until the announced time has passed, nginx is *draining*.
-- Most hosts share one server block, in which Lua code (the *router*) picks the location; `must_restart` is for their
-- requests. `announce` is for hosts that have a server block of their own.

local configuration = ngx.shared.configuration_data
local http_version = ngx.req.http_version
local now = ngx.now

-- This worker's copy of the time at which draining ends, or nil.
local until_time

local _M = {}

-- Updates `until_time` from shared memory. Each worker calls this when it sees that the shared key "version" changed.
function _M.refresh()
  until_time = configuration:get("drain_until")
end

-- Starts draining in all workers for this many seconds. Raising "version" makes each of them call `refresh`.
function _M.start(seconds)
  configuration:set("drain_until", now() + seconds, seconds)
  configuration:incr("version", 1, 0)
end

local function is_draining_request()
  if until_time and now() > until_time then
    until_time = nil
  end
  return until_time and http_version() < 2
end

-- Reports whether the router must restart the request in the location `@drain`, which disables keep-alive. A
-- request that has already restarted counts as internal, so it does not restart again.
function _M.must_restart()
  return is_draining_request() and not ngx.req.is_internal()
end

-- While draining, adds `Connection: close` to the response of a host with its own server block. Such a request skips
-- the Lua router, so it cannot restart in `@drain`. nginx still sends its own Connection header as well.
function _M.announce()
  if not is_draining_request() or ngx.worker.exiting() then
    return
  end
  -- Only the Lua router sets $route_host.
  local has_server_block = (ngx.var.route_host or "") == ""
  -- An upgrade, such as to WebSocket, needs the connection to stay open.
  if has_server_block and not ngx.var.http_upgrade then
    ngx.header["Connection"] = "close"
  end
end

return _M
