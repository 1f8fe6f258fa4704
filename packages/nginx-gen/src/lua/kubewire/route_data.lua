-- Applies a route's source ranges, CORS origins and timeouts. They are stored in the routing table, so changing them
-- needs no reload. read/model/route-data.ts describes the format.
--
-- The router (route.lua) looks a request up in that table, calls `load` and `hand_over`, and jumps to a named location
-- that proxies the request. That location calls `apply`.

local address_ranges = require("kubewire.address_ranges")
local routes = require("kubewire.routes")

local _M = {}

-- The decoded data by its key, which is a hash of the content. Jumping to a named location clears ngx.ctx, so
-- $route_data carries the key instead. The values are weak: an entry may be collected once nothing else refers to it.
local loaded = setmetatable({}, { __mode = "v" })

-- Loads the data whose key is `route.data` into `route.loaded`. Returns false if this `version` of the routing table
-- lacks it. A route without a key needs no data, and gives true.
function _M.load(route, version)
  local key = route.data
  if key and not route.loaded then
    route.loaded = loaded[key] or routes.get(key, version)
    loaded[key] = route.loaded
  end
  return not key or route.loaded ~= nil
end

-- Stores the data's key in $route_data. If the route has CORS origins, sets $route_cors to "1" when the Origin header
-- matches them, and to "" otherwise. `var` is ngx.var.
function _M.hand_over(var, route)
  local data = route.loaded
  -- Set it even without data, because an internal redirect may have left another route's key.
  var.route_data = route.data or ""
  if data and data.origins then
    local origin = var.http_origin
    var.route_cors = origin and ngx.re.find(origin, data.origins, "ijo") and "1" or ""
  end
end

-- Enforces the source ranges, and stores the timeouts in `ctx` (ngx.ctx) for the balancer. It runs at the end of the
-- named location's rewrite phase.
function _M.apply(ctx)
  local var = ngx.var
  local key = var.route_data
  if not key or key == "" then
    return
  end
  local data = loaded[key]
  -- Without the data, the source ranges cannot be checked, so the request must not pass.
  if not data then
    return ngx.exit(ngx.HTTP_SERVICE_UNAVAILABLE)
  end
  ctx.kubewire_timeouts = data.timeoutSeconds
  if data.ranges then
    data.rules = data.rules or address_ranges.compile(data.ranges)
    -- $gateway_peer is set on a Gateway's own address if any peer can choose $remote_addr with a header.
    local peer = var.gateway_peer or ""
    local denies_peer = peer ~= "" and not address_ranges.admits(data.rules, peer)
    -- With SSL passthrough, $remote_addr can be that of a loopback proxy, and $kubewire_remote_addr is the client's.
    if denies_peer or not address_ranges.admits(data.rules, var.kubewire_remote_addr or var.remote_addr) then
      ngx.log(ngx.ERR, "access forbidden by rule")
      return ngx.exit(ngx.HTTP_FORBIDDEN)
    end
  end
end

return _M
