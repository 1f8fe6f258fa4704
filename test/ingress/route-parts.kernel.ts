// The router's Lua in nginx, when a hostname's routes are joined between a worker's two reads.

import { expect, it } from 'vitest'
import { hasLua, runLua } from './run-lua.ts'

/** Runs `change` after the worker has read version 1 of an entry with one part, then looks the host up. */
function siteAfter(change) {
  return runLua(`
    local dict, routes, key = ngx.shared.route_table, require("kubewire.routes"), "R80 * a.test"
    routes.use("")
    dict:set("version", 1)
    dict:set("host:L80 *", '{"port":80}', 0, 1)
    dict:set("host:" .. key, '{"name":"split","parts":1,"longest":0}', 0, 1)
    dict:set("host:P1 " .. key, '{"longest":4}', 0, 1)
    routes.get(key, routes.version())
    ${change}
    local ok, site = pcall(require("kubewire.gateway_match").site, "80", "a.test", 1)
    io.write(ok and site[1].name .. " " .. site[1].longest or site)`)
}

const dropPart = 'dict:delete("host:P1 " .. key)'
const joinParts = `dict:set("host:" .. key, '{"name":"joined","longest":7}', 0, 2) dict:set("version", 2) ${dropPart}`

it.skipIf(!hasLua).each([
  ['uses the parts while they exist', '', 'split 4'],
  ['reads the latest version when a part is gone', joinParts, 'joined 7'],
  ['fails, without looping, when the latest version lacks a part', dropPart, 'a part of the routes is missing'],
])('%s', async (_, change, expected) => {
  expect(await siteAfter(change)).toContain(expected)
})
