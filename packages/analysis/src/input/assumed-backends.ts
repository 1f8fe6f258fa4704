// Adds placeholders for the Services that routes name but the input lacks, so that a simulated request gets as far as
// the access checks of its rule.

import { groupBy, keyOf, type Service, snapshotOf } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { gatewayRoutesOf } from './gateway-input.ts'
import type { Input } from './input.ts'

/** Returns the same input if no Service is missing. */
export const withAssumedRouteBackends: (input: Input) => Input = memoizeByIdentity((input: Input) => {
  const { snapshot } = input
  const missing = gatewayRoutesOf(snapshot).flatMap(({ metadata, spec }) =>
    (spec?.rules ?? [])
      .flatMap(({ backendRefs = [] }) => backendRefs)
      .flatMap(({ kind = 'Service', name, namespace = metadata?.namespace ?? '', port }) =>
        kind !== 'Service' || !port || snapshot.services.get(name, namespace)
          ? []
          : { metadata: { name, namespace }, port },
      ),
  )
  if (missing.length === 0) return input
  const assumed = [...groupBy(missing, keyOf).values()].map((references): Service => {
    const ports = [...new Set(references.map(({ port }) => port))].map((port) => ({ name: `port-${port}`, port }))
    return { apiVersion: 'v1', kind: 'Service', metadata: references[0]?.metadata ?? {}, spec: { ports } }
  })
  return { ...input, snapshot: { ...snapshot, services: snapshotOf([...snapshot.services, ...assumed]).services } }
})
