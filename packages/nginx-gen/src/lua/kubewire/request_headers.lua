-- Filters request headers. For Gateway API routes, nginx is configured to accept large headers and names with
-- underscores, which it would normally reject or drop (see gateway-conf/gateway-headers.ts). This module restores
-- the defaults for Ingresses, and removes headers that a client could spoof.

local find = string.find

local _M = {}

-- The default size of one of the large_client_header_buffers, and of all four.
local line_bytes, head_bytes = 8192, 4 * 8192

-- Applies nginx's default header rules to a request for an Ingress. With `drops_underscores`, it removes headers whose
-- names contain an underscore. With `limits_size`, it rejects a request line or headers that are too long. HTTP/2
-- requests skip that check, because nginx limits their compressed size, which is not known here.
function _M.restore_defaults(drops_underscores, limits_size)
  if ngx.is_subrequest then
    return
  end
  local total, longest = 0, 0
  for name, value in pairs(ngx.req.get_headers(0)) do
    if drops_underscores and find(name, "_", 1, true) then
      ngx.req.clear_header(name)
    end
    if type(value) == "string" then
      -- The 4 bytes are ": " and CRLF.
      total, longest = total + #name + #value + 4, math.max(longest, #name + #value + 4)
    else
      for i = 1, #value do
        total, longest = total + #name + #value[i] + 4, math.max(longest, #name + #value[i] + 4)
      end
    end
  end
  -- Below, 2 bytes are the CRLF of the request line, and 1024 is the default client_header_buffer_size, which nginx
  -- fills before it uses the large buffers.
  if not limits_size or ngx.req.http_version() == 2 then
    return
  elseif #ngx.var.request + 2 > line_bytes then
    return ngx.exit(414)
  elseif longest > line_bytes or total > head_bytes + 1024 then
    return ngx.exit(ngx.HTTP_BAD_REQUEST)
  end
end

-- Drops alternative spellings of the headers that nginx or a proxy in front of it sets, because CGI programs and nginx
-- variables treat X_User as X-User. `reserved.names` has the headers that nginx sets for this route. Each key is a name
-- written with dashes only, and its value is the spelling that nginx uses.
function _M.drop_aliases(reserved)
  local headers = ngx.req.get_headers(0)
  for name in pairs(headers) do
    local dashed = find(name, "_", 1, true) and name:gsub("_", "-") or name
    local nginx_spelling = reserved and reserved.names[dashed]
    local must_drop = false
    if nginx_spelling then
      must_drop = name ~= nginx_spelling
    elseif dashed ~= name then
      -- Any other name with an underscore is dropped if there is no list of reserved names, if the request also has the
      -- dashed spelling, or if it imitates an X-Forwarded-* header. `rawget` bypasses the table's name normalization.
      must_drop = not reserved or rawget(headers, dashed) or find(dashed, "^x%-forwarded%-")
    end
    if must_drop then
      ngx.req.clear_header(name)
    end
  end
end

-- Replaces the client's ssl-client-* headers, in any spelling, with nginx's values. `identity` maps each header to the
-- nginx variable with its value, or to "" if the header is only removed (gateway-entries/client-identity.ts).
function _M.set_identity(identity)
  for name in pairs(ngx.req.get_headers(0)) do
    if identity[(name:gsub("_", "-"))] then
      ngx.req.clear_header(name)
    end
  end
  for name, variable in pairs(identity) do
    local value = variable ~= "" and ngx.var[variable]
    if value and value ~= "" then
      ngx.req.set_header(name, value)
    end
  end
end

return _M
