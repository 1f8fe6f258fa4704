// Defines and runs a check of the demo cluster: an action, such as a curl command, and its expected output. `kubewire
// up --once` runs all checks. Without `--once`, some are printed as the "tour", a list of commands to try.

import { type DemoContext, shellQuote } from '../context.ts'
import { hasIpv6 } from '../netns.ts'
import type { DemoNetworkNamespace } from '../plan.ts'

/** One check. `Context` is what it runs against: the running demo, or the objects of a simulated cluster. */
export interface DemoCheck<Context = DemoContext> {
  /** The behaviour that is checked, as a sentence. */
  readonly name: string
  /** Returns the command or action for display. A prefix such as `[client]` names the network namespace. */
  readonly describeAction: (context: Context) => string
  /** Performs the action, and returns the output to compare with `expected`. */
  readonly perform: (context: Context) => Promise<string>
  readonly expected: string | RegExp
  /** Whether the tour shows this check. */
  readonly isInTour?: boolean
  /** Whether the action is a DNS query. Such a check runs even without root and nginx. */
  readonly isDnsQuery?: boolean
  /** Whether the check needs network namespaces and kube-proxy, which the demo has only with root. */
  readonly needsFullDemo?: boolean
  /** Whether the check sends a request to the ingress controller. */
  readonly needsIngress?: boolean
  /** Why the demo cannot check this on any machine. The check is then only listed. */
  readonly whyUnchecked?: string
  /** Returns the reason to skip the check on this machine, or `undefined` to run it. */
  readonly skipReason?: (context: Context) => Promise<string | undefined>
}

/** The result of one check. */
export interface CheckResult {
  readonly verdict: 'ok' | 'not ok' | 'skipped'
  /** A line of TAP output, such as `ok 3 - name: command → output`. */
  readonly line: string
}

/** Runs one check, numbered `testNumber` in the TAP output. An error thrown by its action counts as its output. */
export async function runCheck<Context>(
  check: DemoCheck<Context>,
  context: Context,
  testNumber: number,
): Promise<CheckResult> {
  const reason = check.whyUnchecked ?? (await check.skipReason?.(context))
  if (reason !== undefined) return { verdict: 'skipped', line: `ok ${testNumber} - ${check.name} # SKIP ${reason}` }
  const output = await check.perform(context).catch((error: unknown) => `error: ${(error as Error).message}`)
  const { expected } = check
  const isOk = isExpected(check, output)
  const verdict = isOk ? 'ok' : 'not ok'
  const expectedNote = isOk
    ? ''
    : ` (expected ${expected instanceof RegExp ? String(expected) : JSON.stringify(expected)})`
  return {
    verdict,
    line: `${verdict} ${testNumber} - ${check.name}: ${check.describeAction(context)} → ${oneLine(output)}${expectedNote}`,
  }
}

/** Reports whether an output equals the expected string or matches the expected pattern. */
export function isExpected({ expected }: Pick<DemoCheck, 'expected'>, output: string): boolean {
  return typeof expected === 'string' ? output === expected : expected.test(output)
}

/** The flags of a check that runs a program, and how its output is processed. */
export interface ProgramCheckOptions {
  readonly isInTour?: boolean
  readonly needsFullDemo?: boolean
  readonly needsIpv6?: boolean
  /** Reduces the output to the text that is compared. */
  readonly reduceOutput?: (output: string, exitCode: number) => string
  /** The shell equivalent of `reduceOutput`, shown after the command. */
  readonly shellFilter?: string
}

/**
 * Returns a check that runs a program in one of the demo's network namespaces. It compares the trimmed standard output,
 * after `reduceOutput` if that is given. Otherwise, if the program fails without output, it compares standard error.
 */
export function programCheck(
  name: string,
  networkNamespace: DemoNetworkNamespace,
  command: readonly [string, ...string[]],
  expected: string | RegExp,
  options: ProgramCheckOptions = {},
): DemoCheck {
  const { isInTour = false, needsFullDemo = false, needsIpv6 = false, reduceOutput, shellFilter } = options
  return {
    name,
    expected,
    isInTour,
    needsFullDemo,
    skipReason: async () => (needsIpv6 && !hasIpv6 ? 'this kernel has no IPv6' : undefined),
    describeAction: () =>
      `[${networkNamespace}] ${[...command.map(shellQuote), ...(shellFilter === undefined ? [] : ['|', shellFilter])].join(' ')}`,
    perform: async (context) => {
      const { stdout, stderr, exitCode = -1 } = await context.run(networkNamespace, command)
      const output = stdout.trim()
      return reduceOutput?.(output, exitCode) ?? (output === '' && exitCode !== 0 ? stderr.trim() : output)
    },
  }
}

/**
 * Calls `attempt` until its result satisfies `isDone` or the time is up. Returns the last result with the elapsed time
 * appended: `404 after 120 ms` on success, and `200, still after 5020 ms` on a timeout.
 */
export async function pollWithElapsedTime(
  attempt: () => Promise<string>,
  isDone: (output: string) => boolean,
  timeoutMs = 5000,
): Promise<string> {
  const startMs = performance.now()
  for (;;) {
    const output = await attempt()
    const tookMs = Math.round(performance.now() - startMs)
    if (isDone(output)) return `${output} after ${tookMs} ms`
    if (tookMs > timeoutMs) return `${output}, still after ${tookMs} ms`
    await new Promise((resolve) => setTimeout(resolve, 50))
  }
}

/** Options for `programCheck` that reduce the replies of the demo's mock Pods to the addresses that responded. */
export const reduceToReplyAddresses: Pick<ProgramCheckOptions, 'reduceOutput' | 'shellFilter'> = {
  reduceOutput: replyAddressesOf,
  shellFilter: "cut -d' ' -f3 | sort -u",
}

/** Returns the sorted, distinct addresses from replies of the form `NAME at ADDRESS got …`. */
export function replyAddressesOf(output: string): string {
  const addresses = output.split('\n').map((line) => line.split(' ')[2] ?? '')
  return [...new Set(addresses.filter((address) => address !== ''))].sort().join('\n')
}

/** Options that sort the output lines, for output whose order varies. */
export const reduceToSortedLines: Pick<ProgramCheckOptions, 'reduceOutput' | 'shellFilter'> = {
  reduceOutput: (output) => output.split('\n').sort().join('\n'),
  shellFilter: 'sort',
}

function oneLine(text: string): string {
  const line = text.trim().replaceAll(/\s*\n\s*/g, ' | ')
  if (line === '') return '(nothing)'
  return line.length > 300 ? `${line.slice(0, 299)}…` : line
}
