// Picks the fields of an unread file or template whose edits need review: those that decide what a kustomization deploys,
// and those that `fieldsToReview` returns for its objects.

import type { KubeObject } from '@kubewire/kube-model'
import { decodeDocuments } from '@kubewire/kube-model/manifest'
import { digestOf, leafDigests } from '../../input/digest.ts'
import { valuesAt } from '../../input/values-at.ts'
import type { DigestsByPath } from './compare-digests.ts'
import { unreadScope } from './field-scopes.ts'
import { releaseLabels } from './field-tables.ts'
import { fieldsToReview } from './fields-to-review.ts'
import { assignmentsToReview, templateLinesToReview } from './template-lines.ts'

const kustomizationFields = [
  ...['resources', 'bases', 'components', 'helmCharts', 'patches.path', 'patchesJson6902.path'],
  ...['namespace', 'namePrefix', 'nameSuffix'],
]

export const isKustomizationFile = (id: string): boolean => /(?:^|\/)kustomization\.ya?ml$/.test(id)

/** A field's path without list indexes, and its value. The empty path stands for a whole object or kustomization. */
type Field = readonly [path: string, value: unknown]

/** Returns a digest of the values of each such field, which does not depend on their order in the file. */
export function deployedFieldsOf(id: string, text = ''): DigestsByPath {
  const valuesIn = (part: string): readonly unknown[] =>
    decodeDocuments(part).flatMap((document) => ('value' in document ? [document.value] : []))
  const fieldsOfDocument = (part: string): readonly Field[] => {
    const values = valuesIn(part)
    return values.length === 0 || isTemplate(part, values)
      ? templateLinesToReview(part)
      : [...values, ...valuesAt(values, 'items')].flatMap(fieldsOfObject)
  }
  const documents = text.split(/^---(?= |\r?$)/m)
  const fields = isKustomizationFile(id)
    ? valuesIn(text)
        .flatMap(fieldsOfKustomization)
        .map((value): Field => ['', value])
    : [...documents.flatMap(fieldsOfDocument), ...assignmentsToReview(documents)]
  const byPath = [...Map.groupBy(fields, ([path]) => path)]
  return Object.fromEntries(byPath.map(([path, all]) => [path, digestOf(all.map(digestOf).sort())]))
}

/** Reports whether a manifest has template actions outside its strings, so that it is not the YAML that it renders. */
function isTemplate(text: string, values: readonly unknown[]): boolean {
  if (!text.includes('{{') || !/^kind:(?! *["']?List\b)/m.test(text)) return false
  return /^ *\{\{/m.test(text) || text.split('{{').length > JSON.stringify(values).split('{{').length
}

function fieldsOfKustomization(kustomization: unknown): readonly unknown[] {
  const at = (path: string): readonly unknown[] => valuesAt(kustomization, path)
  const inlinePatches = [...at('patches'), ...at('patchesJson6902'), ...at('patchesStrategicMerge')].filter((patch) =>
    /labels|selector|ports\b|\.ya?ml"$/i.test(JSON.stringify(valuesAt(patch, 'patch')[0] ?? patch)),
  )
  return [
    ...kustomizationFields.flatMap((path) => at(path).map((value) => [path.replace('bases', 'resources'), value])),
    ...[...at('commonLabels'), ...at('labels.pairs')].flatMap(selectableEntries),
    ...inlinePatches,
  ]
}

function fieldsOfObject(value: unknown): readonly Field[] {
  const [apiVersion = '', kind] = ['apiVersion', 'kind'].map((key) => valuesAt(value, key)[0])
  if (typeof apiVersion !== 'string' || typeof kind !== 'string') return []
  // SOPS rewrites its own section with every edit, and removes it when it decrypts the file.
  const object: KubeObject = Object.assign({}, value, { apiVersion, kind, sops: undefined })
  const fields = fieldsToReview(object, unreadScope)
  const place = valuesAt(value, kind === 'Namespace' ? 'metadata.name' : 'metadata.namespace')
  const leaves = Object.entries(leafDigests(fields)).map(
    ([path, digest]): Field => [path.replaceAll(/\[\d+\]/g, '[*]'), digest],
  )
  return leaves.length === 0 ? [] : [['', [place, withSortedLists(fields)]], ...leaves]
}

/** A new container without ports, or another order of the ports, is no edit. */
function withSortedLists(value: unknown): unknown {
  if (Array.isArray(value))
    return value.flatMap((item) => (item === undefined ? [] : digestOf(withSortedLists(item)))).sort()
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, withSortedLists(inner)]))
}

function selectableEntries(labels: unknown): readonly string[] {
  return Object.entries(labels ?? {}).flatMap(([key, value]) =>
    releaseLabels.includes(key) ? [] : `${key}=${JSON.stringify(value)}`,
  )
}
