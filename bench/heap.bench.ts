// Heap per Service of the informer's store, the DNS index and the proxy's model, here and in the last release.
// `pnpm bench:heap [COMMIT]` exits 1 above 110% of that release. It needs the git history and the npm registry.

import { execFileSync } from 'node:child_process'
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { releases, root } from '../test/packages/released-files.ts'
import { bundleEntry } from '../tools/build/bundle-entry.mjs'
import { pnpmCommand } from '../tools/release/pack-packages.mjs'

const maxRatio = 1.1
const entry = 'bench/heap/main.ts'

const release = process.argv[2] ?? releases().at(-1) ?? ''
const scratch = mkdtempSync(join(tmpdir(), 'kwtest-heap-'))
try {
  const archive = execFileSync('git', ['archive', release], { cwd: root, maxBuffer: 1e9 })
  execFileSync('tar', ['-x', '-C', scratch], { input: archive })
  const { program, args } = pnpmCommand(['install', '--frozen-lockfile', '--prefer-offline', '--ignore-scripts'])
  execFileSync(program, args, { cwd: scratch })
  // Today's measurement and objects, on the release's libraries.
  for (const path of [entry, 'bench/large/objects.ts']) cpSync(join(root, path), join(scratch, path))
  const released = await bundleEntry(join(scratch, entry), join(scratch, 'released'))
  const current = await bundleEntry(entry, join(scratch, 'current'))
  for (const subject of ['store', 'dns', 'proxy']) {
    const [now, before] = [bytesPerService(current, subject), bytesPerService(released, subject)]
    const isOk = now > 0 && now <= before * maxRatio
    console.log(`${isOk ? 'ok' : 'not ok'} ${subject}: ${now} bytes, ${(now / before).toFixed(2)} of ${release}`)
    if (!isOk) process.exitCode = 1
  }
} finally {
  rmSync(scratch, { recursive: true })
}

function bytesPerService(bundle: string, subject: string): number {
  return Number(execFileSync(process.execPath, ['--expose-gc', bundle, subject], { encoding: 'utf8' }))
}
