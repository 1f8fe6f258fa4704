-- Chooses the TLS certificate by SNI, so that certificates change without a reload. One shared dictionary maps hosts to
-- IDs, and another maps IDs to PEM. An ID is a content hash, so a parsed certificate never goes stale. A host without
-- an entry, or with the ID "default", gets the default certificate on disk.
--
-- The controller pushes the content of both dictionaries. The first has these kinds of keys:
--
-- - `shop.example`: an Ingress host
-- - `C shop.example`: marks a name that must not get the certificate of a wildcard `server-alias`
-- - `Lhttps shop.example`: a Gateway listener, by *socket* and hostname. The socket is `https` on the address that
--   Ingresses and Gateways share, and otherwise the number of the Gateway's own nginx port
-- - `M1 Lhttps shop.example`: the first extra certificate of that listener

local hostnames = require("kubewire.hostnames")
local lrucache = require("resty.lrucache")
local ocsp = require("kubewire.ocsp")
local ssl = require("ngx.ssl")

local pems = ngx.shared.certificate_data
local hosts = ngx.shared.certificate_servers

local parsed = lrucache.new(2000)

local _M = {}

-- Returns the certificate ID of an Ingress host, by its name or else by its wildcard.
local function id_of(host)
  host = host:lower():gsub("%.$", "")
  local id = hosts:get(host)
  if id then
    return id
  end
  local wildcard = host:gsub("^[^.]+", "*", 1)
  id = hosts:get(wildcard)
  -- The certificate of a wildcard `server-alias` does not apply to a name that an Ingress or route serves itself.
  if id and not hosts:get("C " .. host) and not hosts:get("C " .. wildcard) then
    return id
  end
end

-- Returns the ID of the certificate that a Gateway listener has for a host, and the key of that entry. It tries the
-- host itself first, and then ever wider wildcards.
function _M.of_listener(socket, host)
  for _, name in ipairs(hostnames.covering(hostnames.normalize(host or ""))) do
    local key = "L" .. socket .. " " .. name
    local id = hosts:get(key)
    if id then
      return id, key
    end
  end
end

-- Caches the results of `is_registered` by host, until the controller's next push.
local registered, registered_version, registered_count = {}, nil, 0
-- Bounds the cache, because clients choose the host names.
local max_hosts = 10000

-- Reports whether an Ingress host has a certificate entry, even one for the default certificate. `version` changes with
-- every push from the controller, which clears the cache.
function _M.is_registered(host, version)
  if not host then
    return false
  end
  if version ~= registered_version or registered_count >= max_hosts then
    registered, registered_version, registered_count = {}, version, 0
  end
  local has_entry = registered[host]
  if has_entry == nil then
    has_entry = id_of(host) ~= nil
    registered[host] = has_entry
    registered_count = registered_count + 1
  end
  return has_entry
end

-- Drops the parsed certificates that are no longer in the dictionary.
function _M.forget_deleted()
  for _, id in ipairs(parsed:get_keys()) do
    -- ttl() returns nil for a missing key, and unlike get() it does not copy the PEM.
    if not pems:ttl(id) then
      parsed:delete(id)
    end
  end
end

-- Returns the parsed certificate chain and private key with this ID, or nil if they are missing or invalid.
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

-- Adds a listener's further certificates, which have other key types; OpenSSL picks one. Returns how many were added.
local function add_extra_certificates(key)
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

-- Sets the handshake's certificate for the SNI `name`, or keeps the default if there is none. If `staples` is true, the
-- OCSP response is added, which is not possible in the ssl_client_hello phase. `gateway_port` is the port number if the
-- connection arrived on a Gateway's own port, which serves no Ingress.
function _M.choose(name, staples, gateway_port)
  -- On the address that Ingresses and Gateways share, an Ingress's certificate takes precedence.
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
  local has_extra_certificates = listener_key and add_extra_certificates(listener_key) > 0
  -- An OCSP response covers one certificate, and with several, OpenSSL has not picked one yet.
  if staples and not has_extra_certificates then
    ocsp.staple(id, pems:get(id))
  end
end

return _M
