-- Collects rows of metrics or trace spans in an nginx worker, and sends them in batches to a Unix socket of the ingress
-- controller. A timer does the sending, so no request waits for it.

local cjson = require("cjson.safe")

local _M = {}
_M.__index = _M

-- The seconds for which a batch collects rows.
local interval = 0.1

-- Creates a sender. `limit` is the number of calls of `has_room` that succeed in each second.
function _M.new(socket_name, limit)
  local address = "unix:" .. ngx.config.prefix() .. socket_name
  return setmetatable({ address = address, limit = limit, rows = {}, second = 0, count = 0, dropped = 0 }, _M)
end

-- Sends the rows as one line of JSON, and a second line with the number dropped since the last successful batch. If
-- that fails, the rows are dropped too. The unused first argument is the `premature` flag of nginx's timers.
local function flush(_, self)
  local rows, dropped = self.rows, self.dropped
  self.rows, self.dropped, self.is_scheduled = {}, 0, false
  local socket = ngx.socket.tcp()
  socket:settimeouts(200, 500, 500)
  local ok, err = socket:connect(self.address)
  if ok then
    ok, err = socket:send({ cjson.encode(rows) or "", "\n", tostring(dropped), "\n" })
    socket:close()
  end
  if not ok then
    self.dropped = self.dropped + dropped + #rows
    if not self.is_failing then
      ngx.log(ngx.WARN, "failed to send to ", self.address, ", dropping rows until it works again: ", err)
    end
  end
  self.is_failing = not ok
end

-- Counts a row against this second's limit, and reports whether it may be added.
function _M:has_room()
  local second = ngx.time()
  if second ~= self.second then
    self.second, self.count = second, 0
  end
  self.count = self.count + 1
  if self.count > self.limit then
    self.dropped = self.dropped + 1
  end
  return self.count <= self.limit
end

-- Adds a row to the next batch. It does not check the limit, so call `has_room` first.
function _M:add(row)
  self.rows[#self.rows + 1] = row
  self:schedule()
end

-- Schedules a flush, unless one is pending.
function _M:schedule()
  -- An exiting worker accepts only timers without a delay.
  self.is_scheduled = self.is_scheduled or ngx.timer.at(ngx.worker.exiting() and 0 or interval, flush, self)
end

return _M
