// How tests resolve imports, in `npm test` and in `pnpm test:mutations`.

import { fileURLToPath } from 'node:url'
import type { ViteUserConfig } from 'vitest/config'

// Everything runs from source: the condition below maps `@kubewire/*` to `src/*.ts`, so no test needs a build.
const conditions = ['@kubewire/source', 'node', 'import', 'module', 'default']

export const fromSource: ViteUserConfig = {
  resolve: { conditions, alias: { 'fast-check': fileURLToPath(new URL('seeded-fast-check.ts', import.meta.url)) } },
  ssr: { resolve: { conditions, externalConditions: conditions } },
}
