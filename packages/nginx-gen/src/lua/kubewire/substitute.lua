-- Implements the `default-backend` annotation. Its Service, the *substitute*, answers for a backend without endpoints,
-- and serves error pages as long as it has endpoints itself.
--
-- nginx.conf sets three variables that contain backend names: `$proxy_upstream_name` is the request's backend,
-- `$substitute_backend` is the substitute, and `$substitute_for` is the backend that the substitute may replace.

local backends = require("kubewire.backends")

local _M = {}

-- The headers that describe the original request to the substitute, each with its nginx variable.
local variables = {
  ["X-Format"] = "http_accept",
  ["X-Namespace"] = "namespace",
  ["X-Ingress-Name"] = "ingress_name",
  ["X-Service-Name"] = "service_name",
  ["X-Service-Port"] = "service_port",
}

-- Called when the request's backend has no endpoints. Switches the request to the substitute and returns it, or returns
-- nil if there is no substitute with endpoints. `version` is the current version of the backend data in shared memory.
function _M.take_over(version)
  local var = ngx.var
  local name = var.substitute_backend
  -- Check that the variables belong to this backend, because an internal redirect may have left those of another
  -- location.
  local backend = var.substitute_for == var.proxy_upstream_name and backends.get(name, version)
  if not backend then
    return nil
  end
  var.proxy_upstream_name = name
  -- The status that the client would get without a substitute.
  ngx.req.set_header("X-Code", "503")
  for header, variable in pairs(variables) do
    ngx.req.set_header(header, var[variable])
  end
  return backend
end

-- Runs in an error page's location, where the request's backend is the one that serves the page. Falls back to the
-- controller's default backend if that one has no endpoints.
function _M.choose_error_backend()
  if not backends.of_request() then
    ngx.var.proxy_upstream_name = "upstream-default-backend"
  end
end

return _M
