// Sends requests through the router's Lua and the source ranges of its routes, with stand-ins for what nginx does around them.

import { runLua } from './run-lua.ts'

/** A value as a Lua expression. */
export const luaValue = (value: unknown): string => `require("cjson").decode([==[${JSON.stringify(value)}]==])`

/** `run(request, handler)` gives the status with which a handler ends a request, or `passed`. */
export const luaRequests = `
  for _, name in ipairs({ "configuration_data", "certificate_data", "certificate_servers", "connection_counts" }) do
    ngx.shared[name] = ngx.shared.route_table
  end
  ngx.log = function() end
  ngx.exit = function(status) error({ status = status }) end
  ngx.redirect = function(_, status) error({ status = status }) end
  ngx.exec = function() end
  ngx.req.http_version = function() return 1.1 end
  ngx.req.set_header = function() end
  ngx.req.clear_header = function() end
  local function run(request, handler)
    local var = { scheme = "http", uri = "/", remote_addr = "192.0.2.1", request_method = "GET" }
    for name, value in pairs(request) do var[name] = value end
    var.request_uri = var.request_uri or var.uri
    rawset(ngx, "var", var)
    rawset(ngx, "ctx", {})
    ngx.req.get_method = function() return var.request_method end
    ngx.req.get_headers = function() return request.headers or {} end
    local ok, thrown = pcall(handler, var)
    return ok and "passed" or tostring(type(thrown) == "table" and thrown.status or thrown)
  end`

/** The status of each request, or the `namespace/name` that gets it. One with a `server_port` is for a Gateway's own address. */
export async function routeInLua(table: object, requests: readonly object[]): Promise<readonly string[]> {
  const output = await runLua(`${luaRequests}
    for key, text in pairs(${luaValue(table)}) do ngx.shared.route_table:set("host:" .. key, text, 0, 1) end
    ngx.shared.route_table:set("version", 1)
    require("kubewire.routes").use("")
    local route, route_data = require("kubewire.route"), require("kubewire.route_data")
    for _, request in ipairs(${luaValue(requests)}) do
      local outcome = run(request, function(var)
        if var.server_port then route.route_gateway() else route.route_shared() end
        route_data.apply({})
      end)
      local owner = ngx.var.namespace == "" and "default backend" or tostring(ngx.var.namespace) .. "/" .. tostring(ngx.var.ingress_name)
      io.write(outcome == "passed" and owner or outcome, "\\n")
    end`)
  return output.trimEnd().split('\n')
}
