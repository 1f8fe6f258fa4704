-- Load balancing for the annotation `upstream-hash-by-subset`. The endpoints ("peers") are divided into subsets of
-- equal size. The request's value of `upstream-hash-by` selects a subset on a consistent hash ring, and an endpoint of
-- that subset is picked at random.

local hash_key = require("kubewire.hash_key")
local ring = require("kubewire.ring")

local _M = {}
_M.__index = _M

local default_subset_size = 3

-- Creates the balancer for a non-empty list of endpoints. `data.hashBy` is the `upstream-hash-by` expression, such as
-- "$request_uri", and `data.subsetSize` is `upstream-hash-by-subset-size`.
function _M.new(peers, data)
  local has_size = data.subsetSize and data.subsetSize > 0
  local size = math.min(has_size and data.subsetSize or default_subset_size, #peers)
  local nodes = {}
  local count = math.ceil(#peers / size)
  for set = 1, count do
    local members = {}
    for i = 1, size do
      -- The last subset wraps around to the start of the list.
      members[i] = peers[((set - 1) * size + i - 1) % #peers + 1]
    end
    -- A subset's `key` determines its positions on the ring.
    nodes[set] = { key = "set" .. set, peers = members }
  end
  return setmetatable({ parts = hash_key.compile(data.hashBy), ring = ring.new(nodes) }, _M)
end

-- Returns an endpoint of the request's subset. `failed` is nil, or the set of the keys of the endpoints that have
-- failed for this request. Those are skipped, unless the whole subset has failed.
function _M:pick(failed)
  local peers = self.ring:find(hash_key.value(self.parts)).peers
  local start = math.random(#peers)
  for i = 0, #peers - 1 do
    local peer = peers[(start + i - 1) % #peers + 1]
    if not failed or not failed[peer.key] then
      return peer
    end
  end
  return peers[start]
end

return _M
