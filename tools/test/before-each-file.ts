// Vitest runs this in the worker before each test file. It resets the state that files in one process share, and
// measures the file's CPU time for count-reporter.ts.

import { existsSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { afterAll, vi } from 'vitest'
import './reduce-overhead.ts'

declare module 'vitest' {
  interface TaskMeta {
    cpuSeconds?: number
  }
}

// Tests name files relative to the checkout, also when vitest was started inside a package.
process.chdir(fileURLToPath(new URL('../..', import.meta.url)))

const startSeconds = cpuSeconds()
// biome-ignore lint/correctness/noEmptyPattern: vitest requires a destructuring pattern as the first parameter.
afterAll(({}, file) => {
  vi.useRealTimers()
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
  vi.unstubAllGlobals()
  file.meta.cpuSeconds = cpuSeconds() - startSeconds
})

/** The CPU time of this process, and on Linux also that of the child processes that it has waited for. */
function cpuSeconds(): number {
  const { user, system } = process.cpuUsage()
  const own = (user + system) / 1e6
  if (!existsSync('/proc/self/stat')) return own
  // proc(5): cutime and cstime are fields 16 and 17, in hundredths of a second. Field 2 is the command, in parentheses.
  const fromField3 = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)?.split(' ') ?? []
  return own + (Number(fromField3[13]) + Number(fromField3[14])) / 100
}
