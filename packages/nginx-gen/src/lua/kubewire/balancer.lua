-- nginx's balancer phase, which runs once for each attempt to proxy a request. It gets an endpoint from the backend's
-- picker (its load-balancing algorithm), and applies retry limits and timeouts.
--
-- The state of a request is in these fields of ngx.ctx, each with the prefix `kubewire_`:
--
-- - `backend`: the backend, which the rewrite phase has usually chosen
-- - `last_peer`, `failed`, `tries`: the previous attempt's endpoint, the failed endpoints, and the number of attempts
-- - `timeouts`: the connect, send and read timeouts in seconds, if they differ from those in nginx.conf
-- - `action`: the filters and timeouts of the Gateway API rule, if there is one
-- - `retries`: the retries that are left. If nil, nginx enforces proxy_next_upstream_tries itself.
-- - `hung`: for an auth subrequest, the set of the keys of the endpoints that have timed out. None is tried again.
-- - `at_tries_limit`: set once nginx has allowed all the attempts of proxy_next_upstream_tries
-- - `deadline`, `timed_out`, `awaits_upgrade`: set here for gateway_action.lua, which ends a late response

local affinity = require("kubewire.affinity")
local backends = require("kubewire.backends")
local ngx_balancer = require("ngx.balancer")

local _M = {}

local no_action = {}

-- The hard limit on attempts, whatever the configuration allows. When connections fail immediately, the worker serves
-- nothing else until the last attempt.
local max_tries = 32

-- NGX_BUSY: nginx logs "no live upstreams" and answers 502.
local no_live_upstreams = -3

-- Adds the previous attempt's endpoint to the request's set of failed endpoint keys, if that attempt failed. Returns
-- the set, or nil if no attempt has failed.
local function failed_peers(ctx)
  local last_peer = ctx.kubewire_last_peer
  if not last_peer then
    return nil
  end
  local failed = ctx.kubewire_failed
  if ngx_balancer.get_last_failure() then
    failed = failed or {}
    failed[last_peer.key] = true
    ctx.kubewire_failed = failed
  end
  return failed
end

-- Reports whether the previous attempt connected. $upstream_connect_time has a time for each attempt that connected,
-- and a dash for each that did not. In this phase it ends with " : " for the current attempt, as in "-, 0.002 : ".
local function had_connected()
  return (ngx.var.upstream_connect_time or ""):find("%d : $") ~= nil
end

-- Returns the endpoint that the affinity cookie names, or else the picker's choice. `failed` is nil until an attempt
-- has failed.
local function pick(backend, failed)
  if not backend.affinity then
    return backend.picker:pick(failed)
  end
  local endpoint_key = affinity.read(backend)
  local peer = endpoint_key and backend.picker:find(endpoint_key)
  local must_change = failed and backend.affinity.changeOnFailure
  if peer and not must_change then
    return peer
  end
  local new_peer, new_key = backend.picker:pick_new(failed)
  if new_peer then
    affinity.write(backend, new_key)
  end
  return new_peer
end

-- Returns `peer`, or another endpoint if `peer` has already timed out for this auth subrequest. Returns nil if the
-- picker has no other.
local function unless_hung(peer, backend, hung, last_peer)
  local _, status = ngx_balancer.get_last_failure()
  if status == ngx.HTTP_GATEWAY_TIMEOUT then
    hung[last_peer.key] = true
  end
  if hung[peer.key] then
    peer = pick(backend, hung)
  end
  return peer and not hung[peer.key] and peer or nil
end

-- Reports whether the request asks to leave HTTP, as for a WebSocket. Some clients offer h2c (RFC 7540, 3.2) or TLS
-- (RFC 2817) with every ordinary request.
local function asks_for_upgrade()
  local protocol = (ngx.var.http_upgrade or ""):lower()
  return protocol ~= "" and not protocol:find("^h2") and not protocol:find("^tls/")
end

-- Applies the timeouts of a Gateway API rule to an attempt: `backendTimeout` limits each attempt, and `requestTimeout`
-- the whole request. Returns false if the request has no time left.
local function apply_rule_timeouts(ctx, has_another_try)
  local action, now = ctx.kubewire_action or no_action, ngx.now()
  local seconds = action.backendTimeout
  if action.requestTimeout then
    seconds = math.min(seconds or math.huge, ngx.req.start_time() + action.requestTimeout - now)
  end
  if not seconds then
    return true
  end
  -- nginx's timers and its clock may differ by a tick, so treat a few milliseconds as none.
  if seconds < 0.005 then
    return false
  end
  ctx.kubewire_deadline = now + seconds
  -- Connecting may take at most 5 seconds. If another attempt must fit into `requestTimeout`, it may also take only a
  -- third of this attempt's time, so that an unresponsive endpoint leaves time for the next one.
  local connect_seconds = seconds
  if has_another_try and action.requestTimeout then
    connect_seconds = math.max(seconds / 3, 0.005)
  end
  -- nginx keeps these timeouts for an upgraded connection, and they cannot be changed after this phase. Nil leaves the
  -- location's own in place.
  ctx.kubewire_awaits_upgrade = seconds < (action.idleTimeout or 0) and asks_for_upgrade()
  local idle_seconds = not ctx.kubewire_awaits_upgrade and seconds or nil
  ngx_balancer.set_timeouts(math.min(connect_seconds, 5), idle_seconds, idle_seconds)
  return true
