// Finds the parts of the input that a change touches, so that the report lists no others as not compared.

import { deepEqual, type KubeObject } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { printObjectRef } from '../../input/environments.ts'
import type { Input, Skipped } from '../../input/input.ts'

const touchedBetween = memoizeByIdentity((before: Input['objects']) =>
  memoizeByIdentity((after: Input['objects']): readonly KubeObject[] => {
    const [old, edited] = [Map.groupBy(before, printObjectRef), Map.groupBy(after, printObjectRef)]
    const names = new Set([...old.keys(), ...edited.keys()])
    return [...names].flatMap((name) => {
      const [oldDefinitions = [], newDefinitions = []] = [old.get(name), edited.get(name)]
      return deepEqual(oldDefinitions, newDefinitions) ? [] : [...oldDefinitions, ...newDefinitions]
    })
  }),
)

/** Returns all definitions of the objects that are added, removed or edited. */
export function touchedObjects([before, after]: readonly [Input, Input]): readonly KubeObject[] {
  return touchedBetween(before.objects)(after.objects)
}

/** Returns the skipped items that are added, removed or edited. A patch that is not applied may alter any object. */
export function touchedSkipped(inputs: readonly [Input, Input]): readonly Skipped[] {
  const keyOf = ({ reason, name, id = name, digest, values }: Skipped): string =>
    JSON.stringify([reason, id, values ?? digest])
  const keysBySide = inputs.map(({ skipped = [] }) => new Set(skipped.map(keyOf)))
  return inputs
    .flatMap(({ skipped = [] }) => skipped)
    .filter(
      (one) =>
        !keysBySide.every((keys) => keys.has(keyOf(one))) ||
        (one.reason === 'patch' && touchedObjects(inputs).length > 0),
    )
}
