-- Tracks the requests that this worker is proxying, so that a long one, such as a WebSocket, can be closed if it loses
-- access. A request that stays open for one to two seconds becomes a *session*. When the access rules change,
-- session_watch.lua has each session re-authorized: it asks the controller whether the request is still allowed.
--
-- A tracked request is a table with these fields:
--
-- - `text`: the nginx variable $kubewire_session, which has tab-separated fields such as client address, host and path
--   (read/model/session.ts defines the format)
-- - `backend`: the name of the backend
-- - `headers`: maps each header name to its value, or to true if only the name is recorded
-- - `redirected`: the same kind of table for the request after an internal redirect
-- - `client`, `login`: the client's address and authentication method, if they are known only after the access phase
-- - `is_seen`: set once `follow` has found the request open

local ffi = require("ffi")
local get_request = require("resty.core.base").get_request

local uintptr = ffi.typeof("uintptr_t")

-- All three are keyed by request ID. A request moves from `new_requests` to `session_requests` when it becomes a
-- session, but most end before that. `noted_headers` keeps what `note_headers` recorded until `begin` takes it.
local new_requests, session_requests, noted_headers = {}, {}, {}
-- This worker's sessions (see sessions.lua), or nil if tracking is off. Its method `require_decision` marks a session
-- for re-authorization, and ignores a request that is not a session.
local worker_sessions

local _M = {}

-- Returns the fourth field of `text`, which identifies the connection by the address and port of both ends.
local function socket_of(request)
  return request.text:match("^[^\t]*\t[^\t]*\t[^\t]*\t([^\t]*)") or ""
end

-- Returns an ID for the current request: the address of nginx's request structure, which a later request may reuse.
-- Unlike ngx.ctx, it survives an internal redirect.
function _M.id()
  return tonumber(ffi.cast(uintptr, get_request()))
end

-- Records the names of `all` request headers, so that re-authorization selects the same route rule as this request did.
-- Values are kept only for the set `tested`: the names on which a rule has a condition. Subrequests are skipped,
-- because a cancelled one has no log phase in which to remove its record.
function _M.note_headers(all, tested)
  if not worker_sessions or ngx.is_subrequest then
    return
  end
  local id = _M.id()
  local recorded = noted_headers[id] or {}
  for name, value in pairs(all) do
    if tested[name] then
      recorded[name] = type(value) == "table" and table.concat(value, ",") or value
    else
      recorded[name] = recorded[name] or true
    end
  end
  noted_headers[id] = recorded
end

-- End of the rewrite phase: starts tracking the request, before nginx waits for authentication or for the body.
function _M.begin(backend)
  local text = worker_sessions and not ngx.is_subrequest and ngx.var.kubewire_session
  if not text or text == "" then
    return
  end
  local id = _M.id()
  local request = { text = text, backend = backend.name }
  local earlier = new_requests[id] or session_requests[id]
  if noted_headers[id] then
    request.headers, noted_headers[id] = noted_headers[id], nil
  end
  -- After an internal redirect, both the original and the redirected request must stay allowed, so keep both records.
  if earlier and ngx.req.is_internal() and socket_of(earlier) == socket_of(request) then
    earlier.redirected = request
    worker_sessions:require_decision(earlier)
  else
    if earlier then
      -- An earlier request with this ID was never finished, because a user's snippet replaced the log phase handler.
      _M.finish(id)
    end
    new_requests[id] = request
  end
end

-- balancer phase: records the client's final address and the authentication method that it passed. A location sets
-- $kubewire_login if these are known only after the access phase, for example with `satisfy any`.
function _M.note_admission()
  local var = ngx.var
  local auth_method = var.kubewire_login
  if not auth_method or auth_method == "" then
    return
  end
  local id = _M.id()
  local tracked = new_requests[id] or session_requests[id]
  local request = tracked and (tracked.redirected or tracked)
  if request and not request.client then
    request.client = var.remote_addr
    -- A value that starts with `kubewire_` names the variable that has the method. Any other is the method itself.
    request.login = auth_method:find("^kubewire_") and var[auth_method] or auth_method
    worker_sessions:require_decision(tracked)
  end
end

-- log phase: stops tracking the request.
function _M.finish(id)
  new_requests[id] = nil
  if session_requests[id] then
    worker_sessions:remove(session_requests[id])
    session_requests[id] = nil
  end
  if noted_headers[id] then
    noted_headers[id] = nil
  end
end

-- init_worker phase: enables tracking. Long requests are added to `sessions`.
function _M.start(sessions)
  worker_sessions = sessions
end

-- Turns the requests that were already open at the previous call into sessions. session_watch.lua calls this once a
-- second.
function _M.follow()
  for id, request in pairs(new_requests) do
    if request.is_seen then
      new_requests[id], session_requests[id] = nil, request
      worker_sessions:add(request, socket_of(request))
    end
    request.is_seen = true
  end
end

-- Returns the set of connections, as `socket_of` identifies them, that have a request which is not yet a session.
function _M.young_sockets()
  local found = {}
  for _, request in pairs(new_requests) do
    found[socket_of(request)] = true
  end
  return found
end

return _M
