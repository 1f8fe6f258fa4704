// Compares the hooks that exist only while Helm or Argo CD deploys, such as a NetworkPolicy for a migration.

import type { Input, InternalInput } from '../../input/input.ts'
import type { NamedDigests } from './compare-digests.ts'
import { guardedDigests } from './guarded-objects.ts'

/** Returns the digests of the hooks' fields on each side. Like guarded objects, hooks are not simulated. */
export function temporaryHookDigests(before: Input, after: Input): readonly [NamedDigests[], NamedDigests[]] {
  // A running cluster has none of them.
  if (before.isCluster) return [[], []]
  const asGuarded = (input: InternalInput): Input => ({
    ...input,
    guardedObjects: Object.values(input.temporaryHooks ?? {}).flat(),
  })
  return guardedDigests(asGuarded(before), asGuarded(after))
}
