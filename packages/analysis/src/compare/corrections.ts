// Recognizes the differences in which ingress-ts corrects a bug of ingress-nginx. `kubewire ingress compare` lists them,
// but does not fail for them.

import type { Ingress, IngressPath } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { acmeChallengePath, compareIngresses } from '@kubewire/nginx-gen/internal'
import type { InferredController } from '../cluster/controllers.ts'
import { notFoundAnswer } from '../diff/evaluate/answer.ts'
import type { ComparedSample, SampleResult } from './comparison.ts'
import type { ConfigSimulationResult } from './config-simulator.ts'
import { type DirectiveDifference, notSet } from './directive-differences.ts'
import { improvementsLink, isCanary } from './ingress-compare-context.ts'

/** How each nginx.conf handles one request. */
export interface ResultPair {
  readonly runningResult: ConfigSimulationResult
  readonly kubewireResult: ConfigSimulationResult
}

export function correction(subject: string, witness: ComparedSample): SampleResult {
  return {
    verdict: 'different',
    cause: `${subject} is corrected`,
    intended: improvementsLink,
    isCorrection: true,
    witness,
  }
}

/** The directives that ingress-nginx's template lacks. */
const addedDirectives = /^(?:(?:grpc|fastcgi)_next_upstream\w*|fastcgi_(?:\w+_timeout|buffers|\w+_size|param .*))$/

/** Reports whether the two values are those before and after the fix of a bug in ingress-nginx's template. */
export function isCorrectedDirective(
  { name, running, kubewire }: DirectiveDifference,
  { runningResult, kubewireResult }: ResultPair,
  { translation }: InferredController,
): boolean {
  const configured = translation.value.settings
  if (/^grpc_set_header (?:(?:proxy-)?connection|keep-alive|transfer-encoding|upgrade)$/.test(name))
    return kubewire === '""'
  if (name.startsWith('error_page')) return kubewire.startsWith(`${running}_cors_`)
  if (kubewireResult.isSetBySnippet(name)) return false
  if (name === 'client_body_timeout')
    return (
      running === `${configured['client-body-timeout']}s` &&
      kubewire === runningResult.collectDirectives().get('grpc_read_timeout')
    )
  if (name === 'grpc_buffer_size')
    return running === (configured['grpc-buffer-size-kb'] === 0 ? notSet : `${configured['grpc-buffer-size-kb']}k`)
  return addedDirectives.test(name) && running === notSet
}

/** Returns what is corrected, if a known bug of ingress-nginx keeps this request from its rule. */
export function findCorrectedRouting(
  host: string,
  pair: ResultPair,
  controller: InferredController,
): string | undefined {
  const rules = rulesByHost(controller)
  if (isChangedBySolver(rules.get(host) ?? [], pair)) return 'a name with an ACME solver Ingress'
  const serving = rules.get(host) ?? rules.get(host.replace(/^[^.]+/, '*')) ?? rules.get('') ?? []
  return isLostToCanary(serving, pair) ? 'a path that a canary copies' : undefined
}

interface HostRule extends IngressPath {
  readonly ingress: Ingress
  readonly isOfCanary: boolean
}

const rulesByHost = memoizeByIdentity((controller: InferredController) => {
  const rules = controller.translation.accepted.flatMap((ref) => {
    const ingress = controller.snapshot.ingresses.get(ref.name, ref.namespace) ?? {}
    const isOfCanary = isCanary(ref, controller)
    return (ingress.spec?.rules ?? []).flatMap(({ host = '', http }) =>
      (http?.paths ?? []).map((path) => ({ ...path, host, ingress, isOfCanary })),
    )
  })
  return Map.groupBy(rules, ({ host }) => host)
})

function isChangedBySolver(rules: readonly HostRule[], { runningResult, kubewireResult }: ResultPair): boolean {
  const { rulePath = '' } = kubewireResult
  // Some servers answer the challenge of one name on all their names.
  if (acmeChallengePath.test(rulePath)) return !rules.some(({ path }) => path === rulePath)
  const hasOnlySolvers = rules.length > 0 && rules.every(({ path = '' }) => acmeChallengePath.test(path))
  return hasOnlySolvers && runningResult.accessPath.answer.outcome !== 'admitted'
}

function isLostToCanary(rules: readonly HostRule[], { runningResult, kubewireResult }: ResultPair): boolean {
  const { rulePath } = kubewireResult
  if (runningResult.rulePath === rulePath && runningResult.accessPath.answer !== notFoundAnswer) return false
  const onPath = rules.filter(({ path }) => (path || '/') === rulePath)
  const main = onPath.find(({ isOfCanary }) => !isOfCanary)
  if (main === undefined) return false
  return onPath.some(
    ({ isOfCanary, backend, ingress }) =>
      isOfCanary &&
      backend?.service?.name === main.backend?.service?.name &&
      compareIngresses(ingress, main.ingress) < 0,
  )
}
