-- A worker's record of its open sessions: which ones the controller must re-authorize, since when each has been denied,
-- and which to end. A session with a valid decision costs no work. session_watch.lua does the I/O.

-- The wait before a session is reported as stuck, because short requests may keep its HTTP/2 connection busy for a
-- moment.
local stuck_after_seconds = 5

local _M = {}
_M.__index = _M

function _M.new()
  return setmetatable({
    -- The set of sessions that need a decision.
    in_doubt = {},
    -- For each denied session, the time at which it was first denied.
    refused = {},
    -- The sessions of each *site*: the controller's name for a protocol, port and host.
    by_site = {},
    -- The sites whose last session has ended since the last query.
    left = {},
    count_by_socket = {},
    refused_count = 0,
    grace_seconds = 240,
  }, _M)
end

local function set_refused_time(self, session, time)
  if self.refused[session] then
    self.refused_count = self.refused_count - 1
  end
  if time then
    self.refused_count = self.refused_count + 1
  end
  self.refused[session] = time
end

local function join_site(self, session, name)
  local site = self.by_site[name] or { sessions = {}, count = 0 }
  site.sessions[session], site.count = true, site.count + 1
  self.by_site[name], self.left[name], session.site = site, nil, name
end

local function leave_site(self, session)
  local name = session.site
  local site = self.by_site[name]
  site.sessions[session], site.count, session.site = nil, site.count - 1, nil
  if site.count == 0 then
    self.by_site[name], self.left[name] = nil, true
  end
end

-- Adds a session: a table with the `text` that describes it to the controller. Its `socket` is set until it is removed.
function _M:add(session, socket)
  session.socket, self.in_doubt[session] = socket, true
  self.count_by_socket[socket] = (self.count_by_socket[socket] or 0) + 1
end

function _M:remove(session)
  local socket = session.socket
  if not socket then
    return
  end
  local count = self.count_by_socket[socket] - 1
  self.count_by_socket[socket] = count > 0 and count or nil
  session.socket, self.in_doubt[session] = nil, nil
  set_refused_time(self, session, nil)
  if session.site then
    leave_site(self, session)
  end
end

-- Marks a session for re-authorization.
function _M:doubt(session)
  if session.socket then
    self.in_doubt[session] = true
  end
end

function _M:is_empty()
  return next(self.count_by_socket) == nil
end

-- Reports whether to query the controller now. That includes any time when a session is denied, because its access may
-- be restored.
function _M:has_news()
  return self.refused_count > 0 or next(self.in_doubt) ~= nil or next(self.left) ~= nil
end

local function keys_of(set)
  local list = {}
  for key in pairs(set) do
    list[#list + 1] = key
  end
  return list
end

-- Returns the sessions that need a decision.
function _M:doubted()
  return keys_of(self.in_doubt)
end

-- Builds the query for these sessions, in the format of control/sessions/worker-query.ts. Call `take` afterwards.
function _M:question(submitted)
  local described, left = {}, keys_of(self.left)
  for i, session in ipairs(submitted) do
    self.in_doubt[session] = nil
    described[i] = {
      text = session.text,
      backend = session.backend,
      client = session.client,
      login = session.login,
      headers = session.headers,
      redirected = session.redirected,
      heir = session.heir,
      wasRefused = self.refused[session] and true,
    }
  end
  self.left, self.told_left = {}, left
  return { sessions = described, left = left, refusedCount = self.refused_count }
end

-- Stores the decision on one session. `reason` is false if it is allowed, and `heir` is an object that has taken it
-- over.
local function store_decision(self, session, reason, note, now)
  if not session.site then
    join_site(self, session, note.site or "")
  end
  if not session.socket then
    -- The session ended while the query was in flight.
    return leave_site(self, session)
  end
  session.reason, session.cause, session.heir = reason, note.cause or "", note.heir or session.heir
  local refused_since = self.refused[session] or now
  set_refused_time(self, session, reason and refused_since or nil)
end

-- Applies the controller's response. Without one, denied sessions stay denied, because nginx cannot have received a
-- change either.
function _M:take(submitted, response, now)
  if not response then
    -- The query was lost, so report its sites without sessions again.
    for _, name in ipairs(self.told_left or {}) do
      if self.by_site[name] then
        self.left[name] = nil
      else
        self.left[name] = true
      end
    end
    response = { changed = {}, refusals = {} }
  end
  self.grace_seconds = response.graceSeconds or self.grace_seconds
  for _, name in ipairs(response.changed or keys_of(self.by_site)) do
    for session in pairs(self.by_site[name] and self.by_site[name].sessions or {}) do
      self:doubt(session)
    end
  end
  for i, session in ipairs(submitted) do
    if response.refusals[i] == nil then
      self:doubt(session)
    else
      store_decision(self, session, response.refusals[i], response.notes and response.notes[i] or {}, now)
    end
  end
end

-- Returns the sessions to end now, and those that are *stuck*: due to end, but on an HTTP/2 connection that also
-- carries a permitted request. `busy_sockets` is the set of sockets with requests that are not yet sessions.
function _M:to_end(now, ends_shared_connections, busy_sockets)
  local due, due_by_socket = {}, {}
  for session, time in pairs(self.refused) do
    if now - time >= self.grace_seconds then
      due[#due + 1] = session
      due_by_socket[session.socket] = (due_by_socket[session.socket] or 0) + 1
    end
  end
  local ending, stuck = {}, {}
  for _, session in ipairs(due) do
    local socket = session.socket
    local has_only_due_sessions = due_by_socket[socket] == self.count_by_socket[socket] and not busy_sockets[socket]
    if ends_shared_connections or has_only_due_sessions then
      ending[#ending + 1] = session
    elseif now - self.refused[session] >= self.grace_seconds + stuck_after_seconds then
      stuck[#stuck + 1] = session
    end
  end
  return ending, stuck
end

return _M
