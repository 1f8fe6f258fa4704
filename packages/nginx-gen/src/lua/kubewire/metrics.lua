-- Request metrics: one row for each request, for metrics/request-metrics.ts of ingress-ts.

local batches = require("kubewire.batches")

local batch

local _M = {}

local function number(text)
  return tonumber(text) or -1
end

-- Sum of nginx's comma and colon separated times or sizes of all tries, the last one for times.
local function last_number(text)
  return text and tonumber(text) or text and tonumber(text:match("([%d.]+)[^%d.]*$")) or -1
end

-- Whether a request is one of a location of the model: no question to an authentication service, no copy, nothing of
-- servers that are not for clients. A body that is too large is refused before the location says its path.
local function is_counted(var)
  if ngx.is_subrequest then
    return false
  end
  local path = var.location_path
  return path ~= nil and path ~= "" or var.status == "413"
end

-- log: adds the row of this request, if metrics are on.
function _M.note()
  local var = ngx.var
  if not (batch and is_counted(var) and batch:has_room()) then
    return
  end
  batch:add({
    var.host or "-",
    var.namespace or "",
    var.ingress_name or "",
    var.service_name or "",
    var.proxy_alternative_upstream_name or "",
    var.location_path or "",
    var.request_method or "",
    var.status or "",
    number(var.request_length),
    number(var.request_time),
    last_number(var.upstream_connect_time),
    last_number(var.upstream_header_time),
    last_number(var.upstream_response_time),
    last_number(var.upstream_response_length),
    number(var.bytes_sent),
  })
end

-- init_worker: counts at most this many requests a second.
function _M.start(max_batch_size)
  batch = batches.new("metrics.sock", max_batch_size)
end

return _M
