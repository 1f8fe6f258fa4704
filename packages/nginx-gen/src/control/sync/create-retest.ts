// Builds *retests*: functions that repeat the `nginx -t` test with which an object was found to be invalid. retries.ts
// runs them in the background, and puts the object back into nginx.conf once its retest passes.

import { type Ingress, keyOf } from '@kubewire/kube-model'
import type { Pipeline } from '../pipeline/pipeline.ts'
import type { ConfigCheck } from '../quarantine/confirm-suspects.ts'
import { withUnknownVariableRetry } from '../quarantine/isolate.ts'
import { isSameIngress } from '../quarantine/same-ingress.ts'
import { SubsetRenderer } from './subset-renderer.ts'
import type { CandidateConfig, ConfigTest } from './sync-port.ts'

/**
 * Returns a repeatable test of one configuration. It is a separate function so that the closure keeps only these two
 * arguments in memory, and not the caller's state.
 */
export function createRetest(test: ConfigTest, candidate: CandidateConfig): ConfigCheck {
  return () => test(candidate)
}

/**
 * Returns a repeatable test of a rejected Ingress. `failedTest` describes the test that failed: `candidate` is the
 * configuration that contains `ingress` and the Ingresses that it conflicted with. It is rendered again if one of the
 * conflicting Ingresses is changed or deleted.
 */
export function createIngressRetest(
  pipeline: Pipeline,
  test: ConfigTest,
  failedTest: {
    readonly ingress: Ingress
    readonly conflicting: readonly Ingress[]
    readonly candidate: CandidateConfig
  },
): ConfigCheck {
  const { ingressesToTranslate } = pipeline.outputs
  const { ingress } = failedTest
  let { conflicting, candidate } = failedTest
  const render = (ingresses: readonly Ingress[]): CandidateConfig => new SubsetRenderer(pipeline).render({ ingresses })
  return async () => {
    // `ingressesToTranslate` has the controller's current Ingresses, by `namespace/name`.
    const currentConflicting = conflicting.flatMap(
      (other) => ingressesToTranslate.get(keyOf(other))?.parsed.ingress ?? [],
    )
    const subset = [...currentConflicting, ingress]
    const isUnchanged = conflicting.every((other, index) => isSameIngress(other, currentConflicting[index] ?? {}))
    if (!isUnchanged) candidate = render(subset)
    conflicting = currentConflicting
    const others = ingressesToTranslate
      .entries()
      .flatMap(([key, { parsed }]) => (key === keyOf(ingress) ? [] : parsed.ingress))
    // `candidate` is already rendered from `subset`. Only the repeated test below, with another list, needs a
    // rendering.
    const candidateOf = (ingresses: readonly Ingress[]): CandidateConfig =>
      ingresses === subset ? candidate : render(ingresses)
    // One Ingress's snippet may use an nginx variable that another defines. If `subset` fails on an unknown variable,
    // this test is repeated with one of `others` that defines the variable.
    const testWithVariables = withUnknownVariableRetry(others, (ingresses) => test(candidateOf(ingresses)))
    return testWithVariables(subset)
  }
}
