-- Cookie affinity in `persistent` mode: the cookie identifies the endpoint itself, so a session stays on it for as long
-- as the endpoint exists. The cookie holds an endpoint key: the MD5 of the backend's name and the endpoint's address.

local _M = {}
_M.__index = _M

-- `peers` are the backend's endpoints, each with its "address:port" as `peer.key`. `data.cookie_names` are the backend
-- names under which cookies may have been issued. Keys for all of them are accepted, and new cookies use the first.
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

-- Returns the endpoint for the key in a cookie, or nil if there is none.
function _M:find(key)
  return self.by_key[key]
end

-- Returns an endpoint for a new session, and the key for its cookie. Starts at a random endpoint, and skips those whose
-- `peer.key` is in the optional set `failed`. If all have failed, returns the one at which it started.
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
