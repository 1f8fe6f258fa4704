// Prints the "tour" after `kubewire up` has started its demo cluster: commands to paste into another terminal.
//
// Most commands come from the demo's checks, each of which is a command, such as dig or curl, with an expected output.
// Only the full demo (`isFullDemo`), which needs root, has network namespaces and kube-proxy's rules.
// `toPasteableCommand` makes a command ready to paste, by replacing a prefix such as `[node]` with `ip netns exec` for
// that namespace.

import { keyOf } from '@kubewire/kube-model'
import type { Output } from '../output/output.ts'
import { listUserObjects } from './checks/any-cluster.ts'
import { type DemoCheck, isExpected } from './checks/check.ts'
import { sampleUrlsOf } from './checks/generated-ingress-checks.ts'
import { selectTourChecks } from './checks/registry.ts'
import { type DemoContext, shellQuote, sudoPrefix } from './context.ts'
import type { Demo } from './demo.ts'
import type { DemoInput } from './read-demo-input.ts'
import { hasProgram } from './why-no-demo.ts'

const cliPath = process.argv[1] ?? ''
const traceLineCount = 4

/**
 * Prints the tour's commands. It runs the checks selected for the tour and one `explain` command, to show their output.
 *
 * @param remedy - if some daemons cannot run on this machine, a message that says how to get them running
 */
export async function printTour({ context, api }: Demo, output: Output, remedy: string | undefined): Promise<void> {
  // If the demo was started with sudo, the printed commands include `sudo`, so the terminal need not be root.
  const terminal = context.isFullDemo && sudoPrefix() === '' ? 'another terminal as root' : 'another terminal'
  const daemons = [
    'coredns-ts',
    ...(context.isFullDemo ? ['kube-proxy-ts'] : []),
    ...(context.hasIngress ? ['ingress-ts'] : []),
  ]
  output.writeStdout(
    `\nRunning: ${daemons.join(', ')}. Paste a command into ${terminal}, or edit ${context.input.path}.\n\n`,
  )
  for (const check of await selectTourChecks(context)) output.writeStdout(await runAndFormatCheck(check, context))
  output.writeStdout(await runAndFormatTrace(context))
  if (context.isFullDemo)
    output.writeStdout(formatTourStep("the node's rules", context.toPasteableCommand('[node] iptables-save -t nat')))
  if (hasProgram('kubectl'))
    output.writeStdout(
      formatTourStep(
        'the objects; apply, edit and delete work too',
        `kubectl --kubeconfig ${shellQuote(api.kubeconfigPath)} get svc,ing -A`,
      ),
    )
  const ui = [cliPath, 'ui', ...inputFlags(context.input)]
  output.writeStdout(formatTourStep('who may call whom, in a browser', ui.map(shellQuote).join(' ')))
  if (context.dnsAddress !== undefined) output.writeStdout(`DNS listens on ${context.dnsAddress}.\n`)
  if (remedy !== undefined) output.writeStdout(`${remedy}\n\n`)
  output.writeStdout(
    `Logs and the kubeconfig are in ${context.layout.stateDirectory}. Ctrl-C stops the demo and removes them.\n`,
  )
}

async function runAndFormatCheck(check: DemoCheck, context: DemoContext): Promise<string> {
  if (check.whyUnchecked !== undefined) return `# not checked: ${check.name}: ${check.whyUnchecked}\n\n`
  if ((await check.skipReason?.(context)) !== undefined) return ''
  const commandOutput = await check.perform(context).catch(String)
  const title = isExpected(check, commandOutput) ? check.name : `not as expected: ${check.name}`
  // `queryDns` is a built-in client that replaces a missing dig, so there is no command to paste.
  if (check.isDnsQuery && context.queryDns !== undefined)
    return `# ${title}\n${check.describeAction(context)} → ${commandOutput.replaceAll('\n', ' ')}\n\n`
  return formatTourStep(title, context.toPasteableCommand(check.describeAction(context)), commandOutput)
}

/** Simulates a request to the first Ingress URL, or else a packet to the first Service that has a cluster IP. */
async function runAndFormatTrace(context: DemoContext): Promise<string> {
  const { services, ingresses } = await listUserObjects(context)
  const requests = ingresses.flatMap(sampleUrlsOf).map((url) => ['explain', url])
  const packets = services
    .filter(({ spec }) => spec?.clusterIP && spec.clusterIP !== 'None')
    .map((service) => [
      'proxy',
      'explain',
      '--from',
      // The address of the demo's external client.
      '192.0.2.99',
      '--to',
      `service/${keyOf(service)}:${service.spec?.ports?.[0]?.port}`,
    ])
  const [traceArgs] = [...requests, ...packets]
  if (traceArgs === undefined) return ''
  const args = [cliPath, ...traceArgs, ...inputFlags(context.input)]
  const { stdout, stderr } = await context.runOnHost([process.execPath, ...args])
  const command = `${args.map(shellQuote).join(' ')} | head -n ${traceLineCount}`
  return formatTourStep(
    'a trace through the files, without a cluster',
    command,
    (stdout || stderr).split('\n', traceLineCount).join('\n'),
  )
}

/** Returns the flags that make another command read the demo's manifests. `-R` includes subdirectories. */
function inputFlags({ path, env, isKustomization, helm }: DemoInput): readonly string[] {
  const { values = [], set = [], release = 'release-name' } = helm ?? {}
  return [
    isKustomization ? '-k' : '-Rf',
    path,
    ...(env ? ['--env', env] : []),
    ...values.flatMap((file) => ['--values', file]),
    ...set.flatMap((pair) => ['--set', pair]),
    ...(release === 'release-name' ? [] : ['--release', release]),
  ]
}

function formatTourStep(title: string, command: string, commandOutput = ''): string {
  return `${`# ${title}\n$ ${command}\n${commandOutput}`.trim()}\n\n`
}
