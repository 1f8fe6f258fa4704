-- Finds and shuts down this worker's sockets through libc, for session_watch.lua. nginx has no API to end a request
-- from outside. But when its socket is shut down, nginx ends it as if the client had left: it logs the request and
-- frees its resources.

local address_ranges = require("kubewire.address_ranges")
local ffi = require("ffi")

ffi.cdef([[
  int connect(int fd, const void *address, unsigned length);
  int getpeername(int fd, void *address, unsigned *length);
  int getsockname(int fd, void *address, unsigned *length);
  int getsockopt(int fd, int level, int name, void *value, unsigned *length);
  int shutdown(int fd, int how);
]])

-- The values on Linux amd64 and arm64.
local AF_UNSPEC, AF_INET, AF_INET6 = 0, 2, 10
local SOL_SOCKET, SO_TYPE, SO_ACCEPTCONN = 1, 3, 30
local SOCK_STREAM, SHUT_RDWR = 1, 2

-- Output arguments that all libc calls reuse. `buffer` is a `sockaddr_storage`, which begins with the address family.
local buffer, length, value = ffi.new("unsigned char[128]"), ffi.new("unsigned[1]"), ffi.new("int[1]")
local family = ffi.cast("unsigned short *", buffer)

local descriptor_count = 1024
local listening_ports = {}

local _M = {}

-- Returns the address bytes and the port of one end of an IP socket. `call` is getsockname or getpeername.
local function read_address(call, fd)
  length[0] = ffi.sizeof(buffer)
  if call(fd, buffer, length) ~= 0 then
    return nil
  end
  -- The port is at offset 2, in network byte order. The address is at offset 4 in `sockaddr_in`, 8 in `sockaddr_in6`.
  local port = buffer[2] * 256 + buffer[3]
  if family[0] == AF_INET then
    return ffi.string(buffer + 4, 4), port
  elseif family[0] == AF_INET6 then
    return ffi.string(buffer + 8, 16), port
  end
end

local function read_option(fd, name)
  length[0] = ffi.sizeof(value)
  return ffi.C.getsockopt(fd, SOL_SOCKET, name, value, length) == 0 and value[0]
end

-- Returns the highest possible file descriptor, from the size of the process's descriptor table. That table never
-- shrinks, so the last known size is used if /proc/self/status cannot be opened.
local function last_descriptor()
  local file = io.open("/proc/self/status")
  if file then
    descriptor_count = tonumber(file:read("*a"):match("FDSize:%s*(%d+)")) or descriptor_count
    file:close()
  end
  return descriptor_count - 1
end

-- init_worker phase: records the listening ports. An exiting worker has closed its listeners, but must still
-- distinguish clients from backends.
function _M.note_listeners()
  for fd = 0, last_descriptor() do
    if read_option(fd, SO_ACCEPTCONN) == 1 then
      local _, port = read_address(ffi.C.getsockname, fd)
      listening_ports[port or 0] = true
    end
  end
end

-- Converts a socket's name, as recorded for an open request or connection, to the binary key that `describe` returns
-- for the same socket. Returns nil for a malformed name. The name has two forms:
--
-- - TCP: "PEER-ADDRESS PEER-PORT LOCAL-ADDRESS LOCAL-PORT" of the client's connection
-- - UDP: "PEER-ADDRESS PEER-PORT fdN LOCAL-PORT" of the socket to the backend, because UDP clients share one socket
function _M.key_of(name)
  local peer, peer_port, local_address, local_port = name:match("^(%S+) (%d+) (%S+) (%d+)$")
  local peer_bytes = peer and address_ranges.parse(peer)
  if not peer_bytes then
    return nil
  end
  -- For UDP, `local_address` is "fdN". It does not parse as an address, so the key ends with it and has no local port.
  local local_bytes = address_ranges.parse(local_address)
  return peer_bytes .. peer_port .. " " .. (local_bytes and local_bytes .. local_port or local_address)
end

-- Returns the key of a connected IP socket, and whether it is a TCP client's connection. Returns nothing for other
-- descriptors.
function _M.describe(fd)
  local peer, peer_port = read_address(ffi.C.getpeername, fd)
  if peer and read_option(fd, SO_TYPE) ~= SOCK_STREAM then
    return peer .. peer_port .. " fd" .. fd, false
  elseif peer then
    local local_address, local_port = read_address(ffi.C.getsockname, fd)
    return peer .. peer_port .. " " .. local_address .. local_port, listening_ports[local_port] == true
  end
end

-- Iterates over the connected IP sockets, yielding the descriptor and the results of `describe`.
function _M.connected()
  local fd, last = -1, last_descriptor()
  return function()
    while fd < last do
      fd = fd + 1
      local key, is_client = _M.describe(fd)
      if key then
        return fd, key, is_client
      end
    end
  end
end

-- Shuts a socket down without closing it: nginx still owns the descriptor.
function _M.shut_down(fd)
  ffi.C.shutdown(fd, SHUT_RDWR)
  -- A UDP socket would keep receiving, so disconnect it to release its port.
  if read_option(fd, SO_TYPE) ~= SOCK_STREAM then
    family[0] = AF_UNSPEC
    ffi.C.connect(fd, buffer, ffi.sizeof(buffer))
  end
end

return _M
