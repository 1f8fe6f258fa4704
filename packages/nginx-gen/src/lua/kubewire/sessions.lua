-- What a worker knows about its sessions: which to ask the controller about, since when each is refused, and which
-- sockets to shut down. It does no I/O; session_watch.lua does that.

-- A session is asked about this often within the grace period: every five seconds by default.
local checks_per_grace = 48
-- With more sessions than that allows, each is asked about less often.
local most_per_question = 1000
-- Short requests may keep an HTTP/2 connection busy for a moment.
local stuck_after_seconds = 5

local _M = {}
_M.__index = _M

function _M.new()
  return setmetatable({ by_id = {}, grace_seconds = 240 }, _M)
end

-- Follows what is open now. Each argument has texts by id: the name of the socket, a tab, and the facts for the
-- controller.
function _M:update(now, ...)
  local by_id = {}
  for _, texts in ipairs({ ... }) do
    for id, text in pairs(texts) do
      local known = self.by_id[id]
      -- Most requests are over before the next call.
      by_id[id] = known and known.text == text and known or { id = id, text = text, ask_time = now + 0.5 }
    end
  end
  self.by_id = by_id
end

local function is_due(self, session, now)
  return session.refused_time ~= nil and now - session.refused_time >= self.grace_seconds
end

-- The sessions to ask about, those that have waited longest first. One whose time is up is asked about once more.
function _M:to_ask(now)
  local list = {}
  for _, session in pairs(self.by_id) do
    if is_due(self, session, now) and not session.is_confirmed then
      session.ask_time = 0
    end
    if session.ask_time <= now then
      list[#list + 1] = session
    end
  end
  if #list > most_per_question then
    table.sort(list, function(a, b)
      return a.ask_time < b.ask_time
    end)
  end
  return { unpack(list, 1, math.min(#list, most_per_question)) }
end

-- Takes the controller's answer about these sessions: for each the reason why it is refused, or false. Without an
-- answer, nginx cannot have got a change either, so what was refused still is.
function _M:take(asked, answer, now)
  self.grace_seconds = answer and answer.graceSeconds or self.grace_seconds
  for i, session in ipairs(asked) do
    if answer then
      session.reason = answer.refusals[i]
      session.refused_time = session.reason and (session.refused_time or now) or nil
    end
    session.is_confirmed = is_due(self, session, now)
    session.ask_time = now + self.grace_seconds / checks_per_grace
  end
end

local function socket_of(session)
  return session.text:match("^[^\t]*")
end

-- The sessions to end now, and those that are stuck: their HTTP/2 connection carries a request that may go on.
function _M:to_end(now, ends_shared)
  local due = {}
  for _, session in pairs(self.by_id) do
    if session.is_confirmed and not session.is_ended then
      due[#due + 1] = session
    end
  end
  if #due == 0 or ends_shared then
    return due, {}
  end
  local needed, ending, stuck = {}, {}, {}
  for _, session in pairs(self.by_id) do
    if not session.is_confirmed then
      needed[socket_of(session)] = true
    end
  end
  for _, session in ipairs(due) do
    if not needed[socket_of(session)] then
      ending[#ending + 1] = session
    elseif now - session.refused_time >= self.grace_seconds + stuck_after_seconds then
      stuck[#stuck + 1] = session
    end
  end
  return ending, stuck
end

_M.socket_of = socket_of

return _M
