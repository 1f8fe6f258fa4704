-- The HTTP API on the control socket. The controller pushes backends, certificates and routes to it as JSON, in full or
-- as changes, and this module stores them in the shared dictionaries. control_auth.lua has already authenticated each
-- request.
--
-- A push maps keys to texts, such as `{"backends": {"shop-web-80": "..."}}`. With `"whole": true` it is a full push,
-- which replaces all entries. Each push of backends or certificates increments the key "version" in the dictionary
-- `configuration_data`, so that the workers refresh their caches.

local cjson = require("cjson.safe")
local drain = require("kubewire.drain")
local stage_routes = require("kubewire.stage_routes")

local configuration = ngx.shared.configuration_data
local pems = ngx.shared.certificate_data
local hosts = ngx.shared.certificate_servers

local _M = {}

local function respond(status, text)
  ngx.status = status
  ngx.print(text or "")
  return ngx.exit(status)
end

local function read_body()
  ngx.req.read_body()
  local data = ngx.req.get_body_data()
  if data then
    return data
  end
  local name = ngx.req.get_body_file()
  local file = name and io.open(name, "rb")
  if not file then
    return nil
  end
  data = file:read("*a")
  file:close()
  return data
end

-- Stores `entries` under `prefix`; null removes a key. With `is_full_push`, all other keys with the prefix are removed,
-- after `linger_seconds` if given. An entry that does not fit does not stop the others; the first error is returned.
local function store_entries(dict, prefix, entries, is_full_push, linger_seconds)
  local first_err
  for name, value in pairs(entries) do
    if value == cjson.null then
      dict:delete(prefix .. name)
    else
      local _, err = dict:safe_set(prefix .. name, value)
      first_err = first_err or err
    end
  end
  if is_full_push then
    for _, key in ipairs(dict:get_keys(0)) do
      if key:sub(1, #prefix) == prefix and entries[key:sub(#prefix + 1)] == nil then
        if not linger_seconds then
          dict:delete(key)
        elseif dict:ttl(key) == 0 then
          -- A TTL of 0 means that the key is not expiring yet.
          dict:expire(key, linger_seconds)
        end
      end
    end
  end
  return first_err
end

local function store_backends(body)
  -- A full push follows a reload. Old workers may still use the backends that it removes, so those expire after 10 s.
  local err = store_entries(configuration, "backend:", body.backends, body.whole, 10)
  configuration:incr("version", 1, 0)
  if body.whole and not err then
    configuration:set("initialized", true)
  end
  return err and "configuration_data: " .. err
end

-- `body.certificates` maps certificate IDs to PEM texts, and `body.servers` assigns the certificates to hosts.
local function store_certificates(body)
  -- Add certificates, then update hosts, then remove certificates, so that no host points at a missing one.
  local added = {}
  for id, pem in pairs(body.certificates) do
    added[id] = pem ~= cjson.null and pem or nil
  end
  -- This call's error can be ignored, because the third call stores the same certificates and reports its own.
  store_entries(pems, "", added, false)
  local hosts_err = store_entries(hosts, "", body.servers, body.whole)
  local pems_err = store_entries(pems, "", body.certificates, body.whole)
  configuration:incr("version", 1, 0)
  if pems_err then
    return "certificate_data: " .. pems_err
  end
  return hosts_err and "certificate_servers: " .. hosts_err
end

-- Refills the shared dictionaries from seed.json, if it exists. A reload empties a dictionary whose size changes, so
-- the controller writes the backends and certificates to this file before such a reload.
function _M.load_seed()
  local file = io.open(ngx.config.prefix() .. "control/seed.json", "rb")
  if not file then
    return
  end
  local seed = assert(cjson.decode(file:read("*a")))
  file:close()
  -- The key "generation" counts nginx's starts and reloads. If it is missing, this dictionary is new, so the count and
  -- the backends must be restored.
  if not configuration:get("generation") then
    configuration:set("generation", seed.generation)
    store_backends({ backends = seed.backends, whole = true })
  end
  store_certificates(seed)
end

-- Turns off keep-alive for `body.seconds`, because a reload is about to follow.
local function start_drain(body)
  drain.start(tonumber(body.seconds) or 0)
end

-- Counts a start or reload of nginx. Only one of the new workers must call it.
function _M.note_start()
  configuration:incr("generation", 1, 0)
end

-- Returns the regexes that do not compile, each with its error.
local function invalid_patterns(patterns)
  local errors = {}
  for _, pattern in ipairs(patterns) do
    -- Matching the empty string compiles the regex. The flags are ignore case and JIT.
    local _, _, err = ngx.re.find("", pattern, "ij")
    if err then
      errors[pattern] = err
    end
  end
  return errors
end

-- The push handlers by path. Each returns an error message, or nil.
local push_handlers = {
  ["/configuration/backends"] = store_backends,
  ["/configuration/routes"] = stage_routes.take,
  ["/configuration/servers"] = store_certificates,
  ["/drain"] = start_drain,
}

-- Responds with the number of the *owner*: the controller process whose pushes are accepted. A POST gives the caller
-- the next number and makes it the owner, so the newer of two controllers wins.
local function handle_owner()
  if ngx.req.get_method() == "POST" then
    return respond(201, tostring(configuration:incr("owner", 1, 0)))
  end
  return respond(200, tostring(configuration:get("owner") or 0))
end

-- Reports whether this worker has a free slot in `worker_connections`, by taking one for a UDP socket. Nothing is sent,
-- so the address does not matter.
local function has_free_connection()
  local socket = ngx.socket.udp()
  return socket:setpeername("127.0.0.1", 9) and socket:close()
end

-- Handles a request to the control socket: a status query, a regex check, or a push.
function _M.handle()
  local uri = ngx.var.uri
  if uri == "/is-dynamic-lb-initialized" then
    -- The readiness check: 503 before the first full push of backends, and 507 if the worker is out of connections.
    if not configuration:get("initialized") then
      return respond(503)
    end
    return respond(has_free_connection() and 200 or 507)
  end
  if uri == "/generation" then
    return respond(200, tostring(configuration:get("generation") or 0))
  end
  if uri == "/lua-heap" then
    -- The bytes of Lua memory that this worker uses after a full garbage collection.
    if ngx.var.arg_traces == "flush" then
      -- LuaJIT's traces count too, and grow for hours. Flushing them slows the worker, so only the leak test asks for it.
      require("jit").flush()
    end
    collectgarbage()
    return respond(200, tostring(math.floor(collectgarbage("count") * 1024)))
  end
  if uri == "/owner" then
    return handle_owner()
  end
  if uri == "/configuration/routes" and ngx.req.get_method() == "GET" then
    return respond(200, cjson.encode(stage_routes.table()))
  end
  if uri == "/patterns" then
    local patterns = cjson.decode(read_body() or "")
    return respond(200, cjson.encode(invalid_patterns(type(patterns) == "table" and patterns or {})))
  end
  local handler = push_handlers[uri]
  if not handler then
    return respond(404)
  end
  if ngx.req.get_method() ~= "POST" then
    return respond(405)
  end
  local text = read_body()
  local body = text and cjson.decode(text)
  if type(body) ~= "table" then
    return respond(400, "expected JSON")
  end
  if body.owner and body.owner ~= configuration:get("owner") then
    return respond(409, "another controller has taken over")
  end
  local err = handler(body)
  if err then
    ngx.log(ngx.ERR, "pushed data does not fit into its dictionary: ", err)
    return respond(507, err)
  end
  return respond(201)
end

return _M
