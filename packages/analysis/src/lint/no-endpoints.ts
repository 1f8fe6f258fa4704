// Builds the finding for a Service without ready endpoints, for two lint rules. Such a Service may be broken, or its
// Pods may just be defined elsewhere.

import type { ClusterSnapshot, KubeObject, Service } from '@kubewire/kube-model'
import { podIndex } from '../input/pod-index.ts'
import { selectorMiss } from '../input/selector-miss.ts'
import { slicesOf } from '../input/slices-of.ts'
import { finding, type LintFinding } from './lint-rule.ts'

/**
 * Returns a function that creates the finding for a Service. If the input may be incomplete, the finding is only a
 * note, because the Pods may be defined elsewhere. That does not apply if the Service has EndpointSlices, or if its
 * selector is clearly wrong.
 */
export function noEndpointsFinding(
  snapshot: ClusterSnapshot,
  objects: readonly KubeObject[],
  message: string,
): (service: Service) => LintFinding {
  return (service) => {
    const nearMatch = selectorMiss(podIndex(objects), service)
    const hint = nearMatch === undefined ? '' : `; ${nearMatch.text}`
    if (nearMatch?.isCertain || slicesOf(snapshot, service).length > 0)
      return finding(service, 'spec.selector', message + hint)
    // The last argument is the text of the note that replaces the finding if the input may be incomplete.
    return finding(
      service,
      'spec.selector',
      message + hint,
      `endpoints not known: the files define no running Pod for it; an operator or another repository may${hint}`,
    )
  }
}
