// Selects the checks of the demo cluster that `kubewire up` starts from a set of manifests. A check is an action, such
// as a dig or curl command, and its expected output.
//
// With root, the full demo runs (`isFullDemo`), with network namespaces and kube-proxy-ts. Without root, only DNS and
// the ingress controller can be reached, on loopback ports. `hasIngress` is false if the controller cannot run here.
//
//   input           with root          without root
//   examples/shop   `shopChecks`       its DNS and HTTP checks, and simulated packets
//   any other       generated checks   the generated DNS, Ingress and route checks
//
// Without the ingress controller, its checks are dropped. For examples/shop without root, they are simulated instead.
// The table describes `selectChecks`. Without root, `selectTourChecks` uses generated checks for examples/shop too.

import { snapshotOf } from '@kubewire/kube-model'
import type { DemoContext } from '../context.ts'
import type { Demo } from '../demo.ts'
import { readDemoInput } from '../read-demo-input.ts'
import { hasProgram } from '../why-no-demo.ts'
import { generateChecks } from './any-cluster.ts'
import { changeChecks } from './changes.ts'
import type { DemoCheck } from './check.ts'
import { dnsChecks } from './dns.ts'
import { ingressChecks } from './ingress.ts'
import { kubectlChecks } from './kubectl.ts'
import { proxyChecks } from './proxy.ts'
import { simulatedPacketChecks, simulatedRequestChecks } from './simulated.ts'

/** The checks that are written for the manifests in examples/shop. Those that modify the cluster come last. */
const shopChecks: readonly DemoCheck[] = [
  ...dnsChecks,
  ...proxyChecks,
  ...ingressChecks.map((check) => ({ ...check, needsIngress: true })),
  ...kubectlChecks,
  ...changeChecks,
]

/**
 * Returns the checks that `kubewire up --once` runs: the fixed list for examples/shop, or generated checks for any
 * other input. Without root, the checks of examples/shop simulate packets instead of sending them, and also simulate
 * HTTP requests if there is no ingress controller.
 */
export async function selectChecks({ context, api }: Demo): Promise<readonly DemoCheck[]> {
  if (!(await isShopExample(context))) return runnableChecks(await generateChecks(context), context)
  if (context.isFullDemo) return runnableChecks(shopChecks, context)
  const { objects } = readDemoInput(context.input)
  const snapshot = snapshotOf([...objects, ...api.generatedSecrets.map(({ secret }) => secret)])
  const simulated = [...simulatedPacketChecks, ...(context.hasIngress ? [] : simulatedRequestChecks)].map(
    ({ name, expected, describeAction, perform }): DemoCheck => ({
      name,
      expected,
      describeAction: () => describeAction(snapshot),
      perform: () => perform(snapshot),
    }),
  )
  return [...runnableChecks([...dnsChecks, ...ingressChecks], context), ...simulated]
}

/**
 * Returns the "tour": the checks that `kubewire up` prints as commands for the user to try. Without root, these are at
 * most two DNS queries and two requests, which fit on one screen.
 */
export async function selectTourChecks(context: DemoContext): Promise<readonly DemoCheck[]> {
  const usesShopChecks = context.isFullDemo && (await isShopExample(context))
  const all = runnableChecks(usesShopChecks ? shopChecks : await generateChecks(context), context).filter(
    (check) => check.isInTour || check.whyUnchecked,
  )
  if (context.isFullDemo) return all
  return [
    ...all.filter((check) => check.isDnsQuery).slice(0, 2),
    ...all.filter((check) => !check.isDnsQuery && !check.whyUnchecked).slice(0, 2),
    ...all.filter((check) => check.whyUnchecked),
  ]
}

/** Keeps the checks that can run in this demo. Without root, their commands are rewritten for loopback ports. */
function runnableChecks(checks: readonly DemoCheck[], context: DemoContext): readonly DemoCheck[] {
  if (context.isFullDemo) return checks.filter(({ needsIngress }) => context.hasIngress || !needsIngress)
  const curlSkipReason = hasProgram('curl') ? undefined : 'curl is not installed'
  return checks
    .filter(({ needsFullDemo, isDnsQuery }) => isDnsQuery || (context.hasIngress && !needsFullDemo))
    .map((check) => ({
      ...check,
      describeAction: () => context.toPasteableCommand(check.describeAction(context)),
      skipReason: async () => (check.isDnsQuery ? undefined : curlSkipReason),
    }))
}

/** Reports whether the cluster is that of `examples/shop`, by looking for its Service `shop/kiosk`. */
function isShopExample({ cluster }: DemoContext): Promise<boolean> {
  const path = '/api/v1/namespaces/shop/services/kiosk'
  return cluster.request({ method: 'GET', path }).then(
    () => true,
    () => false,
  )
}
