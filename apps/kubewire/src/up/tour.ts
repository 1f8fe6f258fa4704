// Prints the "tour" after `kubewire up` has started: commands to paste into another terminal.

import { keyOf } from '@kubewire/kube-model'
import type { Output } from '../output/output.ts'
import { urlsOf, userObjects } from './checks/any-cluster.ts'
import { type DemoCheck, isExpected } from './checks/check.ts'
import { tourChecks } from './checks/registry.ts'
import { type DemoContext, shellQuote, sudoPrefix } from './context.ts'
import type { Demo } from './demo.ts'
import type { DemoInput } from './follow-input.ts'
import { hasProgram } from './why-no-demo.ts'

const kubewire = process.argv[1] ?? ''
const traceLineCount = 4

/**
 * Prints the tour's commands. It also runs the demo's checks and one `explain` command, and shows their output.
 *
 * @param remedy - if some daemons cannot run on this machine, a message that says how to get them running
 */
export async function printTour({ context, api }: Demo, output: Output, remedy: string | undefined): Promise<void> {
  const terminal = context.isFullDemo && sudoPrefix() === '' ? 'another terminal as root' : 'another terminal'
  const daemons = [
    'coredns-ts',
    ...(context.isFullDemo ? ['kube-proxy-ts'] : []),
    ...(context.hasIngress ? ['ingress-ts'] : []),
  ]
  output.data(`\nRunning: ${daemons.join(', ')}. Paste a command into ${terminal}, or edit ${context.input.path}.\n\n`)
  for (const check of await tourChecks(context)) output.data(await printCheck(check, context))
  output.data(await printTrace(context))
  if (context.isFullDemo) output.data(printStep("the node's rules", context.commandLine('[node] iptables-save -t nat')))
  if (hasProgram('kubectl'))
    output.data(
      printStep(
        'the objects; apply, edit and delete work too',
        `kubectl --kubeconfig ${shellQuote(api.kubeconfig)} get svc,ing -A`,
      ),
    )
  const ui = [kubewire, 'ui', ...inputFlags(context.input)]
  output.data(printStep('who may call whom, in a browser', ui.map(shellQuote).join(' ')))
  if (context.dnsAddress !== undefined) output.data(`DNS listens on ${context.dnsAddress}.\n`)
  if (remedy !== undefined) output.data(`${remedy}\n\n`)
  output.data(
    `Logs and the kubeconfig are in ${context.plan.stateDirectory}. Ctrl-C stops the demo and removes them.\n`,
  )
}

async function printCheck(check: DemoCheck, context: DemoContext): Promise<string> {
  if ((await check.skipReason?.(context)) !== undefined) return ''
  const answer = await check.perform(context).catch(String)
  const title = isExpected(check, answer) ? check.name : `not as expected: ${check.name}`
  if (check.isDnsQuery && context.queryDns !== undefined)
    return `# ${title}\n${check.describeAction(context)} → ${answer.replaceAll('\n', ' ')}\n\n`
  return printStep(title, context.commandLine(check.describeAction(context)), answer)
}

/** Traces a request to the first Ingress, or else a packet to the first Service. */
async function printTrace(context: DemoContext): Promise<string> {
  const { services, ingresses } = await userObjects(context)
  const requests = ingresses.flatMap(urlsOf).map((url) => ['explain', url])
  const packets = services
    .filter(({ spec }) => spec?.clusterIP && spec.clusterIP !== 'None')
    .map((service) => [
      'proxy',
      'explain',
      '--from',
      '192.0.2.99',
      '--to',
      `service/${keyOf(service)}:${service.spec?.ports?.[0]?.port}`,
    ])
  const [traceArgs] = [...requests, ...packets]
  if (traceArgs === undefined) return ''
  const args = [kubewire, ...traceArgs, ...inputFlags(context.input)]
  const { stdout, stderr } = await context.runOnHost([process.execPath, ...args])
  const command = `${args.map(shellQuote).join(' ')} | head -n ${traceLineCount}`
  return printStep(
    'a trace through the files, without a cluster',
    command,
    (stdout || stderr).split('\n', traceLineCount).join('\n'),
  )
}

function inputFlags({ path, env }: DemoInput): readonly string[] {
  return ['-Rf', path, ...(env ? ['--env', env] : [])]
}

function printStep(title: string, command: string, answer = ''): string {
  return `${`# ${title}\n$ ${command}\n${answer}`.trim()}\n\n`
}
