-- Round-robin load balancing. Each worker takes the endpoints in turn, from a random start.

local _M = {}
_M.__index = _M

-- `peers` must be a non-empty list of endpoints, each with its "address:port" as `key`.
function _M.new(peers)
  return setmetatable({ peers = peers, at = math.random(#peers) }, _M)
end

-- Returns the next endpoint. `failed` is nil, or the set of keys of the endpoints that have failed for this request.
-- Those are skipped, unless all have failed.
function _M:pick(failed)
  local peers = self.peers
  local count = #peers
  for _ = 1, count do
    self.at = self.at % count + 1
    local peer = peers[self.at]
    if not failed or not failed[peer.key] then
      return peer
    end
  end
  self.at = self.at % count + 1
  return peers[self.at]
end

return _M
