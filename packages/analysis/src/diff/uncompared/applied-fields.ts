// Reads from a cluster's object which of its fields came from the files, as opposed to defaults and other controllers.
// Source: kubernetes.io, "Server-Side Apply" and "Declarative Management of Kubernetes Objects Using Configuration Files".

import type { KubeObject } from '@kubewire/kube-model'
import { fieldPath, leafDigests, parseYamlOrKeepText } from '../../input/digest.ts'
import { valuesAt } from '../../input/values-at.ts'
import { isToolKey } from './fields-to-review.ts'

/**
 * Returns a test for whether the files had set a field of `live`, given its path as in `leafDigests`.
 *
 * Client-side apply records its input in an annotation. Other tools have an entry in `managedFields`, under a name
 * that users may choose. So the manager that owns most of the fields of `files` is taken to deploy them.
 */
export function createAppliedFieldCheck(live: KubeObject, files: readonly KubeObject[]): (path: string) => boolean {
  const lastApplied = live.metadata?.annotations?.['kubectl.kubernetes.io/last-applied-configuration'] ?? ''
  const filePaths = files.flatMap(leafPathsOf)
  const [deployer] = valuesAt(live, 'metadata.managedFields.fieldsV1')
    .map((fields) => new Set(ownedPathsOf(fields, '')))
    .map((owned) => ({ owned, count: filePaths.filter((path) => isCovered(path, owned)).length }))
    .filter(({ count }) => count > 0)
    .sort((a, b) => b.count - a.count)
  const applied = new Set([...leafPathsOf(parseYamlOrKeepText(lastApplied)), ...(deployer?.owned ?? [])])
  // Flux, Argo CD and Helm add their own labels to what they apply.
  for (const key of Object.keys(live.metadata?.labels ?? {}).filter(isToolKey))
    applied.delete(fieldPath('metadata.labels', key))
  return (path) => isCovered(withoutIndexes(path), applied)
}

const withoutIndexes = (path: string): string => path.replaceAll(/\[\d+\]/g, '')

const leafPathsOf = (value: unknown): readonly string[] => Object.keys(leafDigests(value)).map(withoutIndexes)

/** An atomic list or struct is owned as a whole. Labels and annotations never are, though an empty map looks so. */
function isCovered(path: string, paths: ReadonlySet<string>): boolean {
  const parents = /\bmetadata\./.test(path) ? [] : [...path.matchAll(/[.[]/g)].map(({ index }) => path.slice(0, index))
  return [path, ...parents].some((one) => paths.has(one))
}

/** In `fieldsV1`, `f:NAME` is a field, `.` is the enclosing value itself, and any other key is an item of a list. */
function ownedPathsOf(fields: unknown, path: string): readonly string[] {
  const entries = Object.entries(fields ?? {})
  if (entries.length === 0) return [path]
  return entries.flatMap(([key, inner]) =>
    key === '.' ? [] : ownedPathsOf(inner, key.startsWith('f:') ? fieldPath(path, key.slice(2)) : path),
  )
}
