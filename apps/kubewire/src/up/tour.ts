// Prints the "tour" after `kubewire up` has started: commands to paste into another terminal, each with its real
// current output.

import { keyOf } from '@kubewire/kube-model'
import type { Output } from '../output/output.ts'
import { urlsOf, userObjects } from './checks/any-cluster.ts'
import { type DemoCheck, isExpected } from './checks/check.ts'
import { tourChecks } from './checks/registry.ts'
import type { Demo } from './demo.ts'
import type { DemoInput } from './follow-input.ts'
import { hasProgram } from './why-no-demo.ts'
import { type DemoWorld, shellQuote, sudoPrefix } from './world.ts'

const kubewire = process.argv[1] ?? ''
const traceLineCount = 4

/**
 * Runs the tour's commands and prints them with their output.
 *
 * @param remedy - tells the user how to get the daemons that cannot run here
 */
export async function printTour({ world, api }: Demo, output: Output, remedy: string | undefined): Promise<void> {
  const terminal = world.hasNode && sudoPrefix() === '' ? 'another terminal as root' : 'another terminal'
  const daemons = [
    'coredns-ts',
    ...(world.hasNode ? ['kube-proxy-ts'] : []),
    ...(world.hasIngress ? ['ingress-ts'] : []),
  ]
  output.data(`\nRunning: ${daemons.join(', ')}. Paste a command into ${terminal}, or edit ${world.input.path}.\n\n`)
  for (const check of await tourChecks(world)) output.data(await printCheck(check, world))
  output.data(await printTrace(world))
  if (world.hasNode) output.data(printStep("the node's rules", world.commandLine('[node] iptables-save -t nat')))
  if (hasProgram('kubectl'))
    output.data(
      printStep(
        'the objects; apply, edit and delete work too',
        `kubectl --kubeconfig ${shellQuote(api.kubeconfig)} get svc,ing -A`,
      ),
    )
  const ui = [kubewire, 'ui', ...inputFlags(world.input)]
  output.data(printStep('who may call whom, in a browser', ui.map(shellQuote).join(' ')))
  if (world.dnsAddress !== undefined) output.data(`DNS listens on ${world.dnsAddress}.\n`)
  if (remedy !== undefined) output.data(`${remedy}\n\n`)
  output.data(`Logs and the kubeconfig are in ${world.plan.stateFolder}. Ctrl-C stops the demo and removes them.\n`)
}

async function printCheck(check: DemoCheck, world: DemoWorld): Promise<string> {
  if ((await check.whyNot?.(world)) !== undefined) return ''
  const answer = await check.ask(world).catch(String)
  const title = isExpected(check, answer) ? check.name : `not as expected: ${check.name}`
  if (check.isDnsQuery && world.askDns !== undefined)
    return `# ${title}\n${check.asked(world)} → ${answer.replaceAll('\n', ' ')}\n\n`
  return printStep(title, world.commandLine(check.asked(world)), answer)
}

/** Traces a request to the first Ingress, or else a packet to the first Service. */
async function printTrace(world: DemoWorld): Promise<string> {
  const { services, ingresses } = await userObjects(world)
  const requests = ingresses.flatMap(urlsOf).map((url) => ['explain', url])
  const packets = services
    .filter(({ spec }) => spec?.clusterIP && spec.clusterIP !== 'None')
    .map((one) => [
      'proxy',
      'explain',
      '--from',
      '192.0.2.99',
      '--to',
      `service/${keyOf(one)}:${one.spec?.ports?.[0]?.port}`,
    ])
  const [traceArgs] = [...requests, ...packets]
  if (traceArgs === undefined) return ''
  const args = [kubewire, ...traceArgs, ...inputFlags(world.input)]
  const { stdout, stderr } = await world.runHere([process.execPath, ...args])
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
