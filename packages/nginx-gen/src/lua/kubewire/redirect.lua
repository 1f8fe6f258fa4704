-- Redirects HTTP to HTTPS. This is decided for each request, because a host's certificate can come and go without a
-- reload. The generated nginx.conf configures it with these variables:
--
-- - $ssl_redirect: "off", "always", or "tls" to redirect only hosts that have a certificate
-- - $pass_access_scheme and $best_http_host: the client's scheme and host, which may come from X-Forwarded-* headers
-- - $redirect_slash: "keep" if the Ingress sets `preserve-trailing-slash`
-- - $redirect_port and $redirect_code: the port and the status code of the redirect, both optional

local certificates = require("kubewire.certificates")

local disabled_modes = { [""] = true, off = true, ["false"] = true }

local _M = {}

-- Sends the redirect if the location requires one, and otherwise returns. `version` changes whenever the controller
-- pushes new data to nginx, and invalidates the cached certificate lookups.
function _M.to_https(version)
  local var = ngx.var
  local mode = var.ssl_redirect
  if not mode or disabled_modes[mode] then
    return
  elseif var.pass_access_scheme ~= "http" then
    return
  end
  if mode == "tls" and not certificates.is_registered(var.host, version) then
    return
  end
  local host = ngx.var.best_http_host or ngx.var.host
  -- Remove the port. An IPv6 address keeps its brackets.
  host = host:match("^(%[[^%]]*%])") or host:match("^([^:]*)")
  local uri = ngx.var.request_uri
  -- COMPAT: as in ingress-nginx, the URI's trailing slash is dropped by default.
  if ngx.var.redirect_slash ~= "keep" and uri:sub(-1) == "/" then
    uri = uri:sub(1, -2)
  end
  local port = ngx.var.redirect_port
  if port and port ~= "" then
    host = host .. ":" .. port
  end
  return ngx.redirect("https://" .. host .. uri, tonumber(ngx.var.redirect_code) or 308)
end

return _M
