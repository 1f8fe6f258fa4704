-- Consistent-hash load balancing for `upstream-hash-by`: requests with the same key go to the same endpoint.

local hash_key = require("kubewire.hash_key")
local ring = require("kubewire.ring")

local _M = {}
_M.__index = _M

function _M.new(peers, data)
  return setmetatable({ parts = hash_key.compile(data.hashBy), ring = ring.new(peers) }, _M)
end

function _M:pick(failed)
  local key = hash_key.value(self.parts)
  local peer = self.ring:find(key)
  if failed and failed[peer.key] then
    -- The key's endpoint has failed. Try other positions on the ring, in the same order for every request with this
    -- key.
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
