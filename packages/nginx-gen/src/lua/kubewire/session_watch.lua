-- Ends open sessions (WebSockets, gRPC streams, TCP and UDP connections) that the current access rules would deny. It
-- asks the controller (control/sessions/) to authorize new sessions and those whose rules have changed, and closes
-- denied ones after a grace period. HTTP and TCP/UDP are served by separate nginx instances. Every worker of both runs
-- this, even an old worker that is draining after a reload.
--
-- Each worker has a file in `sessions/` until its last client is gone, so a leftover file indicates a crash. New TCP
-- and UDP sessions are also reported through that file (streams.lua).

local cjson = require("cjson.safe")
local requests = require("kubewire.requests")
local sessions = require("kubewire.sessions")
local sockets = require("kubewire.sockets")
local streams = require("kubewire.streams")

-- Limits for one query. A *stuck* session is due to end but stays open, because closing its HTTP/2 connection would
-- also end other requests.
local max_reported_stuck = 20
local max_sessions_per_query = 250
-- The time after which the worker polls for rule changes. The timer runs once a second, so it polls every 2 seconds.
local poll_seconds = 1.5

-- This worker's open sessions, with the controller's decisions on them. sessions.lua keeps this state and does no I/O.
local open_sessions = sessions.new()
-- The controller's Unix socket, and this worker's file in `sessions/`.
local address, own_file
-- When this worker began to exit, and the descriptor of the client that `has_clients` last found.
local exit_time, client_fd
-- The controller's last response, and its time.
local last_response, response_time = {}, 0
-- Numbers the queries.
local sequence = 0
-- Statistics for the next query. `stuck` lists why each stuck session is denied. `ended` maps a cause of denial to the
-- number of sessions that were ended for it.
local stuck, ended = {}, {}
local reported_denied_count = 0
-- `has_closed_clients`: `close_all` has run.
-- `is_checking`: `check` is running, and may be waiting for the controller.
-- `is_failing`: the last query got no response.
local has_closed_clients, is_checking, is_failing = false, false, false

local _M = {}

-- Sends a query as one line of JSON, and returns the decoded response, or nil and an error. `ended` is reset once the
-- query is sent, even if no response follows.
local function exchange(query)
  local socket = ngx.socket.tcp()
  socket:settimeouts(1000, 2000, 2000)
  local ok, err = socket:connect(address)
  if not ok then
    return nil, err
  end
  if socket:send({ cjson.encode(query), "\n" }) then
    ended = {}
  end
  local line
  line, err = socket:receive("*l")
  socket:close()
  return line and cjson.decode(line), err
end

-- Asks for a decision on each session in the list `submitted`, and stores the decisions. An empty list only polls for
-- rule changes. Returns the number of sessions that the controller decided on, or nil if it did not answer.
local function send_query(submitted)
  sequence = sequence + 1
  local query = open_sessions:build_query(submitted)
  query.pid, query.sequence, query.stuck, query.ended = ngx.worker.pid(), sequence, stuck, ended
  local response, err = exchange(query)
  if not response and not is_failing then
    ngx.log(ngx.WARN, "failed to ask the controller which sessions are refused, retrying: ", err)
  end
  is_failing = not response
  open_sessions:apply_response(submitted, response, ngx.now())
  if not response then
    -- Skip a number, to tell the controller that this worker may have missed a change.
    sequence = sequence + 1
    return nil
  end
  last_response, response_time, reported_denied_count = response, ngx.now(), query.refusedCount
  -- `changed` says for which hosts and ports the rules have changed, and is absent if that may be all. Their sessions
  -- will be submitted again, so first drop the TCP and UDP sessions that have closed.
  if not response.changed or response.changed[1] then
    streams.forget_closed(open_sessions)
  end
  -- `refusals` has one item for each decided session: the reason for denying it, or false if it is allowed.
  return #response.refusals
end

