-- Keeps the state of a worker's open *sessions*: long-running requests, and TCP or UDP connections. session_watch.lua
-- does the I/O. A session goes through these steps:
--
-- 1. `add` marks it as needing a *decision*: the controller's answer to whether the current rules allow it.
-- 2. `question` puts it into a query to the controller, and `take` stores the decision from the response.
-- 3. An allowed session costs no work until the rules of its *site* change. It then needs a new decision. A site is a
--    protocol, port and host, such as "https 443 shop.example".
-- 4. A denied session stays open for a grace period, and then `to_end` returns it. In names, "refused" means
--    denied, and "doubt" means the need for a decision.

-- A denied session cannot be ended while other requests use its HTTP/2 connection. It is reported as stuck only this
-- long after its grace period, because those requests may be short.
local stuck_after_seconds = 5

local _M = {}
_M.__index = _M

function _M.new()
  return setmetatable({
    -- The set of sessions that need a decision.
    in_doubt = {},
    -- Maps each denied session to the time at which it was first denied.
    refused = {},
    -- Maps a site's name to the set of its `sessions` and their `count`. The controller names a session's site in its
    -- first decision.
    by_site = {},
    -- The set of sites whose last session has ended since the last query. The controller can stop tracking them.
    left = {},
    -- Maps a socket's name to its number of sessions. An HTTP/2 connection can carry several.
    count_by_socket = {},
    refused_count = 0,
    -- How long a denied session stays open. Each response of the controller updates it.
    grace_seconds = 240,
  }, _M)
end

-- Records since when a session has been denied. A `time` of nil means that it is not denied.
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

-- Adds a session, which is a table whose `text` describes it to the controller. `socket` is a string that identifies
-- its connection. `remove` clears `session.socket`, so a session without that field has ended.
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

-- Marks a session as needing a new decision, unless it has ended.
function _M:doubt(session)
  if session.socket then
    self.in_doubt[session] = true
  end
end

function _M:is_empty()
  return next(self.count_by_socket) == nil
end

-- Reports whether to query the controller now: a session needs a decision, a site has lost its last session, or a
-- session is denied. A denied session counts because a rule change may allow it again before its grace period ends.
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

-- Builds the query that asks for a decision on each session in the list `submitted`. control/sessions/worker-query.ts
-- defines the format. Always call `take` afterwards, even if the query fails.
function _M:question(submitted)
  local described, emptied_sites = {}, keys_of(self.left)
  for i, session in ipairs(submitted) do
    self.in_doubt[session] = nil
    -- Apart from `wasRefused` and `heir` (see `store_decision`), this module only passes these fields on.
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
  -- `told_left` keeps the reported sites, so that `take` can restore them if the query fails.
  self.left, self.told_left = {}, emptied_sites
  return { sessions = described, left = emptied_sites, refusedCount = self.refused_count }
end

-- Stores the decision on one session. `reason` is the text that says why it is denied, or false if it is allowed.
-- `details` has these fields:
--
-- - `site`: the name of the session's site
-- - `cause`: the kind of denial, such as "address", which becomes a metric label
-- - `heir`: the Ingress or route that now allows the session, if its original one no longer matches it
local function store_decision(self, session, reason, details, now)
  if not session.site then
    join_site(self, session, details.site or "")
  end
  if not session.socket then
    -- The session ended while the query was in flight. It joined its site above so that leaving it now records the
    -- site in `left`, unless the site has other sessions.
    return leave_site(self, session)
  end
  session.reason, session.cause, session.heir = reason, details.cause or "", details.heir or session.heir
  local refused_since = self.refused[session] or now
  set_refused_time(self, session, reason and refused_since or nil)
end

-- Applies the controller's response to the query for `submitted`. `response` is nil if the query failed. Denied
-- sessions then stay denied, because a controller that is unreachable cannot have pushed new rules to nginx either.
function _M:take(submitted, response, now)
  if not response then
    -- The next query must repeat the empty sites of the failed one, except those that have a session again.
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
  -- `changed` lists the sites whose rules have changed. If it is absent, all sites need new decisions.
  for _, name in ipairs(response.changed or keys_of(self.by_site)) do
    for session in pairs(self.by_site[name] and self.by_site[name].sessions or {}) do
      self:doubt(session)
    end
  end
  -- `refusals` has the `reason`, and `notes` the `details`, for each submitted session. `refusals` ends early if the
  -- controller ran out of time, and the remaining sessions are then submitted again.
  for i, session in ipairs(submitted) do
    if response.refusals[i] == nil then
      self:doubt(session)
    else
      store_decision(self, session, response.refusals[i], response.notes and response.notes[i] or {}, now)
    end
  end
end

-- Returns two lists of denied sessions whose grace period is over: those to end now, and those that are *stuck*.
-- Ending a session closes its whole connection, so it is stuck while its HTTP/2 connection carries a request that is
-- not due to end. With `ends_shared_connections`, such a connection is closed anyway. `busy_sockets` is the set of
-- sockets with requests that are too new to be sessions.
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
