-- Certificates by SNI: host → id in one dictionary, id → PEM in another. Ids are content hashes, so what a worker
-- parsed once stays right. Without an entry the certificate on disk is served.

local hostnames = require("kubewire.hostnames")
local lrucache = require("resty.lrucache")
local ocsp = require("kubewire.ocsp")
local ssl = require("ngx.ssl")

local pems = ngx.shared.certificate_data
local hosts = ngx.shared.certificate_servers

local parsed = lrucache.new(2000)

local _M = {}

local function id_of(host)
  host = host:lower():gsub("%.$", "")
  local id = hosts:get(host)
  if id then
    return id
  end
  local mask = host:gsub("^[^.]+", "*", 1)
  id = hosts:get(mask)
  -- The mask of an alias does not cover a name that another object claims.
  if id and not hosts:get("C " .. host) and not hosts:get("C " .. mask) then
    return id
  end
end

-- The id of the certificate that a Gateway's listener has for a host, and the key of that entry.
function _M.of_listener(socket, host)
  for _, name in ipairs(hostnames.covering(hostnames.normalize(host or ""))) do
    local key = "L" .. socket .. " " .. name
    local id = hosts:get(key)
    if id then
      return id, key
    end
  end
end

-- What is known of hosts that were asked for, while the pushed data is of this version.
local registered, registered_version, registered_count = {}, nil, 0
-- Clients choose the names.
local most_hosts = 10000

-- Whether a certificate is registered for the host, the default one included; `version` is that of the pushed data.
function _M.is_registered(host, version)
  if not host then
    return false
  end
  if version ~= registered_version or registered_count >= most_hosts then
    registered, registered_version, registered_count = {}, version, 0
  end
  local known = registered[host]
  if known == nil then
    known = id_of(host) ~= nil
    registered[host] = known
    registered_count = registered_count + 1
  end
  return known
end

-- Drops the parsed certificates that are no longer in the dictionary.
function _M.forget_deleted()
  for _, id in ipairs(parsed:get_keys()) do
    if not pems:ttl(id) then
      parsed:delete(id)
    end
  end
end

local function load(id)
  local pair = parsed:get(id)
  if pair then
    return pair
  end
  local pem = pems:get(id)
  if not pem then
    return nil
  end
  local chain, chain_err = ssl.parse_pem_cert(pem)
  local key, key_err = ssl.parse_pem_priv_key(pem)
  if not chain or not key then
    ngx.log(ngx.ERR, "certificate ", id, " cannot be used: ", chain_err or key_err)
    return nil
  end
  pair = { chain = chain, key = key }
  parsed:set(id, pair)
  return pair
end

local function set_pair(id, pair)
  local ok, err = ssl.set_cert(pair.chain)
  if ok then
    ok, err = ssl.set_priv_key(pair.key)
  end
  if not ok then
    ngx.log(ngx.ERR, "certificate ", id, " cannot be set: ", err)
  end
  return ok
end

-- Adds a listener's certificates with other types of keys, of which OpenSSL picks one. Returns their number.
local function set_more(key)
  local count = 0
  while true do
    local id = hosts:get("M" .. (count + 1) .. " " .. key)
    local pair = id and load(id)
    if not (pair and set_pair(id, pair)) then
      return count
    end
    count = count + 1
  end
end

-- Sets the certificate of this handshake for the name that the client asks for; leaves the one on disk where none is
-- registered. With `staples` the answer of its OCSP responder goes along, which the hello is too early for.
-- `gateway_port` is given on a port that serves no Ingress.
function _M.choose(name, staples, gateway_port)
  local id = not gateway_port and name and id_of(name)
  local listener_key
  if not id then
    id, listener_key = _M.of_listener(gateway_port or "https", name)
  end
  if not id or id == "default" then
    return
  end
  local pair = load(id)
  if not pair then
    return
  end
  ssl.clear_certs()
  if not set_pair(id, pair) then
    return ngx.exit(ngx.ERROR)
  end
  local has_more = listener_key and set_more(listener_key) > 0
  -- The answer is for one certificate, and OpenSSL has not picked one yet.
  if staples and not has_more then
    ocsp.staple(id, pems:get(id))
  end
end

return _M
