// Compares who issues cert-manager's certificates. Clients do not trust those of a staging or private issuer.

import type { KubeObject } from '@kubewire/kube-model'
import { leafDigests } from '../../input/digest.ts'
import { printObjectRef } from '../../input/environments.ts'
import type { Input } from '../../input/input.ts'
import { valuesAt } from '../../input/values-at.ts'
import { type ChangedValues, compareDigests, type NamedDigests } from './compare-digests.ts'

/** Compares the objects that name an issuer on both sides. A first issuer takes no certificate away. */
export function issuerChanges(before: Input, after: Input): ChangedValues {
  const [oldDigests, newDigests] = [before.objects.flatMap(issuerDigestsOf), after.objects.flatMap(issuerDigestsOf)]
  const namesIn = (side: readonly NamedDigests[]): Set<string> => new Set(side.map(([name]) => name))
  const shared = namesIn(oldDigests).intersection(namesIn(newDigests))
  const isShared = ([name]: NamedDigests): boolean => shared.has(name)
  return compareDigests(oldDigests.filter(isShared), newDigests.filter(isShared), before.harmlessValues)
}

function issuerDigestsOf(object: KubeObject): readonly NamedDigests[] {
  const annotations = Object.entries(object.metadata?.annotations ?? {}).filter(([key]) =>
    /^cert-manager\.io\/(?:cluster-)?issuer$/.test(key),
  )
  const [name, server] = object.apiVersion?.startsWith('cert-manager.io/')
    ? ['spec.issuerRef.name', 'spec.acme.server'].map((path) => valuesAt(object, path)[0])
    : []
  if (annotations.length === 0 && name === undefined && server === undefined) return []
  const spec = { issuerRef: { name }, acme: { server } }
  const decidesAccess = true
  return [[printObjectRef(object), leafDigests({ annotations: Object.fromEntries(annotations), spec }), decidesAccess]]
}
