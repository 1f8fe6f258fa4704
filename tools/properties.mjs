// `pnpm test:properties [--seed N] [--seconds N] [PATH…]`: runs the unit tests that draw random cases, on a new seed.
// `--seconds` is the time for each property.

import { spawnSync } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { sourceFiles } from './check/source-files.mjs'
import { root } from './setup/set-up.mjs'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: 'string', default: String(randomInt(2 ** 31)) },
    seconds: { type: 'string', default: '10' },
    workers: { type: 'string', default: '100%' },
  },
})
const files = sourceFiles(root)
  .filter((file) => file.endsWith('.test.ts') && !file.startsWith('tools/'))
  .filter((file) => positionals.length === 0 || positionals.some((path) => file.includes(path)))
  .filter((file) => /'fast-check'|KUBEWIRE_SEED|KUBEWIRE_FUZZ_SECONDS/.test(readFileSync(join(root, file), 'utf8')))
if (files.length === 0) {
  console.error(`no property test matches ${positionals.join(' ')}`)
  process.exit(2)
}

const words = ['--seed', values.seed, '--seconds', values.seconds, ...positionals]
const replay = `seed ${values.seed}; to repeat: pnpm test:properties ${words.join(' ')}`
console.log(replay)
const vitest = [join(root, 'node_modules/vitest/vitest.mjs'), 'run', '--project=unit', '--project=isolated']
const { status } = spawnSync(process.execPath, [...vitest, `--maxWorkers=${values.workers}`, ...files], {
  cwd: root,
  env: { ...process.env, KUBEWIRE_SEED: values.seed, KUBEWIRE_FUZZ_SECONDS: values.seconds },
  stdio: 'inherit',
})
console.log(replay)
process.exitCode = status ?? 1
