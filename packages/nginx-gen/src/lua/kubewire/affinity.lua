-- Reads and writes the session affinity cookie, whose value is `<endpoint key>|<backend key>`. The balancer uses the
-- first part, and the choice between canary or weighted backends uses the second.
--
-- `backend.affinity`, called `settings` below, has the cookie's name and attributes. `backend.keys` lists the backend
-- keys that are accepted in a cookie; new cookies get the first. `settings.ingressBackends` is set only for the backend
-- of a Gateway API route, so it distinguishes routes from Ingresses. $location_path is the path of the matched rule.

local _M = {}

-- Returns the endpoint key and the backend key in the request's cookie. A value without "|" is only an endpoint key.
-- Returns nil if the backend has no affinity or the request has no cookie.
function _M.read(backend)
  local settings = backend.affinity
  if not settings then
    return nil
  end
  local value = ngx.var["cookie_" .. settings.name]
  if not value then
    return nil
  end
  local endpoint_key, backend_key = value:match("^([^|]*)|(.*)$")
  return endpoint_key or value, backend_key
end

-- Reports whether the request's cookie names this backend.
function _M.names(backend)
  local _, backend_key = _M.read(backend)
  if not backend_key then
    return false
  end
  for i = 1, #backend.keys do
    if backend.keys[i] == backend_key then
      return true
    end
  end
  return false
end

-- Reports whether to set the cookie. Ingresses can share a backend, so only hosts and paths that enable affinity get
-- it.
local function is_enabled(settings)
  -- A Gateway API route sets the cookie on every path, because only its rules with affinity use this backend.
  if settings.ingressBackends then
    return true
  end
  -- Maps each host to its paths that enable affinity.
  local locations = settings.locations
  if not locations then
    return false
  end
  -- Hosts that Lua routes share one server block. For them, $serving_name has the matched host, not $server_name.
  local server_name = ngx.var.serving_name or ngx.var.server_name
  -- "_" is the catch-all server.
  local host = server_name == "_" and "_" or ngx.var.host
  -- Falls back to the wildcard host: "*.example.com" for "shop.example.com".
  local paths = locations[host] or locations[(host:gsub("^[^.]+%.", "*.", 1))]
  if not paths then
    return false
  end
  local location_path = ngx.var.location_path
  for _, path in ipairs(paths) do
    if path == location_path then
      return true
    end
  end
  return false
end

-- Detects browsers that treat `SameSite=None` as `Strict` (iOS 12, and Safari on macOS 10.14: WebKit bug 198181) or
-- reject the cookie (Chrome 51 to 66). The Chrome test is wider: it matches any version that starts with 4, 5 or 6.
local function mishandles_same_site_none(agent)
  if not agent then
    return false
  elseif agent:find("Chrome/[456]") or agent:find("(iP[^;]*; CPU .*OS 12[_%d]*.*)") then
    return true
  end
  local is_safari = agent:find("Safari") and agent:find("Version/")
  return is_safari and agent:find("Mac OS X 10_14")
end

-- Returns the cookie's path: the configured one, or else that of the matched rule. The path of a Gateway API rule may
-- be a regex or percent-decoded, so "/" replaces it unless a browser would send the cookie back to this request's path
-- (RFC 6265, 5.1.4).
local function cookie_path(settings)
  if settings.path and settings.path ~= "" then
    return settings.path
  end
  local path = ngx.var.location_path
  if not settings.ingressBackends then
    return path
  end
  local prefix = path:gsub("/?$", "/", 1)
  local requested = ngx.var.request_uri:match("^[^?]*") .. "/"
  local is_usable = path:find("^/[^;]*$") and requested:sub(1, #prefix) == prefix
  return is_usable and path or "/"
end

-- Sets the cookie for this endpoint, if the location enables affinity.
function _M.write(backend, endpoint_key)
  local settings = backend.affinity
  if not is_enabled(settings) then
    return
  end
  local parts = { settings.name .. "=" .. endpoint_key .. "|" .. backend.keys[1] }
  local function add(text)
    parts[#parts + 1] = text
  end
  if settings.expires then
    add("Expires=" .. ngx.cookie_time(ngx.time() + settings.expires))
  end
  if settings.maxAge then
    add("Max-Age=" .. settings.maxAge)
  end
  if settings.domain and settings.domain ~= "" then
    add("Domain=" .. settings.domain)
  end
  add("Path=" .. cookie_path(settings))
  local secure = settings.secure
  if secure == nil then
    secure = ngx.var.https == "on"
  end
  if secure then
    add("Secure")
  end
  add("HttpOnly")
  local same_site = settings.sameSite
  if same_site and same_site ~= "" then
    local depends_on_browser = same_site:lower() == "none" and settings.conditionalSameSiteNone
    if not (depends_on_browser and mishandles_same_site_none(ngx.var.http_user_agent)) then
      add("SameSite=" .. same_site)
    end
  end
  -- Assigning the header loses none of the backend's own cookies, which nginx adds later. On a retry, it replaces the
  -- cookie of the previous attempt.
  ngx.header["Set-Cookie"] = table.concat(parts, "; ")
end

return _M
