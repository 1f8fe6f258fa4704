// Builds the finding for a Service without ready endpoints, for two lint rules. Such a Service may be broken, or its
// Pods may just be defined elsewhere.

import type { ClusterSnapshot, KubeObject, Service } from '@kubewire/kube-model'
import { podIndex } from '../input/pod-index.ts'
import { findSelectorNearMatch } from '../input/selector-miss.ts'
import { endpointSlicesOf } from '../input/slices-of.ts'
import { finding, type LintFinding } from './lint-rule.ts'

/**
 * Returns a function that creates the finding for a Service. The finding has `message`, followed by a hint about the
 * workload that comes closest to matching the selector, if there is one.
 */
export function noEndpointsFindingBuilder(
  snapshot: ClusterSnapshot,
  objects: readonly KubeObject[],
  message: string,
): (service: Service) => LintFinding {
  return (service) => {
    const nearMatch = findSelectorNearMatch(podIndex(objects), service)
    const hint = nearMatch === undefined ? '' : `; ${nearMatch.description}`
    // If the selector is clearly wrong or the Service has EndpointSlices, the finding holds even for a partial input.
    if (nearMatch?.isSelectorWrong || endpointSlicesOf(snapshot, service).length > 0)
      return finding(service, 'spec.selector', message + hint)
    // Otherwise the Pods may be defined elsewhere. If the linted files may not describe the whole cluster, the linter
    // reports the last argument instead, as a mere note.
    return finding(
      service,
      'spec.selector',
      message + hint,
      `endpoints not known: the files define no running Pod for it; an operator or another repository may${hint}`,
    )
  }
}
