-- The source ranges, CORS origins and timeouts of a route. read/model/route-data.ts describes them.

local address_ranges = require("kubewire.address_ranges")
local routes = require("kubewire.routes")

local _M = {}

-- Entering a class clears ngx.ctx, so $route_data holds a key of this table. Keys are hashes of the content.
local loaded = setmetatable({}, { __mode = "v" })

-- Whether the table has the data that a route names.
function _M.load(route, version)
  local key = route.data
  if key and not route.loaded then
    route.loaded = loaded[key] or routes.get(key, version)
    loaded[key] = route.loaded
  end
  return not key or route.loaded ~= nil
end

-- Called by the router before it enters the class.
function _M.hand_over(var, route)
  local data = route.loaded
  -- Also without data, since an internal redirect may have left that of another route.
  var.route_data = route.data or ""
  if data and data.origins then
    local origin = var.http_origin
    var.route_cors = origin and ngx.re.find(origin, data.origins, "ijo") and "1" or ""
  end
end

-- rewrite of the class, last: denies the client, or leaves the timeouts for the balancer.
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
