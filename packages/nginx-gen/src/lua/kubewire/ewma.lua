-- Peak EWMA load balancing: of two random endpoints, picks the one with the lower moving average of response times. All
-- workers share the averages without a lock, because a lost update costs only a little accuracy.

local averages = ngx.shared.balancer_ewma
local updated_at = ngx.shared.balancer_ewma_last_touched_at

-- The time constant of the exponential decay: an average loses about 63% of its weight in this time.
local decay_seconds = 10
-- Averages expire after this time. They have decayed to almost zero by then, and the endpoint may be gone.
local keep_seconds = 30 * decay_seconds

local _M = {}
_M.__index = _M

-- Creates the balancer of one backend. `peers` are its endpoints, each with "address:port" as `key`. `data` is the
-- backend's configuration, and `old` is the balancer that this one replaces, if any.
function _M.new(peers, data, old)
  local self = setmetatable({ peers = peers, prefix = data.name .. " " }, _M)
  if old then
    self:start_at_mean(old)
  end
  return self
end

-- Starts new endpoints at the mean of the existing ones, because a score of 0 would attract too many requests.
function _M:start_at_mean(old)
  local sum, count = 0, 0
  local is_old = {}
  for _, peer in ipairs(old.peers) do
    is_old[peer.key] = true
    local average = averages:get(self.prefix .. peer.key)
    if average then
      sum, count = sum + average, count + 1
    end
  end
  if count == 0 then
    return
  end
  for _, peer in ipairs(self.peers) do
    if not is_old[peer.key] then
      averages:set(self.prefix .. peer.key, sum / count, keep_seconds)
      updated_at:set(self.prefix .. peer.key, ngx.now(), keep_seconds)
    end
  end
end

-- Returns the endpoint's average, decayed by the time since its last update. Lower is better.
function _M:score(peer)
  local average = averages:get(self.prefix .. peer.key)
  if not average then
    return 0
  end
  local age = math.max(ngx.now() - (updated_at:get(self.prefix .. peer.key) or 0), 0)
  return average * math.exp(-age / decay_seconds)
end

-- Picks an endpoint. `failed` is nil or the set of endpoint keys that have failed for this request. Those endpoints are
-- skipped, unless no other is left.
function _M:pick(failed)
  local candidates = self.peers
  if failed then
    candidates = {}
    for _, peer in ipairs(self.peers) do
      if not failed[peer.key] then
        candidates[#candidates + 1] = peer
      end
    end
    if #candidates == 0 then
      candidates = self.peers
    end
  end
  local count = #candidates
  if count == 1 then
    return candidates[1]
  end
  local first = math.random(count)
  -- Draw from the remaining endpoints, so that the two differ.
  local second = math.random(count - 1)
  if second >= first then
    second = second + 1
  end
  local a, b = candidates[first], candidates[second]
  return self:score(b) < self:score(a) and b or a
end

-- Runs in nginx's log phase, and adds the connect time plus the response time to the endpoint's average. The two nginx
-- variables list one time for each attempt, as in "0.003, 0.120", and only the last attempt counts.
function _M:after(peer)
  local times = ngx.var.upstream_response_time
  local last = times and tonumber(times:match("([%d.]+)%s*$"))
  if not last then
    return
  end
  local connect = ngx.var.upstream_connect_time
  local rtt = (connect and tonumber(connect:match("([%d.]+)%s*$")) or 0) + last
  local key = self.prefix .. peer.key
  local now = ngx.now()
  local weight = math.exp(-math.max(now - (updated_at:get(key) or 0), 0) / decay_seconds)
  averages:set(key, (averages:get(key) or 0) * weight + rtt * (1 - weight), keep_seconds)
  updated_at:set(key, now, keep_seconds)
end

return _M
