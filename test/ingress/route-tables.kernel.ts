// Which routing tables of earlier configurations stay in nginx's dictionary of 1 MiB.

import { expect, it } from 'vitest'
import { hasLua, runLua } from './run-lua.ts'

/** Runs the steps, and lists the prefixes of the tables that are left. */
function tablesAfter(steps) {
  return runLua(`
    local dict, tables = ngx.shared.route_table, require("kubewire.route_tables")
    local function failed_reload(kibibytes)
      local file = io.open(ngx.config.prefix() .. "control/routes", "w")
      for host = 1, kibibytes do
        file:write('["h', host, '","', string.rep("x", 800), '"]', string.char(10))
      end
      file:close()
      tables.load()
    end
    local function reload(kibibytes)
      failed_reload(kibibytes)
      tables.activate()
    end
    local function a_minute_passes()
      for _, key in ipairs(dict:get_keys(0)) do
        if dict:ttl(key) > 0 and dict:ttl(key) <= 60 then
          dict:delete(key)
        end
      end
    end
    ${steps}
    for number = 1, 9 do
      if dict:get("T" .. number .. ":host:h1") then
        io.write(number)
      end
    end`)
}

it.skipIf(!hasLua).each([
  ['keeps those of the last minute', 'reload(9) reload(9) reload(9) reload(9)', '1234'],
  ['forgets those replaced earlier', 'reload(9) reload(9) a_minute_passes() reload(9) reload(9)', '234'],
  ['forgets one that no worker used', 'reload(9) failed_reload(9) reload(9)', '13'],
  ['leaves half of the room to pushes', 'reload(200) reload(200) reload(200)', '23'],
  ['gives up the older ones for a table that does not fit', 'reload(400) reload(9) reload(700)', '23'],
  ['gives up the current one last', 'reload(600) reload(600)', '2'],
])('%s', async (_, steps, expected) => {
  expect(await tablesAfter(steps)).toBe(expected)
})

/** Whether a worker of the first table compares its routes with those of the second. nginx's clock stands during a load. */
function comparesAfter({ loadSeconds, waitSeconds }) {
  return runLua(`
    local function reload(seconds)
      package.loaded["kubewire.route_tables"] = nil
      local tables = require("kubewire.route_tables")
      io.open(ngx.config.prefix() .. "control/routes", "w"):close()
      tables.load()
      os.execute("sleep " .. seconds)
      tables.activate()
      return tables
    end
    local old = reload(0)
    reload(${loadSeconds})
    os.execute("sleep ${waitSeconds}")
    ngx.update_time()
    io.write(tostring(old.successor() ~= nil))`)
}

it.skipIf(!hasLua)('lets an old worker route the requests that meet a reload, however long the load took', async () => {
  expect(await comparesAfter({ loadSeconds: 2.1, waitSeconds: 0 })).toBe('false')
})

it.skipIf(!hasLua)('makes an old worker compare its routes two seconds after the new ones start', async () => {
  expect(await comparesAfter({ loadSeconds: 0, waitSeconds: 2.1 })).toBe('true')
})
