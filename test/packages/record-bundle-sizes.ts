// `pnpm bundle-sizes`: records the current sizes as the base of the bundle size limits.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { bundleProgram, programs, sizesPath } from './bundle-programs.ts'

const scratch = mkdtempSync(join(tmpdir(), 'kwtest-bundles-'))
try {
  const sizesKb: Record<string, number> = {}
  for (const program of programs)
    sizesKb[program.entry] = await bundleProgram(program, 'esm', join(scratch, 'main.mjs'))
  writeFileSync(sizesPath, `${JSON.stringify(sizesKb, undefined, 2)}\n`)
} finally {
  rmSync(scratch, { recursive: true })
}
