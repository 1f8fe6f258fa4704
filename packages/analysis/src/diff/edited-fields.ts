// Lists the fields that differ between two inputs, with digests of their old and new values. A team can record intended
// changes in a file, so that they do not fail CI. Each entry of that file includes the edited fields, because the line
// in the `diff` report is less exact: two different snippets, for example, give the same line.

import { groupBy, type KubeObject } from '@kubewire/kube-model'
import { podTemplateOf } from '@kubewire/kube-model/infer'
import { annotations } from '@kubewire/nginx-gen'
import { nginxPrefix } from '../engine/ingress-rules.ts'
import { isReadKind } from '../input/api-versions.ts'
import { leafDigests } from '../input/digest.ts'
import { nameOfObject } from '../input/environments.ts'
import type { Input } from '../input/input.ts'
import { differingPaths, endsLike, type NamedDigests } from './uncompared/changed-values.ts'

/** A changed field. `before` and `after` are digests, and are `undefined` on the side that lacks the field. */
export interface EditedField {
  readonly name: string
  readonly path: string
  readonly before: string | undefined
  readonly after: string | undefined
}

/** The fields that change with every release of an application. */
const releaseFields = ['labels["app.kubernetes.io/version"]', 'labels["helm.sh/chart"]', 'annotations.checksum/*']
const workloadFields = ['spec.replicas', 'containers[*].image', 'initContainers[*].image', 'containers[*].resources.*']
const tuningAnnotations = annotations
  .flatMap(({ names, access }) => (access === 'harmless' ? names : []))
  .map((name) => `annotations[${JSON.stringify(nginxPrefix + name)}]`)

/**
 * Returns the fields that differ. It omits those that cannot affect access, and those that match
 * `before.harmlessValues`, a list of paths to ignore such as `image.tag`.
 */
export function editedFields(before: Input, after: Input): readonly EditedField[] {
  const { harmlessValues = [] } = before
  const harmlessIn = (object: KubeObject): readonly string[] => {
    if (podTemplateOf(object) !== undefined) return [...releaseFields, ...workloadFields, ...harmlessValues]
    // `harmlessValues` must not hide a change to a kind that Kubewire analyses (`isReadKind`), other than a workload.
    return [...releaseFields, ...(isReadKind(object) ? tuningAnnotations : harmlessValues)]
  }
  const [oldByName, newByName] = [groupBy(before.objects, nameOfObject), groupBy(after.objects, nameOfObject)]
  const objectEdits = [...new Map([...oldByName, ...newByName])].flatMap(([name, definitions]) => {
    const digestsOf = (objects: readonly KubeObject[] = []): readonly NamedDigests[] =>
      objects.map((object) => [name, leafDigests(object)])
    // All definitions of a name have the same kind, so the first decides which paths are harmless.
    const harmless = definitions.slice(0, 1).flatMap(harmlessIn)
    return editedValues(digestsOf(oldByName.get(name)), digestsOf(newByName.get(name)), harmless)
  })
  return [...objectEdits, ...editedValues(nonObjectDigests(before), nonObjectDigests(after), harmlessValues)]
}

/**
 * Returns the digests of the charts and files that were not rendered (`skipped`), and how each directory, file and
 * release is deployed (`origins`). Content that cannot be split into values is stored under the empty path.
 */
function nonObjectDigests({ skipped = [], origins = new Map() }: Input): readonly NamedDigests[] {
  return [
    ...skipped.flatMap(({ name, id = name, digest, values }): readonly NamedDigests[] =>
      digest === undefined ? [] : [[id, values ?? { '': digest }]],
    ),
    ...[...origins].map(([id, origin]): NamedDigests => [`origin of ${id}`, { '': origin }]),
  ]
}

/**
 * Returns the values that differ between two lists, except the `harmless` paths. Each list item has a name, such as
 * that of an object, and the digests of its values by path. Several definitions of one name are compared in order.
 */
export function editedValues(
  before: readonly NamedDigests[],
  after: readonly NamedDigests[],
  harmless: readonly string[] = [],
): readonly EditedField[] {
  // The empty path represents the whole content, which can never be declared harmless.
  const isHarmless = (path: string): boolean => path !== '' && harmless.some((pattern) => endsLike(path, pattern))
  const oldByName = groupBy(before, ([name]) => name)
  const newByName = groupBy(after, ([name]) => name)
  return [...new Set([...oldByName.keys(), ...newByName.keys()])].flatMap((name) => {
    const [oldDefinitions, newDefinitions] = [oldByName.get(name) ?? [], newByName.get(name) ?? []]
    const longerList = oldDefinitions.length > newDefinitions.length ? oldDefinitions : newDefinitions
    return longerList.flatMap((_, index) => {
      const [, oldDigests = {}] = oldDefinitions[index] ?? []
      const [, newDigests = {}] = newDefinitions[index] ?? []
      return differingPaths(oldDigests, newDigests)
        .filter((path) => !isHarmless(path))
        .map((path) => ({ name, path, before: oldDigests[path], after: newDigests[path] }))
    })
  })
}
