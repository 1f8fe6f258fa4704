-- Keeps the state of a worker's open *sessions*: long-running requests, and TCP or UDP connections. session_watch.lua
-- does the I/O. A session goes through these steps:
--
-- 1. `add` marks it as needing a *decision*: the controller's answer to whether the current rules allow it.
-- 2. `build_query` puts it into a query to the controller, and `apply_response` stores the decision.
-- 3. An allowed session costs no work until the rules of its *site* change. It then needs a new decision. A site is a
--    protocol, port and host, such as "https 443 shop.example".
-- 4. A denied session stays open for a grace period, and then `list_expired` returns it.

-- A denied session is *stuck* if it stays open because other requests use its HTTP/2 connection. Those requests may be
-- short, so the worker waits this long after the grace period before it reports the session to the controller.
local stuck_after_seconds = 5

local _M = {}
_M.__index = _M

function _M.new()
  return setmetatable({
    -- The set of sessions that need a decision.
    undecided = {},
    -- Maps each denied session to the time at which it was first denied.
    denied_since = {},
    denied_count = 0,
    -- Maps a site's name to the set of its `sessions` and their `count`. The controller names a session's site in its
    -- first decision.
    by_site = {},
    -- The set of sites whose last session has ended since the last query. The controller can stop tracking them.
    emptied_sites = {},
    -- The list of emptied sites that the last query reported, to be restored if that query fails.
    emptied_sites_in_flight = {},
    -- Maps a socket's name to its number of sessions. An HTTP/2 connection can carry several.
    count_by_socket = {},
    -- How long a denied session stays open. Each response of the controller updates it.
    grace_seconds = 240,
  }, _M)
end

-- Records since when a session has been denied. A `time` of nil means that it is not denied.
local function set_denied_since(self, session, time)
  if self.denied_since[session] then
    self.denied_count = self.denied_count - 1
  end
  if time then
    self.denied_count = self.denied_count + 1
  end
  self.denied_since[session] = time
end

local function join_site(self, session, name)
  local site = self.by_site[name] or { sessions = {}, count = 0 }
  site.sessions[session] = true
  site.count = site.count + 1
  session.site = name
  self.by_site[name] = site
  self.emptied_sites[name] = nil
end

local function leave_site(self, session)
  local name = session.site
  local site = self.by_site[name]
  site.sessions[session] = nil
  site.count = site.count - 1
  session.site = nil
  if site.count == 0 then
    self.by_site[name] = nil
    self.emptied_sites[name] = true
  end
end

-- Adds a session, which is a table whose `text` describes it to the controller. `socket` is a string that identifies
-- its connection. `remove` clears `session.socket`, so a session without that field has ended.
function _M:add(session, socket)
  session.socket = socket
  self.undecided[session] = true
  self.count_by_socket[socket] = (self.count_by_socket[socket] or 0) + 1
end

function _M:remove(session)
  local socket = session.socket
  if not socket then
    return
  end
  local count = self.count_by_socket[socket] - 1
  self.count_by_socket[socket] = count > 0 and count or nil
  session.socket = nil
  self.undecided[session] = nil
  set_denied_since(self, session, nil)
  if session.site then
    leave_site(self, session)
  end
end

-- Marks a session as needing a new decision, unless it has ended.
function _M:require_decision(session)
  if session.socket then
    self.undecided[session] = true
  end
end

function _M:is_empty()
  return next(self.count_by_socket) == nil
end

-- Reports whether to query the controller now: a session needs a decision, a site has lost its last session, or a
-- session is denied. A denied session counts because a rule change may allow it again before its grace period ends.
function _M:should_query()
  return self.denied_count > 0 or next(self.undecided) ~= nil or next(self.emptied_sites) ~= nil
end

local function keys_of(set)
  local list = {}
  for key in pairs(set) do
    list[#list + 1] = key
  end
  return list
end

-- Returns the sessions that need a decision.
function _M:list_undecided()
  return keys_of(self.undecided)
end

-- Builds the query that asks for a decision on each session in the list `submitted`. control/sessions/worker-query.ts
-- defines the format. Always call `apply_response` afterwards, even if the query fails.
function _M:build_query(submitted)
  local described, emptied_sites = {}, keys_of(self.emptied_sites)
  for i, session in ipairs(submitted) do
    self.undecided[session] = nil
    described[i] = {
      text = session.text,
      backend = session.backend,
      client = session.client,
      -- The authentication method that an HTTP request has passed.
      login = session.login,
      headers = session.headers,
      -- The record of the same HTTP request after an internal redirect.
      redirected = session.redirected,
      -- The Ingress or route that allows the session in place of its original one, from an earlier decision.
      heir = session.heir,
      wasRefused = self.denied_since[session] and true,
    }
  end
  self.emptied_sites = {}
  self.emptied_sites_in_flight = emptied_sites
  return { sessions = described, left = emptied_sites, refusedCount = self.denied_count }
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
    -- The session ended while the query was in flight, but the controller now tracks its site. Joining and leaving the
    -- site marks it as emptied, unless it has other sessions, so that the controller stops tracking it.
    return leave_site(self, session)
  end
  session.reason = reason
  session.cause = details.cause or ""
  session.heir = details.heir or session.heir
  local denied_since = self.denied_since[session] or now
  set_denied_since(self, session, reason and denied_since or nil)
end

-- Makes the next query repeat the emptied sites of a failed one, except those that have a session again.
local function restore_emptied_sites(self)
  for _, name in ipairs(self.emptied_sites_in_flight) do
    if self.by_site[name] then
      self.emptied_sites[name] = nil
    else
      self.emptied_sites[name] = true
    end
  end
end

-- Applies the controller's response to the query for `submitted`. `response` is nil if the query failed. Denied
-- sessions then stay denied, because a controller that is unreachable cannot have pushed new rules to nginx either.
function _M:apply_response(submitted, response, now)
  if not response then
    restore_emptied_sites(self)
    -- Without decisions, every submitted session is marked as undecided again below.
    response = { changed = {}, refusals = {} }
  end
  self.grace_seconds = response.graceSeconds or self.grace_seconds
  -- `changed` lists the sites whose rules have changed. If it is absent, all sites need new decisions.
  for _, name in ipairs(response.changed or keys_of(self.by_site)) do
    for session in pairs(self.by_site[name] and self.by_site[name].sessions or {}) do
      self:require_decision(session)
    end
  end
  for i, session in ipairs(submitted) do
    -- A string if the session is denied, false if it is allowed, and nil if the controller ran out of time.
    local reason = response.refusals[i]
    if reason == nil then
      self:require_decision(session)
    else
      local details = response.notes and response.notes[i] or {}
      store_decision(self, session, reason, details, now)
    end
  end
end

-- Returns two lists of denied sessions whose grace period is over: those to end now, and those that are stuck (see
-- `stuck_after_seconds`). Ending a session closes its whole connection, so a session waits while its HTTP/2 connection
-- carries a request that is not due to end. With `ends_shared_connections`, such a connection is closed anyway.
-- `busy_sockets` is the set of sockets with requests that are too new to be sessions.
function _M:list_expired(now, ends_shared_connections, busy_sockets)
  local due, due_by_socket = {}, {}
  for session, time in pairs(self.denied_since) do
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
    elseif now - self.denied_since[session] >= self.grace_seconds + stuck_after_seconds then
      stuck[#stuck + 1] = session
    end
  end
  return ending, stuck
end

return _M
