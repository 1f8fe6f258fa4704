// The settings of V8's compilers and garbage collector that can change at run time. The image sets those that cannot.
// docs/performance-limits.md has the measurements.

/** What the flags depend on. */
export interface Runtime {
  readonly nodeMajor: number
  readonly cpuLimitMillicores: number | undefined
  /** The options that Node was started with. */
  readonly ownFlags: readonly string[]
}

/** Up to this limit, one optimization can use up the quota of a period, and queries then wait for the next. */
const smallLimitMillicores = 250

/** The flags to set. One that the user has given is left out, whatever its value. */
export function chooseV8Flags({ nodeMajor, cpuLimitMillicores, ownFlags }: Runtime): string[] {
  // By default the heap may grow to four times its live size, beyond a small memory limit.
  const flags = ['--heap-growing-percent=40']
  // Earlier versions lack Maglev, the cheaper of the two optimizing compilers, or have it turned off.
  if (nodeMajor >= 24) {
    // The defaults of 400 and 3,000 calls cost more than they save, for the code of a start and of a quiet server.
    flags.push('--invocation-count-for-maglev=2000', '--invocation-count-for-turbofan=30000')
    if (cpuLimitMillicores !== undefined && cpuLimitMillicores <= smallLimitMillicores)
      flags.push('--no-turbofan', '--no-maglev-inlining')
  }
  const given = new Set(ownFlags.map(settingName))
  return flags.filter((flag) => !given.has(settingName(flag)))
}

/** For example, `--no_maglev_inlining` sets `maglev-inlining`. */
function settingName(flag: string): string {
  const name = flag.replaceAll('_', '-').replace(/^--?(?:no-?)?|=.*/g, '')
  // Both say whether TurboFan runs.
  return name === 'opt' || name === 'max-opt' ? 'turbofan' : name
}
