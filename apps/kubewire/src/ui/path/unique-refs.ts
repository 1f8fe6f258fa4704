// Deduplicates the object references that a card of the web UI's diagram links to.

import { type ObjectRef, printRef } from '@kubewire/kube-model'

/** Returns each object once, in order of first occurrence. */
export function uniqueRefs(refs: readonly ObjectRef[]): readonly ObjectRef[] {
  const byText = new Map<string, ObjectRef>()
  for (const ref of refs) if (!byText.has(printRef(ref))) byText.set(printRef(ref), ref)
  return [...byText.values()]
}
