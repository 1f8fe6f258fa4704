// Describes the settings whose defaults differ between an Ingress and a Gateway API route, by their effect on a request.

import type { Backend } from '@kubewire/nginx-gen'
import { proxyingOf, type RequestBranch } from '@kubewire/nginx-gen/internal'
import type { AccessAnswer } from './answer.ts'
import { assumedLabel } from './assumed-services.ts'
import type { SimulatedRuleMatch, Simulation } from './rule-match.ts'

/** These details are compared only between an Ingress and a route, and only if both have a value. */
export const movedSettingNames: readonly string[] = [
  'proxy-request-buffering',
  'proxy-redirect',
  'service-upstream',
  'hsts',
]

/** The details that `movedSettingNames` replace in such a comparison. */
export const replacedSettingNames: readonly string[] = [
  'proxy.redirectFrom',
  'proxy.redirectTo',
  'balancing.usesClusterIp',
]

/** An Ingress has no value for buffering or HSTS unless the user set one, so that a plain move changes nothing. */
export function movedSettings(
  simulation: Simulation,
  { rule, annotations = [] }: SimulatedRuleMatch,
  { trace: { outcome, responseHeaders }, features = simulation.model.plain }: RequestBranch,
  backend: Backend,
): AccessAnswer['details'] {
  if (outcome.kind !== 'proxy') return {}
  const { requestBuffering, proxyRedirect } = proxyingOf(features)
  const configMapKeys = controllerConfigMapKeys(simulation)
  const isRoute = rule?.isGatewayApiRoute === true
  const setsBuffering = isRoute || [...annotations, ...configMapKeys].includes('proxy-request-buffering')
  const setsHsts = isRoute || configMapKeys.some((key) => key.startsWith('hsts'))
  // nginx neither buffers nor rewrites for an HTTP/2 backend.
  const isHttp1 = outcome.by === 'proxy_pass'
  return {
    'proxy-request-buffering': isHttp1 && setsBuffering ? requestBuffering : undefined,
    'proxy-redirect': isHttp1 ? proxyRedirect : 'off',
    'service-upstream': String(reachesClusterIp(simulation, backend)),
    hsts:
      setsHsts && simulation.request.scheme === 'https'
        ? normalizeHsts(responseHeaders['strict-transport-security'])
        : undefined,
  }
}

export function controllerConfigMapKeys({
  snapshot,
  model,
}: Pick<Simulation, 'snapshot' | 'model'>): readonly string[] {
  const [namespace, name = ''] = (model.options.configMap ?? '').split('/')
  return Object.keys(snapshot.configMaps.get(name, namespace)?.data ?? {})
}

/** A Service that is not in the input is taken to have a cluster IP. */
function reachesClusterIp({ snapshot }: Simulation, { service: ref, usesClusterIp }: Backend): boolean {
  if (!usesClusterIp || ref === undefined) return false
  const { metadata, spec } = snapshot.services.get(ref.name, ref.namespace) ?? {}
  return metadata?.labels?.[assumedLabel] !== undefined || (spec?.clusterIP !== 'None' && spec?.type !== 'ExternalName')
}

/** The order and case of the directives do not matter (RFC 6797, 6.1). */
function normalizeHsts(header = ''): string {
  return (
    header
      .toLowerCase()
      .match(/[^;\s]+/g)
      ?.sort()
      .join(', ') ?? 'off'
  )
}
