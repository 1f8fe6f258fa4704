// All checks in the order they run: changes come last.

import { snapshotOf } from '@kubewire/kube-model'
import type { Demo } from '../demo.ts'
import { readDemoInput } from '../follow-input.ts'
import { hasProgram } from '../why-no-demo.ts'
import type { DemoWorld } from '../world.ts'
import { anyClusterChecks } from './any-cluster.ts'
import { changeChecks } from './changes.ts'
import type { Check } from './check.ts'
import { dnsChecks } from './dns.ts'
import { ingressChecks } from './ingress.ts'
import { kubectlChecks } from './kubectl.ts'
import { proxyChecks } from './proxy.ts'
import { simulatedPackets, simulatedRequests } from './simulated.ts'

const checks: readonly Check[] = [
  ...dnsChecks,
  ...proxyChecks,
  ...ingressChecks.map((check) => ({ ...check, needsIngress: true })),
  ...kubectlChecks,
  ...changeChecks,
]

/** The checks for what runs: the list for `examples/shop`, made-up ones for any other folder. */
export async function checksFor({ world, api }: Demo): Promise<readonly Check[]> {
  if (!(await isShop(world))) return askable(await anyClusterChecks(world), world)
  if (world.hasNode) return askable(checks, world)
  const { objects } = readDemoInput(world.input)
  const snapshot = snapshotOf([...objects, ...api.secrets.map(({ secret }) => secret)])
  const simulated = [...simulatedPackets, ...(world.hasIngress ? [] : simulatedRequests)].map(
    ({ name, expected, asked, ask }): Check => ({
      name,
      expected,
      asked: () => asked(snapshot),
      ask: () => ask(snapshot),
    }),
  )
  return [...askable([...dnsChecks, ...ingressChecks], world), ...simulated]
}

/** The checks that the tour shows. Without a node, they are two queries and two requests, which fit one screen. */
export async function tourChecks(world: DemoWorld): Promise<readonly Check[]> {
  const isCurated = world.hasNode && (await isShop(world))
  const all = askable(isCurated ? checks : await anyClusterChecks(world), world).filter((one) => one.isInTour)
  if (world.hasNode) return all
  return [...all.filter((one) => one.isDnsQuery).slice(0, 2), ...all.filter((one) => !one.isDnsQuery).slice(0, 2)]
}

function askable(list: readonly Check[], world: DemoWorld): readonly Check[] {
  if (world.hasNode) return list.filter(({ needsIngress }) => world.hasIngress || !needsIngress)
  const noCurl = hasProgram('curl') ? undefined : 'curl is not installed'
  return list
    .filter(({ needsNode, isDnsQuery }) => isDnsQuery || (world.hasIngress && !needsNode))
    .map((check) => ({
      ...check,
      asked: () => world.commandLine(check.asked(world)),
      whyNot: async () => (check.isDnsQuery ? undefined : noCurl),
    }))
}

/** Whether the cluster is that of `examples/shop`. */
function isShop({ cluster }: DemoWorld): Promise<boolean> {
  const path = '/api/v1/namespaces/shop/services/kiosk'
  return cluster.request({ method: 'GET', path }).then(
    () => true,
    () => false,
  )
}
