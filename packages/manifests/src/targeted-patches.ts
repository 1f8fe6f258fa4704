// Lets kustomizer.ts render a kustomization whose remote resources were omitted. kustomize fails if a strategic merge
// patch matches no object, unless the patch has a `target`.

import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { parseManifests } from '@kubewire/kube-model/manifest'
import { readFileText } from './read-file.ts'

interface Patch {
  readonly path?: unknown
  readonly patch?: unknown
  readonly target?: unknown
}

/**
 * Returns the kustomization's fields with a `target` added to each strategic merge patch that lacks one. The target is
 * the object that the patch names.
 */
export function withTargetedPatches(directory: string, fields: { readonly [key: string]: unknown }): object {
  const { patches, patchesStrategicMerge, ...rest } = fields
  // An entry of the deprecated field `patchesStrategicMerge` is either inline YAML or a path.
  const converted = entriesOf(patchesStrategicMerge).map((entry) =>
    String(entry).includes('\n') ? { patch: entry } : { path: entry },
  )
  const all = [...converted, ...entriesOf(patches)] as (Patch | null)[]
  return { ...rest, patches: all.flatMap((entry) => withTargets(directory, entry)) }
}

function entriesOf(field: unknown): readonly unknown[] {
  return [field ?? []].flat()
}

/** Returns one patch with a target for each object that the entry names, or else the entry itself. */
function withTargets(directory: string, entry: Patch | null): readonly (Patch | null)[] {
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
    // A target's name is a regex.
    return {
      patch: JSON.stringify(object),
      target: { kind: object.kind, name: name.replaceAll('.', '\\.'), namespace },
    }
  })
}
