-- Cookie affinity in `persistent` mode: the cookie identifies the endpoint itself, so a session stays on it for as long
-- as it exists.

local _M = {}
_M.__index = _M

function _M.new(peers, data)
  local by_key = {}
  local keys = {}
  for i, peer in ipairs(peers) do
    for _, name in ipairs(data.cookie_names) do
      local key = ngx.md5(name .. peer.key)
      by_key[key] = peer
      keys[i] = keys[i] or key
    end
  end
  return setmetatable({ peers = peers, by_key = by_key, keys = keys }, _M)
end

function _M:find(key)
  return self.by_key[key]
end

function _M:pick_new(failed)
  local count = #self.peers
  local start = math.random(count)
  for i = 0, count - 1 do
    local at = (start + i - 1) % count + 1
    if not failed or not failed[self.peers[at].key] then
      return self.peers[at], self.keys[at]
    end
  end
  return self.peers[start], self.keys[start]
end

return _M
