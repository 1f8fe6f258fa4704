-- Breaks request loops, caused by an auth URL, mirror or backend that leads back to the controller. The header
-- X-Ingress-Hops counts how often a request has passed through; subrequests inherit it.

local _M = {}

local max_hops = 10
-- The limit for mirroring is lower, because each mirror multiplies the requests in a loop.
local max_mirrored_hops = 2

local function hop_count()
  -- The 0 lifts the limit on the number of headers read. A repeated header is returned as a table.
  local value = ngx.req.get_headers(0)["x-ingress-hops"]
  return tonumber(type(value) == "table" and value[1] or value) or 0
end

local function reject_loop()
  ngx.log(ngx.WARN, "the request has passed the controller ", max_hops, " times: an auth-url, mirror or backend loops")
  -- Send a body, so that no custom error page forwards the request again.
  ngx.status = 508
  ngx.header["Content-Type"] = "text/plain"
  ngx.print("loop detected\n")
  -- This only ends the request. The status 508 has already been sent.
  return ngx.exit(ngx.HTTP_OK)
end

-- Runs in the rewrite phase. Increments the counter, or answers 508 if it is negative or has reached the limit.
function _M.count()
  local hops = ngx.var.http_x_ingress_hops and hop_count() or 0
  -- This is also false for NaN, which a client can send.
  local is_within_limit = hops >= 0 and hops < max_hops
  if not is_within_limit then
    return reject_loop()
  end
  ngx.req.set_header("X-Ingress-Hops", math.floor(hops) + 1)
end

-- Reports whether a header is the counter, which the header filters of a Gateway API route must not change.
function _M.is_counter(name)
  return #name == #"x-ingress-hops" and name:lower() == "x-ingress-hops"
end

-- Reports, in a mirror subrequest, whether the request may still be mirrored.
function _M.may_mirror()
  return hop_count() <= max_mirrored_hops
end

return _M
