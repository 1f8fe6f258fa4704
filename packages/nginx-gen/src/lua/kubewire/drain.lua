-- Asks HTTP/1 clients to reconnect shortly before a reload. nginx then closes idle connections, and a client that has just
-- sent a request on one would see a reset. For HTTP/2, and in a worker that is exiting, nginx tells the client itself.

local configuration = ngx.shared.configuration_data
local http_version = ngx.req.http_version
local now = ngx.now

local until_time

local _M = {}

-- Reads again until when; asked whenever the version of the pushed data has changed.
function _M.refresh()
  until_time = configuration:get("drain_until")
end

-- From now on, for some seconds.
function _M.start(seconds)
  configuration:set("drain_until", now() + seconds, seconds)
  configuration:incr("version", 1, 0)
end

local function is_due()
  if until_time and now() > until_time then
    until_time = nil
  end
  return until_time and http_version() < 2
end

-- Whether the router must start again in the location `@drain`, which turns keep-alive off.
function _M.must_restart()
  return is_due() and not ngx.req.is_internal()
end

-- A request cannot enter a location of a server block twice, so there the header is added beside that of nginx.
function _M.announce()
  local var = ngx.var
  if is_due() and (var.route_host or "") == "" and not var.http_upgrade and not ngx.worker.exiting() then
    ngx.header["Connection"] = "close"
  end
end

return _M
