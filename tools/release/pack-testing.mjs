// Before @kubewire/testing is packed: one CommonJS file with all it needs, because jest cannot require ES modules.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'esbuild'
import { bundledNotices } from '../build/bundled-packages.mjs'
import { root } from '../setup/set-up.mjs'

const dist = join(root, 'packages/testing/dist')
const { metafile } = await build({
  absWorkingDir: root,
  entryPoints: ['packages/testing/src/index.ts'],
  outfile: join(dist, 'index.cjs'),
  bundle: true,
  platform: 'node',
  target: 'node20',
  format: 'cjs',
  conditions: ['@kubewire/source'],
  minifyWhitespace: true,
  metafile: true,
  logLevel: 'warning',
})
writeFileSync(join(dist, 'index.d.cts'), "export * from './index.js'\n")
writeFileSync(join(dist, 'third-party.txt'), bundledNotices(root, Object.keys(metafile.inputs)))
