-- Sends request metrics to the controller (metrics/request-metrics.ts in ingress-ts). A batch has one row for each set
-- of labels: the eight labels, then seven values for each request. Values stay as nginx's strings, because formatting
-- numbers is slow.

local batches = require("kubewire.batches")

local batch
-- `by_labels` indexes rows by their labels. `indexed_rows` is the list of rows for which that index was built.
local by_labels, indexed_rows

local _M = {}

-- Returns the current batch's row for these labels, which it adds if needed, and makes sure that the batch is sent.
local function row_of(host, namespace, ingress, service, canary, path, method, status)
  -- Sending a batch replaces `batch.rows` with a new list, which needs a new index.
  if indexed_rows ~= batch.rows then
    by_labels, indexed_rows = {}, batch.rows
  end
  -- Only the path can contain a space, so it goes last to keep the key unambiguous.
  local labels = host .. " " .. namespace .. " " .. ingress .. " " .. service .. " " .. canary
  local key = labels .. " " .. method .. " " .. status .. " " .. path
  local row = by_labels[key]
  if row then
    batch:schedule()
  else
    row = { host, namespace, ingress, service, canary, path, method, status }
    by_labels[key] = row
    batch:add(row)
  end
  return row
end

-- log phase: records this request, if metrics are enabled.
function _M.note()
  if not batch or ngx.is_subrequest then
    return
  end
  local var = ngx.var
  local path, status = var.location_path or "", var.status or ""
  -- nginx.conf sets $location_path in the locations that serve clients, so a request without it is internal and is
  -- skipped. The exception is 413 (body too large), which nginx sends before the location sets the variable.
  local is_internal = path == "" and status ~= "413"
  if is_internal or not batch:has_room() then
    return
  end
  local row = row_of(
    var.host or "-",
    var.namespace or "",
    var.ingress_name or "",
    var.service_name or "",
    var.proxy_alternative_upstream_name or "",
    path,
    var.request_method or "",
    status
  )
  local last = #row
  row[last + 1] = var.request_length or "-"
  row[last + 2] = var.request_time or "-"
  row[last + 3] = var.upstream_connect_time or "-"
  row[last + 4] = var.upstream_header_time or "-"
  row[last + 5] = var.upstream_response_time or "-"
  -- An unused column, kept because the workers of an older release send a value here during an upgrade.
  row[last + 6] = "-"
  row[last + 7] = var.bytes_sent or "-"
end

-- init_worker phase: enables metrics. Despite its name, `max_batch_size` limits the requests recorded in each second.
function _M.start(max_batch_size)
  batch = batches.new("metrics.sock", max_batch_size)
end

return _M
