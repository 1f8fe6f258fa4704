-- The requests that this worker is proxying, for session_watch.lua. read/model/session.ts lists the fields of their
-- text.

local ffi = require("ffi")
local get_request = require("resty.core.base").get_request

local uintptr = ffi.typeof("uintptr_t")

-- All by the id of the request. Most requests are over before they leave `young`.
local young, watched, headers = {}, {}, {}
-- The sessions of this worker.
local known

local _M = {}

local function socket_of(request)
  return request.text:match("^[^\t]*\t[^\t]*\t[^\t]*\t([^\t]*)") or ""
end

-- A number for the running request. Unlike ngx.ctx, it survives an internal redirect.
function _M.id()
  return tonumber(ffi.cast(uintptr, get_request()))
end

-- rewrite of the router: keeps the names of all headers, and the values of the `tested` ones, so that a later check
-- finds the same rule. Nothing is kept for a subrequest, because a cancelled one has no log phase.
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

-- rewrite, last: before nginx waits for an authentication service or for the body.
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
  if first and ngx.req.is_internal() and socket_of(first) == socket_of(request) then
    first.redirected = request
    known:doubt(first)
  else
    if first then
      -- A snippet has replaced the log phase of an earlier request with this id.
      _M.finish(id)
    end
    young[id] = request
  end
end

-- balancer: notes what only the access checks have settled, where the location asks for that.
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

-- log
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

-- init_worker: from now on requests are noted, for these sessions.
function _M.start(sessions)
  known = sessions
end

-- Makes sessions of the requests that were already open at the last call.
function _M.follow()
  for id, request in pairs(young) do
    if request.is_seen then
      young[id], watched[id] = nil, request
      known:add(request, socket_of(request))
    end
    request.is_seen = true
  end
end

-- The sockets of the other requests, as a set.
function _M.young_sockets()
  local found = {}
  for _, request in pairs(young) do
    found[socket_of(request)] = true
  end
  return found
end

return _M
