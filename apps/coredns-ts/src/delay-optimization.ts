// V8's optimizing compilers run on other threads, but under the same CPU limit as the queries.

import { setFlagsFromString } from 'node:v8'

/**
 * By default a function is optimized after about 400 calls and again after 3,000, which for most of the code of a start
 * and of a quiet server costs more than it saves. Code that stays busy is still optimized.
 */
export function delayOptimization(): void {
  // Earlier versions lack Maglev, the first of the two compilers, or have it turned off.
  if (Number.parseInt(process.versions.node, 10) < 24) return
  setFlagsFromString('--invocation-count-for-maglev=2000')
  setFlagsFromString('--invocation-count-for-turbofan=30000')
}
