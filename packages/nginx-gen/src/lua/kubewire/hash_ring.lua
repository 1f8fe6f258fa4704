-- Consistent-hash load balancing for `upstream-hash-by`: requests with the same key go to the same endpoint.

local hash_key = require("kubewire.hash_key")
local ring = require("kubewire.ring")

local _M = {}
_M.__index = _M

-- Creates a balancer. `peers` are the backend's endpoints, each with its "address:port" as `key`. `data.hashBy` is the
-- annotation's value, such as "$request_uri".
function _M.new(peers, data)
  return setmetatable({ parts = hash_key.compile(data.hashBy), ring = ring.new(peers) }, _M)
end

-- Returns the endpoint for the current request. On a retry, `failed` is the set of `peer.key`s that have failed for it.
function _M:pick(failed)
  local key = hash_key.value(self.parts)
  local peer = self.ring:find(key)
  if failed and failed[peer.key] then
    -- Hash the key with a separator byte and a counter appended, so that all requests with this key try the same other
    -- endpoints. If 20 tries find only failed ones, use the original endpoint again.
    for i = 1, 20 do
      local other = self.ring:find(key .. "\1" .. i)
      if not failed[other.key] then
        return other
      end
    end
  end
  return peer
end

return _M
