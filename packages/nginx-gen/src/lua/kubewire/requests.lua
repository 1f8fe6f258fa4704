-- The requests that this worker is proxying, for session_watch.lua. read/model/session.ts lists the fields of their
-- text.

local ffi = require("ffi")
local get_request = require("resty.core.base").get_request

local uintptr = ffi.typeof("uintptr_t")

-- Both by the id of the request.
local texts, headers = {}, {}

local _M = {}

-- A number for the running request. Unlike ngx.ctx, it survives an internal redirect.
function _M.id()
  return tonumber(ffi.cast(uintptr, get_request()))
end

-- rewrite: keeps the headers that the match of a route has tested, because a later check must find the same rule.
function _M.note_headers(conditions)
  local all, tested = ngx.req.get_headers(0), {}
  for _, one in ipairs(conditions) do
    local found = rawget(all, one.name)
    tested[one.name] = type(found) == "table" and table.concat(found, ",") or found
  end
  headers[_M.id()] = tested
end

-- balancer: by now the client's address is final, and it has passed every check.
function _M.begin()
  texts[_M.id()] = ngx.var.kubewire_session
end

-- log
function _M.finish(id)
  texts[id] = nil
  if headers[id] then
    headers[id] = nil
  end
end

-- The text of each open request, by its id.
function _M.open()
  return texts
end

-- The headers that `note_headers` has kept.
function _M.headers_of(id)
  return headers[id]
end

return _M
