// Finds the rules that miss their Service only because one of the two has no namespace of its own. `kubectl apply -n`
// or `helm install --namespace` would put both into one namespace.

import { type ObjectRef, printRef, refOf } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { printObjectRef } from '../../input/environments.ts'
import type { Input } from '../../input/input.ts'
import { listPublications } from './publications.ts'

export interface MisplacedService {
  /** The Ingress or route. */
  readonly owner: ObjectRef
  /** The Service that it names, which is missing. */
  readonly wanted: ObjectRef
  /** The Service of that name in the input. */
  readonly found: ObjectRef
  /** The default namespace with which the rule would lead to `found`. */
  readonly namespace: string
}

export const findMisplacedServices: (input: Input) => readonly MisplacedService[] = memoizeByIdentity(
  (input: Input) => {
    const { objects, snapshot, templates = [] } = input
    // A chart that is rendered without a namespace prints `default`.
    const mayPrintDefault = templates.some(({ text }) => text.includes('.Release.Namespace'))
    const unplaced = new Set(
      objects
        .filter(({ metadata }) => !metadata?.namespace || (mayPrintDefault && metadata.namespace === 'default'))
        .map(printObjectRef),
    )
    const byName = Map.groupBy(
      [...snapshot.services].map((one) => refOf(one, 'Service')),
      ({ name }) => name,
    )
    return listPublications(input)
      .filter(({ service }) => snapshot.services.get(service.name, service.namespace) === undefined)
      .flatMap(({ owner, service: wanted }) =>
        (byName.get(wanted.name) ?? []).flatMap((found) => {
          const isOwnerUnplaced = unplaced.has(printRef(owner)) && wanted.namespace === owner.namespace
          const namespace = unplaced.has(printRef(found)) ? wanted.namespace : isOwnerUnplaced && found.namespace
          return namespace ? { owner, wanted, found, namespace } : []
        }),
      )
  },
)
