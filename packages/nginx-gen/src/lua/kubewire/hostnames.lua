-- Helpers for matching Gateway API hostnames, in which a wildcard covers one or more labels, and "*" covers every host.

local _M = {}

-- The maximum length of a DNS name. `covering` builds wildcards only from about this many characters at the end of a
-- host. Callers look up every name that it returns, so an overlong Host header would otherwise cause many lookups.
local max_name_length = 253

-- Returns the hostnames that cover a host, most specific first: "a.b.c" gives "a.b.c", "*.b.c", "*.c" and "*".
function _M.covering(host)
  local names = { host }
  local at = host:find(".", math.max(1, #host - max_name_length), true)
  while at do
    names[#names + 1] = "*" .. host:sub(at)
    at = host:find(".", at + 1, true)
  end
  names[#names + 1] = "*"
  return names
end

-- Normalizes an SNI name as nginx does $host: lower case, without a trailing dot.
function _M.normalize(name)
  return (name:lower():gsub("%.$", ""))
end

return _M
