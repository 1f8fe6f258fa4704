// Adds placeholders for the Services that routes name but the input lacks, and for their ReferenceGrants, so that a
// simulated request gets as far as the access checks of its rule.

import { keyOf, type Service, snapshotOf } from '@kubewire/kube-model'
import { type GatewaySnapshot, gatewayGroup } from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { gatewayRoutesOf } from './gateway-input.ts'
import type { Input } from './input.ts'

/** Returns the same input if no Service is missing. */
export const withAssumedRouteBackends: (input: Input) => Input = memoizeByIdentity((input: Input) => {
  const { snapshot } = input
  const missing = gatewayRoutesOf(snapshot).flatMap(({ kind: routeKind, metadata, spec }) =>
    (spec?.rules ?? [])
      .flatMap(({ backendRefs = [] }) => backendRefs)
      .flatMap(({ kind = 'Service', name, namespace = metadata?.namespace ?? '', port }) =>
        kind !== 'Service' || !port || snapshot.services.get(name, namespace)
          ? []
          : {
              metadata: { name, namespace },
              port,
              from: { group: gatewayGroup, kind: routeKind ?? '', namespace: metadata?.namespace ?? '' },
            },
      ),
  )
  if (missing.length === 0) return input
  const assumed = [...Map.groupBy(missing, keyOf).values()].map((references): Service => {
    const ports = [...new Set(references.map(({ port }) => port))].map((port) => ({ name: `port-${port}`, port }))
    return { apiVersion: 'v1', kind: 'Service', metadata: references[0]?.metadata ?? {}, spec: { ports } }
  })
  const grants = missing
    .filter(({ metadata, from }) => metadata.namespace !== from.namespace)
    .map(({ metadata: { name, namespace }, from }, index) => ({
      apiVersion: `${gatewayGroup}/v1`,
      kind: 'ReferenceGrant',
      metadata: { name: `kubewire-assumed-${index}`, namespace },
      spec: { from: [from], to: [{ group: '', kind: 'Service', name }] },
    }))
  const { referenceGrants }: GatewaySnapshot = snapshot
  const completed: GatewaySnapshot = snapshotOf([
    ...snapshot.services,
    ...assumed,
    ...(referenceGrants ?? []),
    ...grants,
  ])
  const added = completed.referenceGrants && { referenceGrants: completed.referenceGrants }
  return { ...input, snapshot: { ...snapshot, services: completed.services, ...added } }
})
