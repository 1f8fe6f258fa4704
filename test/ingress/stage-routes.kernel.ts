// Pushes to the routing table when its dictionary of 1 MiB is full.

import { expect, it } from 'vitest'
import { hasLua, runLua } from './run-lua.ts'

it.skipIf(!hasLua).each([
  ['fails and changes nothing if the dictionary is full', true, 'no memory, b is routed'],
  ['removes it if the dictionary has room', false, 'accepted, b is not routed'],
])('a full push that omits a host %s', async (_, isFull, expected) => {
  const output = await runLua(`
    local dict, routes = ngx.shared.route_table, require("kubewire.stage_routes")
    routes.take({ whole = true, hosts = { a = "1", b = "2" } })
    if ${isFull} then
      local count = 0
      while dict:safe_set("filler" .. count + 1, "") do
        count = count + 1
      end
      -- Leave room for the lock and the "staging" key, which would otherwise evict entries.
      dict:delete("filler1")
      dict:delete("filler2")
    end
    local err = routes.take({ whole = true, hosts = { a = "1" } })
    io.write(err or "accepted", routes.table().b and ", b is routed" or ", b is not routed")`)
  expect(output).toBe(expected)
})
