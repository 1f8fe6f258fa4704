-- Round-robin load balancing for Gateway API routes that skips an endpoint for a while after a failed connection. All
-- workers share the list. When the wait is over, one request probes the endpoint; each further failure doubles the
-- wait, up to a limit.

local round_robin = require("kubewire.round_robin")

-- Shares the dictionary of ewma.lua, under its own key prefix.
local failures = ngx.shared.balancer_ewma_last_touched_at

local _M = {}
_M.__index = _M

local first_wait_seconds, max_wait_seconds = 10, 80

function _M.new(peers, data)
  -- Failures are kept per backend, so that one route's timeouts do not mark the endpoint for another Service.
  return setmetatable({ turns = round_robin.new(peers), prefix = "failed " .. data.name .. " " }, _M)
end

-- Stores when the wait ends. The entry's flags hold the wait's length, and it expires 10 minutes after the wait.
local function avoid(key, seconds)
  failures:set(key, ngx.now() + seconds, seconds + 600, seconds)
end

function _M:pick(failed)
  for _ = 1, #self.turns.peers do
    local peer = self.turns:pick(failed)
    local key = self.prefix .. peer.key
    local until_time, seconds = failures:get(key)
    if not until_time then
      return peer
    elseif ngx.now() >= until_time then
      avoid(key, math.min(2 * seconds, max_wait_seconds))
      ngx.ctx.kubewire_probed = peer
      return peer
    end
  end
  -- Every endpoint is being avoided, so probe the next one anyway.
  ngx.ctx.kubewire_probed = self.turns:pick(failed)
  return ngx.ctx.kubewire_probed
end

-- Records a failed connection to the endpoint.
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
  -- A final connect time that is a number means that the last attempt connected.
  if (ngx.var.upstream_connect_time or ""):find("%d$") then
    failures:delete(self.prefix .. peer.key)
  elseif ngx.status >= ngx.HTTP_BAD_GATEWAY and not ngx.ctx.kubewire_timed_out then
    self:note_failure(peer)
  end
end

return _M
