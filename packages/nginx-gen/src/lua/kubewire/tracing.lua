-- OpenTelemetry tracing: creates one server span for each request, and propagates W3C Trace Context. Finished spans are
-- sent in batches to the ingress controller, which exports them.

local batches = require("kubewire.batches")

local _M = {}

-- Each worker drops the spans above this rate.
local spans_per_second = 10000

local batch

-- The fields are the version, trace ID, parent span ID, flags and any extra fields. An ID of all zeros is invalid.
local traceparent = "^([0-9a-f]{2})-(?!0{32})([0-9a-f]{32})-(?!0{16})([0-9a-f]{16})-([0-9a-f]{2})(-.*)?$"

-- Parses a traceparent header; nil if it is invalid. The W3C specification forbids version ff, and extra fields in
-- version 00. The lowest bit of the flags means "sampled".
local function read_parent(header)
  local fields = header and ngx.re.match(header, traceparent, "jo")
  if not fields then
    return nil
  end
  local version, extra_fields = fields[1], fields[5]
  if version == "ff" or (version == "00" and extra_fields) then
    return nil
  end
  return { trace_id = fields[2], span_id = fields[3], is_sampled = tonumber(fields[4], 16) % 2 == 1 }
end

-- set_by_lua: starts the span, and returns the traceparent for the backend. The arguments are strings from nginx.conf:
-- - `ratio`: the share of traces to sample, from 0 to 1.
-- - `is_parent_based`: "true" to follow the parent's sampling decision instead, if there is a parent.
-- - `trusts_parent`: "true" to accept the client's traceparent header as the parent.
function _M.start(ratio, is_parent_based, trusts_parent)
  local var = ngx.var
  -- An error page or internal redirect continues the existing span.
  if var.opentelemetry_span_id ~= "" then
    return var.http_traceparent
  end
  batch = batch or batches.new("spans.sock", spans_per_second)
  local parent = trusts_parent == "true" and read_parent(var.http_traceparent)
  -- Backends can see $request_id, so hash it rather than use it as an ID.
  local random = var.request_id .. math.random()
  local trace_id = parent and parent.trace_id or ngx.md5("trace" .. random)
  local span_id = ngx.md5("span" .. random):sub(1, 16)
  -- Sample by the last 32 bits of the trace ID.
  local is_sampled = tonumber(trace_id:sub(25), 16) < tonumber(ratio) * 2 ^ 32
  if parent and is_parent_based == "true" then
    is_sampled = parent.is_sampled
  end
  local header = "00-" .. trace_id .. "-" .. span_id .. (is_sampled and "-01" or "-00")
  var.opentelemetry_trace_id, var.opentelemetry_span_id = trace_id, span_id
  var.opentelemetry_parent_id = parent and parent.span_id or ""
  var.opentelemetry_sampled = is_sampled and "1" or "0"
  var.opentelemetry_context_b3 = trace_id .. "-" .. span_id .. (is_sampled and "-1" or "-0")
  ngx.req.set_header("traceparent", header)
  if not parent then
    ngx.req.clear_header("tracestate")
  end
  return header
end

local function truncate(text)
  return (text or ""):sub(1, 1024)
end

-- log phase: ends the span, and queues it if it is sampled.
function _M.finish()
  local var = ngx.var
  if not batch or ngx.is_subrequest then
    return
  elseif var.opentelemetry_sampled ~= "1" or not batch:has_room() then
    return
  end
  batch:add({
    traceId = var.opentelemetry_trace_id,
    spanId = var.opentelemetry_span_id,
    parentId = var.opentelemetry_parent_id,
    traceState = truncate(var.http_tracestate),
    name = truncate(var.opentelemetry_span_name),
    startMs = math.floor(ngx.req.start_time() * 1000 + 0.5),
    endMs = math.floor(ngx.now() * 1000 + 0.5),
    attributes = {
      ["http.method"] = truncate(var.request_method),
      ["http.flavor"] = tostring(ngx.req.http_version()),
      ["http.scheme"] = var.scheme,
      ["http.host"] = truncate(var.http_host or var.host),
      ["http.server_name"] = var.serving_name or var.server_name,
      ["http.target"] = truncate(var.request_uri),
      ["http.user_agent"] = truncate(var.http_user_agent),
      ["http.status_code"] = tonumber(var.status),
      ["net.host.port"] = tonumber(var.server_port),
      ["net.peer.ip"] = var.remote_addr,
      ["net.peer.port"] = tonumber(var.remote_port),
    },
  })
end

return _M
