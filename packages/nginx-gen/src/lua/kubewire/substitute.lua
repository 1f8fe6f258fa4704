-- The Service of the default-backend annotation. It answers for a backend without endpoints, and serves error pages
-- while it has endpoints itself. read/annotations/default-backend.ts sets the variables.

local backends = require("kubewire.backends")

local _M = {}

-- These tell the substitute what it stands for.
local variables = {
  ["X-Format"] = "http_accept",
  ["X-Namespace"] = "namespace",
  ["X-Ingress-Name"] = "ingress_name",
  ["X-Service-Name"] = "service_name",
  ["X-Service-Port"] = "service_port",
}

-- Gives the request to the substitute and returns it; nil without one that has endpoints.
function _M.take_over(version)
  local var = ngx.var
  local name = var.substitute_backend
  -- An internal redirect may have left the variables of another location.
  local backend = var.substitute_for == var.proxy_upstream_name and backends.get(name, version)
  if not backend then
    return nil
  end
  var.proxy_upstream_name = name
  ngx.req.set_header("X-Code", "503")
  for header, variable in pairs(variables) do
    ngx.req.set_header(header, var[variable])
  end
  return backend
end

-- In the location of an error page.
function _M.choose_error_backend()
  if not backends.of_request() then
    ngx.var.proxy_upstream_name = "upstream-default-backend"
  end
end

return _M
