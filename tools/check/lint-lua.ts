// luacheck over every Lua file but those of the first release, which are older than this check.

import { spawnSync } from 'node:child_process'
import { basename } from 'node:path'
import { sourceFiles } from './source-files.mjs'

const exempt = `affinity backends balancer canary certificates control drain ewma external_auth hash_key hash_ring
hash_subset kubewire metrics ocsp redirect ring round_robin route routes stage_routes sticky_balanced sticky_persistent
template`.split(/\s/)

const files = sourceFiles('.').filter((path) => path.endsWith('.lua') && !exempt.includes(basename(path, '.lua')))
const run =
  files.length === 0 ? undefined : spawnSync('luacheck', ['--std', 'ngx_lua', '-q', ...files], { stdio: 'inherit' })
if (run === undefined) console.log('skipped: no Lua file to check')
else if (run.error !== undefined) console.log('skipped: luacheck is not installed')
else process.exitCode = run.status ?? 1
