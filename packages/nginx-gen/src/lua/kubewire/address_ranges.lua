-- Matches client addresses against allow and deny lists, like ngx_http_access_module, but without a reload.
-- route_data.lua uses it. A parsed address is a string of 4 or 16 bytes.

local ffi = require("ffi")

ffi.cdef("int inet_pton(int family, const char *text, void *bytes);")

-- The values on Linux.
local AF_INET, AF_INET6 = 2, 10
local buffer = ffi.new("unsigned char[16]")
-- The first 12 bytes of an IPv4-mapped IPv6 address, such as ::ffff:192.0.2.1.
local mapped_ipv4 = ("\0"):rep(10) .. "\255\255"

local _M = {}

-- Returns the bytes of an IPv4 or IPv6 address, or nil if the text is not an address.
local function parse(text)
  if ffi.C.inet_pton(AF_INET, text, buffer) == 1 then
    return ffi.string(buffer, 4)
  end
  return ffi.C.inet_pton(AF_INET6, text, buffer) == 1 and ffi.string(buffer, 16) or nil
end

_M.parse = parse

-- Returns the first and last address of a CIDR. Without a prefix length, the range is that one address.
local function range_of(cidr)
  local text, bits = cidr:match("^([^/]*)/?(%d*)$")
  local address = assert(parse(text), "failed to parse a source range")
  local first, last = {}, {}
  for i = 1, #address do
    -- The number of bits in this byte that lie outside the prefix.
    local host_bits = math.min(math.max(8 * i - (tonumber(bits) or 128), 0), 8)
    local size = 2 ^ host_bits
    first[i] = address:byte(i) - address:byte(i) % size
    last[i] = first[i] + size - 1
  end
  return { first = string.char(unpack(first)), last = string.char(unpack(last)) }
end

-- Returns sorted, disjoint ranges for binary search, keyed by address length (4 or 16).
local function index(cidrs)
  local ranges, by_length = {}, { [4] = {}, [16] = {} }
  for i, cidr in ipairs(cidrs) do
    ranges[i] = range_of(cidr)
  end
  table.sort(ranges, function(a, b)
    if a.first ~= b.first then
      return a.first < b.first
    end
    return a.last > b.last
  end)
  -- Two CIDRs are either disjoint or nested, and the wider one is sorted first. Keep only the outermost ones.
  for _, range in ipairs(ranges) do
    local list = by_length[#range.first]
    if #list == 0 or range.first > list[#list].last then
      list[#list + 1] = range
    end
  end
  return by_length
end

-- Reports whether a range contains the address. Only the last range that starts at or before the address can.
local function covers(by_length, address)
  local list = by_length[#address]
  local low, high = 1, #list
  while low < high do
    local middle = math.ceil((low + high) / 2)
    if list[middle].first <= address then
      low = middle
    else
      high = middle - 1
    end
  end
  return high > 0 and list[low].first <= address and address <= list[low].last
end

-- Compiles the CIDR lists `ranges.denied` and `ranges.allowed` for `admits`. An empty allow list restricts nothing, and
-- is compiled to false.
function _M.compile(ranges)
  return { denied = index(ranges.denied), allowed = #ranges.allowed > 0 and index(ranges.allowed) }
end

-- Reports whether the compiled lists admit a client address, given as text.
function _M.admits(rules, text)
  local address = parse(text)
  if not address then
    return false
  end
  -- Like nginx, treat an IPv4-mapped address as IPv4, unless the only rules are IPv6 denials.
  local is_mapped = #address == 16 and address:sub(1, 12) == mapped_ipv4
  if is_mapped and (rules.allowed or #rules.denied[4] > 0) then
    address = address:sub(13)
  end
  return not covers(rules.denied, address) and (not rules.allowed or covers(rules.allowed, address))
end

return _M
