-- Round-robin load balancing for Gateway API routes that skips an endpoint for a while after a failed connection. All
-- workers share the record of failures. When the wait is over, the next request is sent to the endpoint as a probe, and
-- a new wait begins, twice as long up to a limit. If the probe connects, the failure is forgotten.

local round_robin = require("kubewire.round_robin")

-- Reuses the shared dictionary of the EWMA balancer (ewma.lua). The keys of this module start with "failed ".
local failures = ngx.shared.balancer_ewma_last_touched_at

local _M = {}
_M.__index = _M

local first_wait_seconds, max_wait_seconds = 10, 80

-- `peers` lists the endpoints, each with its "address:port" as `key`. `data.name` is the name of their backend.
function _M.new(peers, data)
  -- Failures are kept per backend, so that one route's timeouts do not mark the endpoint for another Service.
  return setmetatable({ turns = round_robin.new(peers), prefix = "failed " .. data.name .. " " }, _M)
end

-- Skips an endpoint for `seconds`. The entry's value is the time at which the wait ends, and its integer flags field
-- holds the wait's length. The entry expires 10 minutes after the wait ends.
local function avoid(key, seconds)
  failures:set(key, ngx.now() + seconds, seconds + 600, seconds)
end

-- Returns the next endpoint. `failed` is nil, or the set of keys of the endpoints that have failed for this request.
function _M:pick(failed)
  for _ = 1, #self.turns.peers do
    local peer = self.turns:pick(failed)
    local key = self.prefix .. peer.key
    local until_time, seconds = failures:get(key)
    if not until_time then
      return peer
    elseif ngx.now() >= until_time then
      -- Start the next wait now, so that other requests skip the endpoint while this one probes it.
      avoid(key, math.min(2 * seconds, max_wait_seconds))
      ngx.ctx.kubewire_probed = peer
      return peer
    end
  end
  -- Every endpoint is being avoided, so probe the next one anyway.
  ngx.ctx.kubewire_probed = self.turns:pick(failed)
  return ngx.ctx.kubewire_probed
end

-- Records a failed connection to the endpoint, unless a failure is already recorded.
function _M:note_failure(peer)
  if not failures:get(self.prefix .. peer.key) then
    avoid(self.prefix .. peer.key, first_wait_seconds)
  end
end

-- log phase: clears or records the failure of `peer`, the endpoint of the last attempt.
function _M:after(peer)
  local is_probed = ngx.ctx.kubewire_probed == peer
  if not is_probed and ngx.status < ngx.HTTP_BAD_GATEWAY then
    return
  end
  -- $upstream_connect_time lists one value for each attempt, with "-" for an attempt that did not connect. So a final
  -- digit means that the last attempt connected.
  if (ngx.var.upstream_connect_time or ""):find("%d$") then
    failures:delete(self.prefix .. peer.key)
  elseif ngx.status >= ngx.HTTP_BAD_GATEWAY and not ngx.ctx.kubewire_timed_out then
    -- `kubewire_timed_out` means that a timeout of the route ended the request, which is not a failed connection.
    self:note_failure(peer)
  end
end

return _M
