// Lets kustomize-copy.ts render a kustomization whose remote resources were omitted. kustomize fails if a strategic
// merge patch matches no object, unless the patch has a `target`.

import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { parseManifests } from '@kubewire/kube-model/manifest'
import { readFileText } from '../read-file.ts'

/** An entry of a kustomization's `patches`. Its text is either in the file at `path`, or inline in `patch`. */
interface Patch {
  readonly path?: unknown
  readonly patch?: unknown
  readonly target?: unknown
}

/**
 * Returns the kustomization's fields with a `target` added to each strategic merge patch that lacks one. The target is
 * the object that the patch names. The entries of `patchesStrategicMerge` move to `patches`, which allows targets.
 */
export function withTargetedPatches(directory: string, fields: { readonly [key: string]: unknown }): object {
  const { patches, patchesStrategicMerge, ...rest } = fields
  // An entry of the deprecated field `patchesStrategicMerge` is either inline YAML or a path.
  const converted = entriesOf(patchesStrategicMerge).map((entry) =>
    String(entry).includes('\n') ? { patch: entry } : { path: entry },
  )
  const allPatches = [...converted, ...entriesOf(patches)] as (Patch | null)[]
  return { ...rest, patches: allPatches.flatMap((entry) => splitIntoTargetedPatches(directory, entry)) }
}

function entriesOf(field: unknown): readonly unknown[] {
  return [field ?? []].flat()
}

/**
 * Splits an entry into one targeted patch for each object in its text. An entry that already has a target, or has no
 * objects, is returned unchanged. So is `null`, which is an empty list item in YAML.
 */
function splitIntoTargetedPatches(directory: string, entry: Patch | null): readonly (Patch | null)[] {
  const { path, patch, target } = entry ?? {}
  const file = resolve(directory, String(path))
  let text = ''
  if (typeof patch === 'string') text = patch
  else if (existsSync(file)) text = readFileText(file)
  if (target) return [entry]
  const { objects } = parseManifests(text, file)
  if (objects.length === 0) return [entry]
  return objects.map((object) => {
    const { name = '', namespace } = object.metadata ?? {}
    // kustomize reads a target's name as a regex, so its dots are escaped.
    return {
      patch: JSON.stringify(object),
      target: { kind: object.kind, name: name.replaceAll('.', '\\.'), namespace },
    }
  })
}
