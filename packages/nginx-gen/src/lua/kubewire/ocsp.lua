-- OCSP stapling, for certificates.lua. The OCSP response is fetched in the background when a certificate is first
-- served, and cached for three days. A handshake never waits for it.

local ocsp = require("ngx.ocsp")
local ssl = require("ngx.ssl")

-- Shared by all workers. Maps a certificate's ID to its response, or to "" while a fetch is running or has just failed.
local responses = ngx.shared.ocsp_response_cache

local keep_seconds = 3 * 24 * 60 * 60
-- The minimum time between two fetches for one certificate, so that a failed or running fetch is not repeated.
local pause_seconds = 300
local max_response_bytes = 64 * 1024

local _M = {}

-- Posts an OCSP request. Returns the response body, or nil and an error.
local function post(url, body)
  local host, port, path = url:match("^http://([^/:]+):?(%d*)(.*)$")
  if not host then
    return nil, "the responder " .. url .. " is not an http URL"
  end
  local socket = ngx.socket.tcp()
  socket:settimeouts(2000, 2000, 5000)
  local ok, err = socket:connect(host, tonumber(port) or 80)
  if not ok then
    return nil, err
  end
  local _, send_err = socket:send({
    "POST " .. (path == "" and "/" or path) .. " HTTP/1.0\r\nHost: " .. host .. "\r\n",
    "Content-Type: application/ocsp-request\r\nContent-Length: " .. #body .. "\r\n\r\n",
    body,
  })
  if send_err then
    return nil, send_err
  end
  local status = socket:receive()
  if not status or not status:find("^HTTP/1%.%d 200") then
    return nil, "the responder answers " .. (status or "nothing")
  end
  local length
  -- Read at most 100 header lines, looking for Content-Length.
  for _ = 1, 100 do
    local line = socket:receive()
    if not line or line == "" then
      break
    end
    length = tonumber(line:lower():match("^content%-length:%s*(%d+)")) or length
  end
  if length and length > max_response_bytes then
    return nil, "the answer is too long"
  end
  local text, receive_err, partial = socket:receive(length or max_response_bytes)
  socket:close()
  -- Without Content-Length, the body ends when the responder closes the connection.
  if not text and not length then
    text = partial
  end
  return text, receive_err
end

-- Fetches, validates and caches the response for a certificate. It runs as a timer, whose first argument (`premature`)
-- is unused. The numbers passed to `ocsp` are buffer sizes in bytes, for the URL, the request and the error message.
local function fetch(_, id, pem)
  local chain = ssl.cert_pem_to_der(pem)
  local url = chain and ocsp.get_ocsp_responder_from_der_chain(chain, 1024)
  if not url then
    -- Many certificates, such as self-signed ones, name no responder.
    return
  end
  local response
  local request, err = ocsp.create_ocsp_request(chain, 4096)
  if request then
    response, err = post(url, request)
  end
  local is_valid = false
  if response then
    is_valid, err = ocsp.validate_ocsp_response(response, chain, 256)
  end
  if not is_valid then
    ngx.log(ngx.WARN, "certificate ", id, " is served without an OCSP answer of ", url, ": ", err)
    return
  end
  responses:set(id, response, keep_seconds)
end

-- Staples the cached response to this handshake, or starts fetching it for later ones. `id` identifies the certificate,
-- and `pem` has its chain. Nothing is fetched if `pem` is nil.
function _M.staple(id, pem)
  local response = responses:get(id)
  if response then
    if response ~= "" then
      -- If the client did not request stapling, this returns true together with a message.
      local ok, err = ocsp.set_ocsp_status_resp(response)
      if not ok then
        ngx.log(ngx.ERR, "the OCSP answer for certificate ", id, " cannot be set: ", err)
      end
    end
    return
  end
  -- The empty entry acts as a lock, so only one worker fetches.
  if pem and responses:add(id, "", pause_seconds) then
    ngx.timer.at(0, fetch, id, pem)
  end
end

return _M
