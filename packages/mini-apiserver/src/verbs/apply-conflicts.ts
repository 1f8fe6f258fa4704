// Finds the conflicts of a server-side apply for apply.ts, and words them as kube-apiserver does.
//
// An owner is one entry of `metadata.managedFields`. Its paths consist of the elements of `fieldsV1`: `f:name` for a
// field, `k:{…}` for an item of a keyed list, and `v:…` for a value in a set.

import { ApiStatusError } from '../api-status.ts'
import { type ManagedFieldPath, pathElements } from '../patch/field-paths.ts'
import type { ManagedFieldsEntry } from '../patch/managed-fields.ts'

interface FieldConflict {
  readonly owner: ManagedFieldsEntry
  readonly path: ManagedFieldPath
}

/** Returns each field that the apply sets and changes, and that another manager owns. */
export function findConflicts(
  otherEntries: readonly ManagedFieldsEntry[],
  changed: ReadonlySet<ManagedFieldPath>,
  appliedFields: ReadonlySet<ManagedFieldPath>,
): FieldConflict[] {
  return otherEntries.flatMap((owner) =>
    [...owner.fields].filter((path) => changed.has(path) && appliedFields.has(path)).map((path) => ({ owner, path })),
  )
}

/** Creates the 409 error, with one cause for each conflict. */
export function applyConflictError(conflicts: readonly FieldConflict[]): ApiStatusError {
  const causes = conflicts.map(({ owner, path }) => ({
    reason: 'FieldManagerConflict',
    message: `conflict with ${printOwner(owner)}`,
    field: printPath(path),
  }))
  const message = `Apply failed with ${causes.length} conflict${causes.length === 1 ? '' : 's'}: ${printConflicts(conflicts)}`
  return new ApiStatusError({
    code: 409,
    reason: 'Conflict',
    message,
    details: { causes },
  })
}

/** Prints a single conflict on one line, and several as a list of fields for each owner. */
function printConflicts(conflicts: readonly FieldConflict[]): string {
  const [first] = conflicts
  if (first && conflicts.length === 1) return `conflict with ${printOwner(first.owner)}: ${printPath(first.path)}`
  const fieldsByOwner = new Map<string, string[]>()
  for (const { owner, path } of conflicts) {
    const ownerText = printOwner(owner)
    fieldsByOwner.set(ownerText, [...(fieldsByOwner.get(ownerText) ?? []), printPath(path)])
  }
  return [...fieldsByOwner].map(([owner, fields]) => `conflicts with ${owner}:\n- ${fields.join('\n- ')}`).join('\n')
}

function printOwner({ manager, operation, apiVersion, subresource }: ManagedFieldsEntry): string {
  const name = JSON.stringify(manager)
  if (operation === 'Apply') return name
  const sub = subresource === '' ? '' : ` with subresource ${JSON.stringify(subresource)}`
  return `${name}${sub} using ${apiVersion}`
}

/** Formats a path as in conflict messages, such as `.spec.ports[port=80,protocol="TCP"].name`. */
export function printPath(path: ManagedFieldPath): string {
  return pathElements(path)
    .map((element) => {
      if (element.startsWith('f:')) return `.${element.slice(2)}`
      if (element.startsWith('v:')) return `[=${element.slice(2)}]`
      const keys = JSON.parse(element.slice(2)) as { [key: string]: unknown }
      const pairs = Object.entries(keys).map(([key, value]) => `${key}=${JSON.stringify(value)}`)
      return `[${pairs.join(',')}]`
    })
    .join('')
}
