-- Applies a route's source ranges, CORS origins and timeouts. They are stored in the routing table, so changing them
-- needs no reload. read/model/route-data.ts describes the format.

local address_ranges = require("kubewire.address_ranges")
local routes = require("kubewire.routes")

local _M = {}

-- The data by content hash. Jumping to a named location clears ngx.ctx, so $route_data carries the hash.
local loaded = setmetatable({}, { __mode = "v" })

-- Loads the data that a route refers to. Returns false if the routing table lacks it.
function _M.load(route, version)
  local key = route.data
  if key and not route.loaded then
    route.loaded = loaded[key] or routes.get(key, version)
    loaded[key] = route.loaded
  end
  return not key or route.loaded ~= nil
end

-- Stores the data's key in $route_data and matches the CORS origin. The router calls this before it jumps to the named
-- location.
function _M.hand_over(var, route)
  local data = route.loaded
  -- Set it even without data, because an internal redirect may have left another route's key.
  var.route_data = route.data or ""
  if data and data.origins then
    local origin = var.http_origin
    var.route_cors = origin and ngx.re.find(origin, data.origins, "ijo") and "1" or ""
  end
end

-- End of the named location's rewrite phase: enforces the source ranges, and passes the timeouts to the balancer.
function _M.apply(ctx)
  local var = ngx.var
  local key = var.route_data
  if not key or key == "" then
    return
  end
  local data = loaded[key]
  if not data then
    return ngx.exit(ngx.HTTP_SERVICE_UNAVAILABLE)
  end
  ctx.kubewire_timeouts = data.timeoutSeconds
  if data.ranges then
    data.rules = data.rules or address_ranges.compile(data.ranges)
    if not address_ranges.admits(data.rules, var.kubewire_remote_addr or var.remote_addr) then
      ngx.log(ngx.ERR, "access forbidden by rule")
      return ngx.exit(ngx.HTTP_FORBIDDEN)
    end
  end
end

return _M
