// The CoreDNS that the benchmarks compare with.

import { lstatSync } from 'node:fs'
import { originalBinary } from '../test/harness/api-server.ts'

let hasWarned = false

/** Returns the path of CoreDNS. Warns once if it is the unoptimized build that the set-up of the tests links there. */
export function coreDnsBinary(): string {
  const path = originalBinary('coredns')
  if (!hasWarned && lstatSync(path).isSymbolicLink()) {
    hasWarned = true
    console.warn(`${path} may be the tests' unoptimized build, which flatters coredns-ts; run pnpm originals`)
  }
  return path
}
