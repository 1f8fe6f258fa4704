-- Tracks the requests that this worker is proxying. One that stays open for over a second becomes a *session*, which
-- session_watch.lua re-authorizes when the rules change. read/model/session.ts lists the fields of a request's `text`.

local ffi = require("ffi")
local get_request = require("resty.core.base").get_request

local uintptr = ffi.typeof("uintptr_t")

-- New requests, requests that are sessions, and recorded headers, each by request ID. Most requests end while still in
-- `young`.
local young, watched, headers = {}, {}, {}
-- This worker's sessions (see sessions.lua).
local known

local _M = {}

-- Returns the fourth field of `text`, which identifies the connection.
local function socket_of(request)
  return request.text:match("^[^\t]*\t[^\t]*\t[^\t]*\t([^\t]*)") or ""
end

-- Returns an ID for the current request. Unlike ngx.ctx, it survives an internal redirect.
function _M.id()
  return tonumber(ffi.cast(uintptr, get_request()))
end

-- Records the names of all headers and the values of the `tested` ones, so that re-authorization finds the same rule as
-- the router. Subrequests are skipped, because a cancelled one has no log phase to clean up.
function _M.note_headers(all, tested)
  if not known or ngx.is_subrequest then
    return
  end
  local id = _M.id()
  local noted = headers[id] or {}
  for name, value in pairs(all) do
    if tested[name] then
      noted[name] = type(value) == "table" and table.concat(value, ",") or value
    else
      noted[name] = noted[name] or true
    end
  end
  headers[id] = noted
end

-- End of the rewrite phase: starts tracking the request, before nginx waits for authentication or for the body.
function _M.begin(backend)
  local text = known and not ngx.is_subrequest and ngx.var.kubewire_session
  if not text or text == "" then
    return
  end
  local id = _M.id()
  local request, first = { text = text, backend = backend.name }, young[id] or watched[id]
  if headers[id] then
    request.headers, headers[id] = headers[id], nil
  end
  -- After an internal redirect, keep both rules. `doubt` has the session re-authorized.
  if first and ngx.req.is_internal() and socket_of(first) == socket_of(request) then
    first.redirected = request
    known:doubt(first)
  else
    if first then
      -- An earlier request with this ID was never finished, because a snippet replaced its log phase.
      _M.finish(id)
    end
    young[id] = request
  end
end

-- balancer phase: records the client address and authentication that the access phase settled, if the location sets
-- $kubewire_login.
function _M.note_admission()
  local var = ngx.var
  local login = var.kubewire_login
  if not login or login == "" then
    return
  end
  local id = _M.id()
  local first = young[id] or watched[id]
  local request = first and (first.redirected or first)
  if request and not request.client then
    request.client, request.login = var.remote_addr, login:find("^kubewire_") and var[login] or login
    known:doubt(first)
  end
end

-- log phase: stops tracking the request.
function _M.finish(id)
  young[id] = nil
  if watched[id] then
    known:remove(watched[id])
    watched[id] = nil
  end
  if headers[id] then
    headers[id] = nil
  end
end

-- init_worker phase: enables tracking. Long requests are added to `sessions`.
function _M.start(sessions)
  known = sessions
end

-- Turns the requests that were already open at the previous call into sessions.
function _M.follow()
  for id, request in pairs(young) do
    if request.is_seen then
      young[id], watched[id] = nil, request
      known:add(request, socket_of(request))
    end
    request.is_seen = true
  end
end

-- Returns the set of sockets whose requests are not yet sessions.
function _M.young_sockets()
  local found = {}
  for _, request in pairs(young) do
    found[socket_of(request)] = true
  end
  return found
end

return _M
