// Builds kube-proxy's iptables rules in a single call, keeping no state between calls. The objects may come from
// manifest files that no API server has validated or assigned addresses to. So the result also reports Services without
// a cluster IP, and objects that `snapshotOf` skipped because they had no kind or were too large.

import { compareObjects, type Problem, refOf, type Service } from '@kubewire/kube-model'
import { skippedObjectErrors } from '@kubewire/kube-model/internal'
import { type BuiltRuleset, createRulesetBuilder } from './proxy/build-ruleset.ts'
import type { ProxySnapshot } from './proxy/changed-inputs.ts'
import type { ProxyOptions } from './proxy/options.ts'

/**
 * Builds kube-proxy's iptables rules for the Services and EndpointSlices in `snapshot`, in one IP family. The rules are
 * returned as data, for comparing rulesets or tracing packets. To get input for iptables-restore, use `generateRules`.
 * An invalid object does not cause an exception. It is reported in the result's `problems`.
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
  const problems = [...missingClusterIpProblems(snapshot), ...skippedObjectErrors(snapshot)]
  return problems.length === 0 ? built : { ...built, problems: [...built.problems, ...problems] }
}

/** Returns a warning for each Service whose `spec.clusterIP` is unset. ExternalName Services need no address. */
export function missingClusterIpProblems({ services }: ProxySnapshot): readonly Problem[] {
  const unaddressed = [...services].filter(lacksClusterIp).sort(compareObjects)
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

function lacksClusterIp({ spec }: Service): boolean {
  return !spec?.clusterIP && spec?.type !== 'ExternalName'
}
