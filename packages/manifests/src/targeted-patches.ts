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
  const { patches = [], patchesStrategicMerge = [], ...rest } = fields
  const older = [patchesStrategicMerge ?? []]
    .flat()
    .map((one) => ({ [/\n/.test(String(one)) ? 'patch' : 'path']: one }))
  const targeted = ([...older, ...[patches ?? []].flat()] as (Patch | null)[]).flatMap(
    (entry): readonly (Patch | null)[] => {
      const { path, patch, target } = entry ?? {}
      const file = resolve(directory, String(path))
      const text = typeof patch === 'string' ? patch : existsSync(file) ? readFileText(file) : ''
      const { objects } = parseManifests(target ? '' : text, file)
      if (objects.length === 0) return [entry]
      return objects.map((object) => {
        const { name = '', namespace } = object.metadata ?? {}
        return {
          patch: JSON.stringify(object),
          target: { kind: object.kind, name: name.replaceAll('.', '\\.'), namespace },
        }
      })
    },
  )
  return { ...rest, patches: targeted }
}
