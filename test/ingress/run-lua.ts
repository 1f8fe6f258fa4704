// Runs Lua in nginx, with the data plane's modules and a routing table of 1 MiB.

import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { onTestFinished } from 'vitest'
import { runProgram } from '../harness/process.ts'

const modules = '/usr/lib/nginx/modules'
const lua = fileURLToPath(new URL('../../packages/nginx-gen/src/lua', import.meta.url))

export const hasLua = existsSync(`${modules}/ngx_http_lua_module.so`)

/** Runs `code` while nginx starts, and returns the output. */
export async function runLua(code: string): Promise<string> {
  const dir = mkdtempSync(join(tmpdir(), 'kwtest-lua-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const config = `
    load_module ${modules}/ndk_http_module.so;
    load_module ${modules}/ngx_http_lua_module.so;
    events {}
    http {
      access_log off;
      lua_package_path "${lua}/?.lua;;";
      lua_shared_dict route_table 1m;
      init_by_lua_file test.lua;
    }`
  mkdirSync(join(dir, 'control'))
  writeFileSync(join(dir, 'test.lua'), `${code}\nos.exit(0)`)
  writeFileSync(join(dir, 'nginx.conf'), config)
  const args = ['-p', dir, '-c', 'nginx.conf', '-e', 'stderr', '-g', 'daemon off; pid nginx.pid;']
  // Debian installs nginx outside the PATH of ordinary users.
  const env = { PATH: `${process.env['PATH']}:/usr/sbin` }
  const { stdout, stderr } = await runProgram({ program: 'nginx', args, env })
  return stdout + stderr
}
