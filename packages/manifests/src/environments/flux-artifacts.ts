// Finds the directories that Flux Kustomizations deploy through an ArtifactGenerator, which rendering does not follow.
// Source: the API reference of source.extensions.fluxcd.io/v1beta1.

import { join, relative } from 'node:path'
import type { Input } from '@kubewire/analysis'
import { parseManifests } from '@kubewire/kube-model/manifest'
import { fieldsOf, listOf, textOf, type UnvalidatedFields } from '../fields.ts'
import { isInside } from '../kustomizations.ts'
import { isDirectory, readFileText } from '../read-file.ts'

/** Returns the absolute paths of those directories for a rendered environment. `root` is the repository root. */
export function findArtifactDirectories({ objects, readPaths = [] }: Input, root: string): readonly string[] {
  const artifacts = specsOf(objects, 'ArtifactGenerator').flatMap((spec) => listOf(spec['artifacts']).map(fieldsOf))
  if (artifacts.length === 0) return []
  // An input omits Flux Kustomizations, so they are read from its files.
  const files = readPaths.map((path) => join(root, path)).filter((path) => /\.ya?ml$/.test(path) && !isDirectory(path))
  const written = files.flatMap((file) => parseManifests(readFileText(file), file).objects)
  return specsOf(written, 'Kustomization').flatMap(({ sourceRef, path }) => {
    const { kind, name } = fieldsOf(sourceRef)
    return artifacts
      .filter((artifact) => kind === 'ExternalArtifact' && artifact['name'] === name)
      .flatMap(({ copy }) => listOf(copy))
      .flatMap((copy) => originOf(join('/', textOf(path) ?? '.'), fieldsOf(copy)) ?? [])
      .map((origin) => join(root, origin))
  })
}

function specsOf(objects: Input['objects'], kind: string): readonly UnvalidatedFields[] {
  return objects.filter((object) => object.kind === kind).map((object) => fieldsOf(fieldsOf(object)['spec']))
}

/** Maps a path in an artifact back through a copy, such as from `@repo/apps/**` to `@artifact/`. */
function originOf(path: string, { from, to }: UnvalidatedFields): string | undefined {
  const [source = '', target = ''] = [from, to].map((one) => join('/', String(one).replaceAll(/^@[^/]+|\*.*/g, '')))
  if (isInside(path, target)) return join(source, relative(target, path))
  return isInside(target, path) ? source : undefined
}
