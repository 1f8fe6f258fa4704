// The environment for the compilers, package managers and test runners that the checks and test/packages start.
// Plain Node without dependencies.

/**
 * These programs run for seconds, and Node 20 spends half of their CPU time in V8's optimizing compiler. With these flags
 * it optimizes only hot functions. Later versions of V8 have no `--interrupt-budget`.
 */
const tuneV8 = `if (process.versions.node.startsWith('20.'))
  for (const flag of ['--interrupt-budget=1000000', '--max-inlined-bytecode-size-cumulative=100'])
    process.getBuiltinModule('v8').setFlagsFromString(flag)`

// NODE_OPTIONS does not allow the flags themselves. Unlike a file, a data URL is readable by every user.
const preload = `--import=data:text/javascript,${encodeURIComponent(tuneV8)}`

/** @type {Readonly<Record<string, string>>} */
export const toolOptions = {
  NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} ${preload}`.trim(),
  // Less garbage collection in TypeScript's native compiler and in esbuild.
  GOGC: process.env['GOGC'] ?? '400',
}