end

-- Records how the previous attempt ended, picks an endpoint, and passes its address and timeouts to nginx.
local function use_next_endpoint(backend, ctx)
  local last_peer = ctx.kubewire_last_peer
  if last_peer and not had_connected() then
    if backend.picker.note_failure then
      backend.picker:note_failure(last_peer)
    end
  elseif last_peer and (ctx.kubewire_action or no_action).endsOnTimeout then
    -- `endsOnTimeout` is set for a rule that has a timeout but no `retry`. An attempt that connected and then timed out
    -- is then final, and `kubewire_timed_out` ends the request below.
    local _, status = ngx_balancer.get_last_failure()
    ctx.kubewire_timed_out = status == ngx.HTTP_GATEWAY_TIMEOUT
  end
  local peer = pick(backend, failed_peers(ctx))
  if peer and last_peer and ctx.kubewire_hung then
    peer = unless_hung(peer, backend, ctx.kubewire_hung, last_peer)
    if not peer then
      -- Only a rule with a timeout, which sets `kubewire_action`, answers 504.
      ctx.kubewire_timed_out = ctx.kubewire_action ~= nil
      return ngx.exit(ngx.ERROR)
    end
  end
  if not peer then
    return ngx.exit(ngx.HTTP_BAD_GATEWAY)
  end
  ctx.kubewire_last_peer = peer
  local retries, timeouts = ctx.kubewire_retries, ctx.kubewire_timeouts
  if timeouts then
    ngx_balancer.set_timeouts(timeouts[1], timeouts[2], timeouts[3])
  end
  -- A Gateway API rule with a timeout always sets `retries`, so the rule's timeouts are applied in this branch.
  if retries then
    ctx.kubewire_retries = retries - 1
    local has_another_try = retries > 0 and #backend.peers > 1
    if ctx.kubewire_timed_out or not apply_rule_timeouts(ctx, has_another_try) then
      ctx.kubewire_timed_out = true
      return ngx.exit(ngx.ERROR)
    end
  end
  ctx.kubewire_tries = (ctx.kubewire_tries or 0) + 1
  -- nginx does not count an attempt that failed on a reused connection.
  if ctx.kubewire_tries > max_tries then
    return ngx.exit(no_live_upstreams)
  end
  local rule_allows_retry = not retries or retries > 0
  -- After such attempts, a call beyond the limit makes nginx's counter wrap around (ingress-nginx issue 9332).
  if ctx.kubewire_tries < max_tries and rule_allows_retry and not ctx.kubewire_at_tries_limit then
    local _, limit_warning = ngx_balancer.set_more_tries(1)
    if limit_warning then
      ctx.kubewire_at_tries_limit = true
    end
  end
  -- `dialled` is the endpoint's address, in brackets if it is IPv6.
  local ok, err = ngx_balancer.set_current_peer(peer.dialled, peer.port)
  if not ok then
    ngx.log(ngx.ERR, "endpoint ", peer.key, " of ", backend.name, " cannot be used: ", err)
  end
end

-- Balances a client's request, or a Gateway API mirror or auth subrequest.
function _M.balance()
  local ctx = ngx.ctx
  local backend = ctx.kubewire_backend
  if not backend then
    -- The location has no Lua rewrite phase: it serves an error page or a default backend.
    backend = backends.of_request()
    if not backend then
      return ngx.exit(ngx.HTTP_SERVICE_UNAVAILABLE)
    end
    ctx.kubewire_backend = backend
  end
  return use_next_endpoint(backend, ctx)
end

-- Balances the auth subrequest (the "question") of an Ingress with `auth-keepalive`. $auth_upstream names its backend.
function _M.balance_question()
  local ctx = ngx.ctx
  local backend = ctx.kubewire_backend or backends.get(ngx.var.auth_upstream)
  if not backend then
    return ngx.exit(ngx.HTTP_BAD_GATEWAY)
  end
  ctx.kubewire_backend = backend
  -- The location of an auth subrequest has no proxy_next_upstream_tries, so limit the retries here.
  ctx.kubewire_retries = ctx.kubewire_retries or 2
  ctx.kubewire_hung = ctx.kubewire_hung or {}
  return use_next_endpoint(backend, ctx)
end

return _M