-- Asks which rules have changed, and then submits every session that has no valid decision.
local function catch_up()
  local decided_count = send_query({})
  local undecided = decided_count and open_sessions:list_undecided() or {}
  local first, batch_size = 1, max_sessions_per_query
  while decided_count and undecided[first] do
    decided_count = send_query({ unpack(undecided, first, math.min(#undecided, first + batch_size - 1)) })
    -- The controller decides on only as many sessions as it has time for, so adapt the batch size.
    local step = math.max(decided_count or 0, 1)
    first, batch_size = first + step, math.min(2 * step, max_sessions_per_query)
  end
end

-- Sends an empty query if the counts of ended or denied sessions have changed.
local function report_counts()
  local have_counts_changed = next(ended) or open_sessions.denied_count ~= reported_denied_count
  if have_counts_changed and not is_failing then
    send_query({})
  end
end

-- Shuts down the sockets of these sessions. It scans the worker's descriptors, and recognizes a session's socket by
-- its `key`, which is made of its addresses and ports.
local function end_sessions(list)
  local by_key = {}
  for _, session in ipairs(list) do
    local key = sockets.key_of(session.socket) or ""
    by_key[key] = by_key[key] or {}
    table.insert(by_key[key], session)
    open_sessions:remove(session)
  end
  for fd, key in sockets.connected() do
    if by_key[key] then
      for _, session in ipairs(by_key[key]) do
        ngx.log(ngx.WARN, "ending a session that would now be refused: ", session.reason)
        ended[session.cause] = (ended[session.cause] or 0) + 1
      end
      sockets.shut_down(fd)
    end
  end
end

-- The first call shuts down only the sockets of clients, and later calls also those to backends. If a backend's socket
-- closed while the client was still connected, nginx would retry the request.
local function close_all()
  for fd, _, is_client in sockets.connected() do
    if is_client or has_closed_clients then
      sockets.shut_down(fd)
    end
  end
  has_closed_clients = true
end

-- Reports whether this worker is exiting and must end all its sessions, because the controller says so (`stop`) or
-- `worker-shutdown-timeout` has passed.
local function must_close_all(now)
  if not exit_time then
    return false
  end
  local is_overdue = last_response.timeoutSeconds and now - exit_time >= last_response.timeoutSeconds
  return last_response.stop or is_overdue
end

-- One round: collects the new sessions, gets the missing decisions, and ends the sessions whose grace period is over.
local function check()
  local now = ngx.now()
  -- Add the new HTTP sessions, and the new TCP and UDP sessions.
  requests.follow()
  streams.update(own_file, open_sessions)
  -- With a short grace period, poll more often.
  local is_poll_due = now - response_time >= math.min(poll_seconds, open_sessions.grace_seconds / 20)
  local needs_polling = exit_time or not open_sessions:is_empty()
  if open_sessions:should_query() or (is_poll_due and needs_polling) then
    catch_up()
  end
  stuck = {}
  if must_close_all(now) then
    close_all()
  elseif open_sessions.denied_count > 0 then
    -- With `endsShared`, the controller allows closing an HTTP/2 connection that also carries other requests.
    -- `young_sockets` returns the connections with requests that are too recent to be tracked as sessions.
    local ending, stuck_sessions = open_sessions:list_expired(now, last_response.endsShared, requests.young_sockets())
    for i = 1, math.min(#stuck_sessions, max_reported_stuck) do
      stuck[i] = stuck_sessions[i].reason
    end
    if ending[1] then
      end_sessions(ending)
    end
  end
  report_counts()
end

-- Reports whether a socket belongs to a client's connection or to a tracked TCP or UDP session.
local function serves_client(key, is_client)
  return is_client or key and streams.has(key)
end

-- Reports whether any client is connected. It remembers one, and scans the descriptors only when that one has left.
local function has_clients()
  if client_fd and serves_client(sockets.describe(client_fd)) then
    return true
  end
  streams.update(own_file, open_sessions)
  for fd, key, is_client in sockets.connected() do
    if serves_client(key, is_client) then
      client_fd = fd
      return true
    end
  end
  return false
end

-- Sleeps for a second, or returns false as soon as no client is left. An exiting worker accepts only timers without a
-- delay, and stays alive while one runs, so the timer sleeps in short steps.
local function sleep_while_needed()
  for _ = 1, 5 do
    if not has_clients() then
      return false
    end
    ngx.sleep(0.2)
  end
  return true
end

local function check_once()
  if is_checking then
    return
  end
  is_checking = true
  local ok, err = pcall(check)
  is_checking = false
  if not ok then
    ngx.log(ngx.ERR, "failed to check the sessions, retrying: ", err)
  end
end

local function check_while_exiting()
  exit_time = exit_time or ngx.now()
  if not sleep_while_needed() then
    return os.remove(own_file)
  end
  check_once()
  -- Use a new timer each time, because nginx frees a timer's memory only when it ends.
  local ok, err = ngx.timer.at(0, check_while_exiting)
  if not ok then
    ngx.log(ngx.ERR, "this old worker stops checking its sessions: ", err)
  end
end

-- The timer callback. nginx runs it early, with `is_exiting` set, when the worker begins to shut down.
local function tick(is_exiting)
  if is_exiting then
    return check_while_exiting()
  end
  return check_once()
end

-- init_worker phase: starts the checks. `path_to_run_directory` is relative to nginx's prefix.
function _M.start(path_to_run_directory)
  local directory = ngx.config.prefix() .. path_to_run_directory
  address, own_file = "unix:" .. directory .. "sessions.sock", directory .. "sessions/" .. ngx.worker.pid()
  local file, err = io.open(own_file, "wb")
  if file then
    file:close()
  else
    ngx.log(ngx.ERR, "failed to create the file of this worker's sessions: ", err)
  end
  sockets.note_listeners()
  requests.start(open_sessions)
  -- A timer needs a free connection slot to run. Without one, `every` misses one tick, whereas a chain of
  -- `ngx.timer.at` calls would stop for good.
  ngx.timer.every(1, tick)
end

return _M
