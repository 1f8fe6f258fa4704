// Picks the fields of Gateway API objects that can affect access, but whose effect the sample requests of
// `kubewire diff` do not show. `coverage` says which objects those requests exercised.
//
// Each value is keyed by a field path or annotation name, and is only tested for equality between the old and the new
// input. `undefined` means that it need not be compared.

import type { KubeObject } from '@kubewire/kube-model'
import type { BackendTlsPolicy, Gateway, GatewayRoute, GatewaySnapshot } from '@kubewire/kube-model/gateway'
import { findCaBundle } from '@kubewire/kube-model/internal/gateway'
import { inferGatewayAccess, isAllowlistKey } from '../../input/access.ts'
import { gatewayRoutesOf } from '../../input/gateway-input.ts'
import type { Input } from '../../input/input.ts'
import { caReferencesOf } from '../../input/referenced-secrets.ts'
import { accessImpactByAnnotation, accessImpactBySetting, unsimulatedValues } from './access-impact.ts'
import type { ObjectValues } from './object-values.ts'
import type { RequestCoverage } from './request-coverage.ts'

/** The filter types whose effect on access the sample requests show. */
const simulatedFilters = ['RequestRedirect', 'CORS']

/** Returns the values to compare for each Gateway, route and BackendTLSPolicy. */
export function gatewayApiValues(input: Input, coverage: RequestCoverage): readonly ObjectValues[] {
  const snapshot: GatewaySnapshot = input.snapshot
  const policies = input.objects.filter(({ kind }) => kind === 'BackendTLSPolicy')
  return [
    ...[...(snapshot.gateways ?? [])].map((gateway) => gatewayValues(input, gateway, coverage)),
    ...gatewayRoutesOf(snapshot).map((route) => routeValues(input, route, coverage)),
    ...policies.map((object) => tlsPolicyValues(input, object)),
  ]
}

/**
 * Returns the unsimulated values of the ConfigMap that a Gateway or route (`owner`) refers to. Its keys are the names
 * of ingress-nginx annotations and settings.
 */
function referencedConfigMapValues(
  input: Input,
  owner: KubeObject,
  reference: { readonly kind?: string; readonly name: string } | undefined,
  coverage: RequestCoverage,
): ObjectValues['values'] {
  const configMap =
    reference?.kind === 'ConfigMap'
      ? input.snapshot.configMaps.get(reference.name, owner.metadata?.namespace)
      : undefined
  // `isAllowlistKey` recognizes the other names of source range allowlists, such as `load-balancer-source-ranges`.
  const accessImpactOf = (key: string): string | undefined =>
    accessImpactByAnnotation.get(key) ??
    accessImpactBySetting.get(key) ??
    (isAllowlistKey(key) ? 'simulated' : undefined)
  return unsimulatedValues(
    input,
    owner,
    Object.entries(configMap?.data ?? {}),
    accessImpactOf,
    coverage.isUntested(owner),
  )
}

function gatewayValues(input: Input, object: Gateway, coverage: RequestCoverage): ObjectValues {
  const { gatewayClassName, tls, addresses, infrastructure, listeners = [] } = object.spec ?? {}
  const caBundles = caBundleValues(input, object)
  const options = listeners.flatMap((listener) => listener.tls?.options ?? [])
  const values = {
    ...referencedConfigMapValues(input, object, infrastructure?.parametersRef, coverage),
    'spec.gatewayClassName': coverage.isOnBothSides(object) ? gatewayClassName : undefined,
    'spec.listeners': coverage.hasRoutesElsewhere(object) ? listeners : undefined,
    // From its own parameters or those of its class. It decides, like the annotations, which load balancer it gets.
    'load-balancer-class': inferGatewayAccess(input.snapshot, object).loadBalancerClass,
    'spec.addresses': addresses,
    'spec.tls': tls && [tls, caBundles],
    'spec.infrastructure.annotations': infrastructure?.annotations,
    // A ConfigMap is compared by its contents instead, through `referencedConfigMapValues` above.
    'spec.infrastructure.parametersRef':
      infrastructure?.parametersRef?.kind === 'ConfigMap' ? undefined : infrastructure?.parametersRef,
    'spec.listeners[*].tls.options': options.length > 0 ? options : undefined,
  }
  return { object, values }
}

function tlsPolicyValues(input: Input, object: BackendTlsPolicy): ObjectValues {
  const caBundles = caBundleValues(input, object)
  const values = {
    spec: object.spec,
    'spec.validation.caCertificateRefs': caBundles.some(Boolean) ? caBundles : undefined,
  }
  return { object, values }
}

function caBundleValues({ snapshot }: Input, owner: KubeObject): readonly unknown[] {
  return caReferencesOf(owner).map(
    ({ kind = 'ConfigMap', name, namespace = owner.metadata?.namespace ?? 'default' }) =>
      findCaBundle(snapshot, { kind, name, namespace })?.data,
  )
}

/** Each filter is compared together with its rule's `matches`, so that moving it to another rule is a change. */
function routeValues(input: Input, object: GatewayRoute, coverage: RequestCoverage): ObjectValues {
  const { rules = [] } = object.spec ?? {}
  const values: Record<string, unknown[]> = {}
  const add = (path: string, value: unknown): void => {
    values[path] = [...(values[path] ?? []), value]
  }
  for (const { matches, filters = [], backendRefs = [] } of rules)
    for (const filter of [...filters, ...backendRefs.flatMap((one) => one.filters ?? [])]) {
      // A rewrite of only the path is simulated too.
      const isSimulated = simulatedFilters.includes(filter.type) || (filter.urlRewrite && !filter.urlRewrite.hostname)
      if (filter.extensionRef?.kind === 'ConfigMap')
        for (const [key, value] of Object.entries(
          referencedConfigMapValues(input, object, filter.extensionRef, coverage),
        ))
          add(key, [matches, value])
      else if (!isSimulated) add(`filters.${filter.type}`, [matches, filter])
    }
  if (coverage.hasUnreachedRule(object)) add('spec.rules', rules)
  return { object, values }
}
