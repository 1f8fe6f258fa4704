// `buildRuleset`, the non-incremental form of the ruleset builder. Unlike the daemon's input, its objects may not have
// passed through an API server, so it also reports Services without a cluster IP and skipped objects.

import { compareObjects, type Problem, refOf, type Service } from '@kubewire/kube-model'
import { skippedObjects } from '@kubewire/kube-model/internal'
import { type BuiltRuleset, createRulesetBuilder, type ProxySnapshot } from './proxy/build-ruleset.ts'
import type { ProxyOptions } from './proxy/options.ts'

/**
 * Builds kube-proxy's iptables rules for Services and EndpointSlices as data, in one IP family, for comparing or
 * tracing. To get loadable text, use `generateRules`. An invalid object does not throw: `problems` lists what got no
 * rules, such as a Service without a cluster IP.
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

/** Returns a warning for each Service without a cluster IP, except ExternalName Services. */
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
