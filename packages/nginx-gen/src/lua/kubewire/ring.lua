-- A consistent hash ring with the same placement as in ingress-nginx, so that a key reaches the same endpoint under
-- both controllers. Each node (endpoint) has 160 points on the ring. A point is the CRC-32 of the node's `key` followed
-- by the four bytes of its previous point, or of 0 for the first. A lookup key belongs to the node with the first point
-- at or after the lookup key's CRC-32, wrapping around at the end.

local bit = require("bit")
local ffi = require("ffi")

local band, bnot, bxor, rshift = bit.band, bit.bnot, bit.bxor, bit.rshift
local crc32 = ngx.crc32_long
local int32_array = ffi.typeof("int32_t[?]")

local _M = {}
_M.__index = _M

local points_per_node = 160

-- The standard CRC-32 lookup table (RFC 1952, section 8). ngx.crc32_long cannot continue a checksum, as points_of must.
local crc_table = int32_array(256)
for byte = 0, 255 do
  local crc = byte
  for _ = 1, 8 do
    crc = bxor(rshift(crc, 1), band(crc, 1) * 0xEDB88320)
  end
  crc_table[byte] = crc
end

-- Advances a CRC-32 state by one input byte, which the caller has already XORed into the state's lowest byte.
local function shift_out(crc)
  return bxor(crc_table[band(crc, 255)], rshift(crc, 8))
end

-- Computes the points of all nodes, grouped by node.
local function points_of(nodes)
  local points = int32_array(#nodes * points_per_node)
  for index, node in ipairs(nodes) do
    -- A finished CRC-32 is the complement of its state, so `bnot` converts between the two.
    local state, point = bnot(crc32(node.key)), 0
    for at = (index - 1) * points_per_node, index * points_per_node - 1 do
      -- Append the four bytes of the previous point, lowest first, and finish the checksum.
      point = bnot(shift_out(shift_out(shift_out(shift_out(bxor(state, point))))))
      points[at] = point
    end
  end
  return points
end

-- Builds a ring from a non-empty list of tables that each have a `key`. Sorting the points would stall the worker, so
-- they are put into buckets by their top `bits` bits, which gives one to two points per bucket on average.
function _M.new(nodes)
  local count = #nodes * points_per_node
  local bits = math.floor(math.log(count) / math.log(2))
  local points, heads, links = points_of(nodes), int32_array(2 ^ bits), int32_array(count)
  -- Each bucket is a linked list: `heads` has its first point, and `links` has each point's next one. Both store the
  -- point's index plus one, so that 0 ends the list.
  for at = 0, count - 1 do
    local bucket = rshift(points[at], 32 - bits)
    links[at], heads[bucket] = heads[bucket], at + 1
  end
  return setmetatable({ nodes = nodes, points = points, heads = heads, links = links, bits = bits }, _M)
end

-- Returns the node that a key belongs to.
function _M:find(key)
  local points, links, last = self.points, self.links, 2 ^ self.bits - 1
  local hash = crc32(key)
  local bucket = rshift(hash, 32 - self.bits)
  -- Take the smallest point at or after `hash` in its bucket, or else in the next bucket that has any point.
  while true do
    local best, best_point = nil, 2 ^ 32
    local link = self.heads[bucket]
    while link ~= 0 do
      -- The modulo converts the stored signed integer to unsigned, like `hash`.
      local point = points[link - 1] % 2 ^ 32
      if point >= hash and point < best_point then
        best, best_point = link - 1, point
      end
      link = links[link - 1]
    end
    if best then
      return self.nodes[math.floor(best / points_per_node) + 1]
    elseif bucket == last then
      bucket, hash = 0, 0
    else
      bucket = bucket + 1
    end
  end
end

return _M
