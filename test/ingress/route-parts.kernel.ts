// The router's Lua in nginx, when a hostname's routes are joined between a worker's two reads.

import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, it, onTestFinished } from 'vitest'
import { runProgram } from '../harness/process.ts'

const modules = '/usr/lib/nginx/modules'
const lua = fileURLToPath(new URL('../../packages/nginx-gen/src/lua', import.meta.url))

/** Runs `change` after the worker has read version 1 of an entry with one part, then looks the host up. */
async function siteAfter(change) {
  const dir = mkdtempSync(join(tmpdir(), 'kwtest-parts-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const config = `
    load_module ${modules}/ndk_http_module.so;
    load_module ${modules}/ngx_http_lua_module.so;
    events {}
    http {
      access_log off;
      lua_package_path "${lua}/?.lua;;";
      lua_shared_dict route_table 1m;
      init_by_lua_block {
        local dict, routes, key = ngx.shared.route_table, require("kubewire.routes"), "R80 * a.test"
        routes.use("")
        dict:set("version", 1)
        dict:set("host:L80 *", '{"port":80}', 0, 1)
        dict:set("host:" .. key, '{"name":"split","parts":1,"longest":0}', 0, 1)
        dict:set("host:P1 " .. key, '{"longest":4}', 0, 1)
        routes.get(key, routes.version())
        ${change}
        local ok, site = pcall(require("kubewire.gateway_match").site, "80", "a.test", 1)
        io.write(ok and site[1].name .. " " .. site[1].longest or site)
        os.exit(0)
      }
    }`
  writeFileSync(join(dir, 'nginx.conf'), config)
  const args = ['-p', dir, '-c', 'nginx.conf', '-e', 'stderr', '-g', 'daemon off; pid nginx.pid;']
  // Debian installs nginx outside the PATH of ordinary users.
  const env = { PATH: `${process.env['PATH']}:/usr/sbin` }
  const { stdout, stderr } = await runProgram({ program: 'nginx', args, env })
  return stdout + stderr
}

const dropPart = 'dict:delete("host:P1 " .. key)'
const joinParts = `dict:set("host:" .. key, '{"name":"joined","longest":7}', 0, 2) dict:set("version", 2) ${dropPart}`

it.skipIf(!existsSync(`${modules}/ngx_http_lua_module.so`)).each([
  ['uses the parts while they exist', '', 'split 4'],
  ['reads the latest version when a part is gone', joinParts, 'joined 7'],
  ['fails, without looping, when the latest version lacks a part', dropPart, 'a part of the routes is missing'],
])('%s', async (_, change, expected) => {
  expect(await siteAfter(change)).toContain(expected)
})
