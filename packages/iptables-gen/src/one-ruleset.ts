// The rules for objects that may not have been through an API server. The daemon's builder never meets such objects.

import { compareObjects, type Problem, refOf, type Service } from '@kubewire/kube-model'
import { skippedObjects } from '@kubewire/kube-model/internal'
import { type BuiltRuleset, createRulesetBuilder, type ProxySnapshot } from './proxy/build-ruleset.ts'
import type { ProxyOptions } from './proxy/options.ts'

/**
 * Builds the iptables rules that kube-proxy writes for these Services and EndpointSlices, in one address family.
 * It never throws: `problems` names what got no rule, such as a Service without a cluster IP.
 *
 * @example
 * ```ts
 * import { buildRuleset, printSave, proxyOptions } from '@kubewire/iptables-gen'
 * import { snapshotOf } from '@kubewire/kube-model'
 *
 * const { ruleset, problems } = buildRuleset(snapshotOf([]), proxyOptions({ family: 4, nodeName: 'node-a' }))
 * console.log(printSave(ruleset), problems)
 * ```
 */
export function buildRuleset(snapshot: ProxySnapshot, options: ProxyOptions): BuiltRuleset {
  const built = createRulesetBuilder().build(snapshot, options)
  const problems = [...unaddressedServices(snapshot), ...skippedObjects(snapshot)]
  return problems.length === 0 ? built : { ...built, problems: [...built.problems, ...problems] }
}

/** A warning for each Service without a cluster IP. */
export function unaddressedServices({ services }: ProxySnapshot): readonly Problem[] {
  const unaddressed = [...services].filter(lacksAddress).sort(compareObjects)
  return unaddressed.map(
    (service): Problem => ({
      code: 'IPT_SERVICE_NO_ADDRESS',
      severity: 'warning',
      object: refOf(service, 'Service'),
      path: 'spec.clusterIP',
      message: 'no cluster IP is set; manifestSnapshot of @kubewire/kube-model/infer assumes one, as does isPreview',
      fallback: 'the Service gets no rules',
    }),
  )
}

function lacksAddress({ spec }: Service): boolean {
  return !spec?.clusterIP && spec?.type !== 'ExternalName'
}
