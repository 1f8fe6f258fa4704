// Selects the checks that `kubewire up` runs or shows, depending on the input and on what this machine can run. Checks
// that modify the cluster come last. `world.hasNode` marks the full demo, which needs root and has network namespaces
// and kube-proxy-ts.

import { snapshotOf } from '@kubewire/kube-model'
import type { Demo } from '../demo.ts'
import { readDemoInput } from '../follow-input.ts'
import { hasProgram } from '../why-no-demo.ts'
import type { DemoWorld } from '../world.ts'
import { anyClusterChecks } from './any-cluster.ts'
import { changeChecks } from './changes.ts'
import type { DemoCheck } from './check.ts'
import { dnsChecks } from './dns.ts'
import { ingressChecks } from './ingress.ts'
import { kubectlChecks } from './kubectl.ts'
import { proxyChecks } from './proxy.ts'
import { simulatedPackets, simulatedRequests } from './simulated.ts'

const checks: readonly DemoCheck[] = [
  ...dnsChecks,
  ...proxyChecks,
  ...ingressChecks.map((check) => ({ ...check, needsIngress: true })),
  ...kubectlChecks,
  ...changeChecks,
]

/**
 * Returns the checks for `--once`: the fixed list for `examples/shop`, or generated checks for any other input. If a
 * daemon cannot run here, examples/shop gets simulated checks in its place.
 */
export async function checksFor({ world, api }: Demo): Promise<readonly DemoCheck[]> {
  if (!(await isShop(world))) return runnableChecks(await anyClusterChecks(world), world)
  if (world.hasNode) return runnableChecks(checks, world)
  const { objects } = readDemoInput(world.input)
  const snapshot = snapshotOf([...objects, ...api.secrets.map(({ secret }) => secret)])
  const simulated = [...simulatedPackets, ...(world.hasIngress ? [] : simulatedRequests)].map(
    ({ name, expected, asked, ask }): DemoCheck => ({
      name,
      expected,
      asked: () => asked(snapshot),
      ask: () => ask(snapshot),
    }),
  )
  return [...runnableChecks([...dnsChecks, ...ingressChecks], world), ...simulated]
}

/**
 * Returns the checks that `kubewire up` prints as commands to try. Without root, these are at most two DNS queries and
 * two requests, which fit on one screen.
 */
export async function tourChecks(world: DemoWorld): Promise<readonly DemoCheck[]> {
  const isCurated = world.hasNode && (await isShop(world))
  const all = runnableChecks(isCurated ? checks : await anyClusterChecks(world), world).filter((one) => one.isInTour)
  if (world.hasNode) return all
  return [...all.filter((one) => one.isDnsQuery).slice(0, 2), ...all.filter((one) => !one.isDnsQuery).slice(0, 2)]
}

/** Keeps the checks that can run in this demo. Without root, their commands are rewritten for loopback ports. */
function runnableChecks(list: readonly DemoCheck[], world: DemoWorld): readonly DemoCheck[] {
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

/** Reports whether the cluster is that of `examples/shop`, by looking for its Service `shop/kiosk`. */
function isShop({ cluster }: DemoWorld): Promise<boolean> {
  const path = '/api/v1/namespaces/shop/services/kiosk'
  return cluster.request({ method: 'GET', path }).then(
    () => true,
    () => false,
  )
}
