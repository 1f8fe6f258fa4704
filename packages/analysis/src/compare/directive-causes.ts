// Explains why an nginx directive differs between a running ingress-nginx and ingress-ts (Kubewire's ingress
// controller), for `kubewire ingress compare`. A result's `witness` is the example that the report shows.

import { settings } from '@kubewire/nginx-gen/internal'
import type { InferredController } from '../cluster/controllers.ts'
import { attributeToVersionChanges, type ComparedSample, type SampleResult } from './comparison.ts'
import type { ConfigSimulationResult } from './config-simulator.ts'
import type { DirectiveDifference } from './directive-differences.ts'
import { type IngressCompareContext, improvementsLink, isCanary } from './ingress-compare-context.ts'

/**
 * The ConfigMap keys, annotations or flags to check when a directive differs, where the directive's name does not
 * suggest them.
 */
const settingsByDirective = new Map([
  ['client_max_body_size', 'proxy-body-size'],
  ['listen', 'use-proxy-protocol, --http-port and --https-port'],
  ['real_ip_header', 'use-forwarded-headers and use-proxy-protocol'],
  ['set_real_ip_from', 'proxy-real-ip-cidr'],
  ['proxy_intercept_errors', 'custom-http-errors'],
  ['limit_req', 'limit-rps and limit-rpm'],
])

/**
 * Determines why a directive or setting differs, and which ConfigMap key to check. With `runningResult`, which is how
 * ingress-nginx handles the request, it also recognizes intended improvements.
 */
export function explainDirectiveDifference(
  { name, ...values }: DirectiveDifference,
  sample: Pick<ComparedSample, 'subject' | 'question'>,
  context: IngressCompareContext,
  runningResult?: ConfigSimulationResult,
): SampleResult {
  const witness = { ...sample, ...values }
  if (runningResult && isImprovement(name, runningResult, context))
    return { verdict: 'different', cause: `${name} is corrected`, intended: improvementsLink, witness }
  // Guess the ConfigMap key from the directive's name: `ssl_ciphers` gives `ssl-ciphers`.
  const candidateKeys = ['', 'use-', 'enable-'].map((prefix) => prefix + name.replaceAll('_', '-'))
  const key = settingsByDirective.get(name) ?? candidateKeys.find((one) => Object.hasOwn(settings, one))
  return {
    verdict: 'different',
    cause: `${name} differs`,
    ...(key && { fix: `check ${key}` }),
    ...attributeToVersionChanges([...context.versionChanges.keys()].filter(({ symptoms }) => symptoms?.test(name))),
    witness,
  }
}

/**
 * Reports whether a directive differs because of a documented improvement of ingress-ts. There are three cases:
 * ingress-nginx lacks an error page on a path with a sign-in page, the path belongs to a canary Ingress, or
 * ingress-nginx sets a globally configured request header twice.
 */
function isImprovement(
  directiveName: string,
  runningResult: ConfigSimulationResult,
  context: InferredController,
): boolean {
  if (directiveName.startsWith('error_page'))
    return (
      Boolean(runningResult.accessPath.answer.details?.['sign-in page']) &&
      !runningResult.collectDirectives().has(directiveName)
    )
  if (isCanary(runningResult.matchedIngress, context)) return true
  const isGlobalHeader = context.translation.value.global.requestHeaders.some(
    ([header]) => directiveName === `proxy_set_header ${header.toLowerCase()}`,
  )
  // The values of a repeated directive are joined with `; `.
  return isGlobalHeader && runningResult.collectDirectives().get(directiveName)?.includes('; ') === true
}
