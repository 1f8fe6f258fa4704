-- Once a second, also in an old worker: asks the controller which sessions it would refuse now, and ends those whose
-- grace period is over. control/sessions/ of nginx-gen gives the answers. Both nginx of the controller run this.
--
-- The worker's file in `sessions/` exists until its last client has gone. One that is left behind tells of a crash.

local cjson = require("cjson.safe")
local requests = require("kubewire.requests")
local sessions = require("kubewire.sessions")
local sockets = require("kubewire.sockets")
local streams = require("kubewire.streams")

local most_reported = 20

local known = sessions.new()
local address, own_file
local exit_time
-- What the controller said last.
local orders = {}
local stuck = {}
local has_closed_clients, is_checking, is_failing = false, false, false

local _M = {}

local function describe(list, most)
  local described = {}
  for i = 1, math.min(#list, most) do
    described[i] = { text = list[i].text, headers = requests.headers_of(list[i].id) }
  end
  return described
end

local function exchange(question)
  local socket = ngx.socket.tcp()
  socket:settimeouts(1000, 2000, 2000)
  local ok, err = socket:connect(address)
  if not ok then
    return nil, err
  end
  socket:send({ question, "\n" })
  local line
  line, err = socket:receive("*l")
  socket:close()
  return line and cjson.decode(line), err
end

local function ask(asked)
  local answer, err = exchange(cjson.encode({
    pid = ngx.worker.pid(),
    sessions = describe(asked, #asked),
    stuck = describe(stuck, most_reported),
  }))
  if not answer and not is_failing then
    ngx.log(ngx.WARN, "failed to ask the controller which sessions are refused, retrying: ", err)
  end
  is_failing = not answer
  orders = answer or orders
  return answer
end

local function end_sessions(list)
  local by_key = {}
  for _, session in ipairs(list) do
    by_key[sockets.key_of(sessions.socket_of(session)) or ""] = session
    session.is_ended = true
  end
  for fd, key in sockets.connected() do
    local session = by_key[key]
    if session then
      ngx.log(ngx.WARN, "ending a session that would now be refused: ", session.reason)
      sockets.shut_down(fd)
    end
  end
end

-- Backends go a second after the clients, because nginx would repeat a request whose client is still there.
local function close_all()
  for fd, _, is_client in sockets.connected() do
    if is_client or has_closed_clients then
      sockets.shut_down(fd)
    end
  end
  has_closed_clients = true
end

local function must_close_all(now)
  return exit_time and (orders.stop or orders.timeoutSeconds and now - exit_time >= orders.timeoutSeconds)
end

local function check()
  known:update(ngx.now(), requests.open(), streams.open(own_file))
  local asked = known:to_ask(ngx.now())
  if #asked > 0 or #stuck > 0 or exit_time then
    local answer = ask(asked)
    -- Other requests have run meanwhile.
    known:update(ngx.now(), requests.open(), streams.open(own_file))
    known:take(asked, answer, ngx.now())
  end
  local ending
  ending, stuck = known:to_end(ngx.now(), orders.endsShared)
  if must_close_all(ngx.now()) then
    close_all()
  elseif #ending > 0 then
    end_sessions(ending)
  end
end

local function has_clients()
  for _, _, is_client in sockets.connected() do
    if is_client then
      return true
    end
  end
  return next(streams.open(own_file)) ~= nil
end

-- An exiting worker accepts only timers without a delay, and stays for as long as one runs. So that one sleeps, in
-- short steps.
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
  -- A new timer each time, because nginx frees the memory of one only at its end.
  local ok, err = ngx.timer.at(0, check_while_exiting)
  if not ok then
    ngx.log(ngx.ERR, "this old worker stops checking its sessions: ", err)
  end
end

local function tick(is_exiting)
  if is_exiting then
    return check_while_exiting()
  end
  return check_once()
end

-- init_worker. `way_up` leads from nginx's prefix to the run directory of the controller.
function _M.start(way_up)
  local directory = ngx.config.prefix() .. way_up
  address, own_file = "unix:" .. directory .. "sessions.sock", directory .. "sessions/" .. ngx.worker.pid()
  local file, err = io.open(own_file, "wb")
  if file then
    file:close()
  else
    ngx.log(ngx.ERR, "failed to create the file of this worker's sessions: ", err)
  end
  sockets.note_listeners()
  -- Unlike a timer that sets the next one, this goes on after a second in which the worker had no free connection.
  ngx.timer.every(1, tick)
end

return _M
