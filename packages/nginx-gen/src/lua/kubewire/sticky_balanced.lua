-- Cookie affinity in `balanced` mode: the cookie holds a random key, which a consistent hash ring maps to an endpoint.
-- Scaling moves some sessions, which keeps the load even.

local ring = require("kubewire.ring")

local _M = {}
_M.__index = _M

-- `peers` is a non-empty list of endpoints. Each has a `key` field that identifies it, unrelated to the cookie's key.
function _M.new(peers)
  return setmetatable({ ring = ring.new(peers) }, _M)
end

-- Returns the endpoint for the key in a request's cookie.
function _M:find(key)
  return self.ring:find(key)
end

-- Returns an endpoint and a new cookie key that maps to it. `failed` is nil, or the set (by `peer.key`) of endpoints
-- that have failed for this request. If twenty random keys all map to failed endpoints, the last one is used anyway.
function _M:pick_new(failed)
  local peer, key
  for i = 1, 20 do
    key = string.format("%.3f.%d.%d.%d", ngx.now(), i, ngx.worker.pid(), math.random(999999))
    peer = self.ring:find(key)
    if not failed or not failed[peer.key] then
      break
    end
  end
  return peer, key
end

return _M
