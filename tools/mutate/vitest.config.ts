// The tests of one run of `pnpm test:mutations`, which lists them in KUBEWIRE_MUTATE_TESTS.

import { defineConfig } from 'vitest/config'
import { fromSource } from '../test/from-source.ts'

export default defineConfig({
  ...fromSource,
  test: {
    // One file starts the runner, which loads them all.
    include: JSON.parse(process.env['KUBEWIRE_MUTATE_TESTS'] ?? '[]').slice(0, 1),
    runner: './tools/mutate/mutant-runner.ts',
    pool: 'threads',
    reporters: [],
    silent: true,
    // A test that never ends keeps its place.
    maxConcurrency: 10_000,
    testTimeout: 180_000,
    globalSetup: './tools/setup/known-programs.ts',
  },
})
