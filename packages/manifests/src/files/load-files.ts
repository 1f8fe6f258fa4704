// Turns the paths of `-f` and `-k` into the `Input` that `@kubewire/analysis` takes.

import { type Input, InputError, readManifests } from '@kubewire/analysis'
import { describeSkipped } from '@kubewire/analysis/internal'
import { type CollectedManifests, collectManifests, type FileFlags, type ReadHooks } from './find-files.ts'
import { validateObject } from './validate-object.ts'

// Parsing a larger file may block for seconds, so its progress message is shown beforehand.
const largeFileBytes = 1_000_000

/**
 * Reads, renders, decodes and validates the given paths.
 *
 * @throws InputError when a path cannot be read or rendered, or when no object is found and no invalid or skipped
 * manifest explains that
 */
export function loadFiles(flags: FileFlags, hooks: ReadHooks = {}): Input {
  const collected = collectManifests(flags, hooks)
  const input = decodeCollectedManifests(collected, flags.namespace, hooks)
  const { skipped = [] } = input
  if (input.objects.length > 0) return input
  // An empty result is not an error if decoding reported a problem. Nor is it one if something that may contain objects
  // was skipped: a Flux or Argo CD object (`release`) or some of its fields (`field`), a SOPS-encrypted object
  // (`encrypted`), or a resource or chart that was not downloaded (`remote`).
  const hasInvalidManifest = input.problems.length > collected.problems.length
  const hasSkippedObjects = skipped.some(({ reason }) => ['release', 'encrypted', 'remote', 'field'].includes(reason))
  if (hasInvalidManifest || hasSkippedObjects) return input
  const paths = [...flags.filename, ...(flags.kustomize ?? [])].join(', ')
  const hints = [
    ...describeSkipped(skipped),
    ...(collected.hasSkippedSubdirectories ? ['-R reads subdirectories too'] : []),
  ]
  throw new InputError([`expected Kubernetes objects in ${paths}, found none`, ...hints].join('; '))
}

/** Decodes and validates the manifests that were found or rendered. */
export function decodeCollectedManifests(
  collected: Omit<CollectedManifests, 'hasSkippedSubdirectories'>,
  namespace: string | undefined,
  hooks: ReadHooks,
): Input {
  const input = readManifests(collected.files, {
    namespace: namespace ?? '',
    validate: validateObject,
    onFile: ({ name, text }) => hooks.onProgress?.(`reading ${name}`, text.length > largeFileBytes),
  })
  // `readManifests` does not render Flux and Argo CD objects, and lists them as skipped. Drop the entries for those in
  // `followedReleases`, which were either rendered earlier or are already in `collected.skipped`.
  const skipped = [
    ...collected.skipped,
    ...(input.skipped ?? []).filter(({ name }) => !collected.followedReleases.has(name)),
  ]
  return {
    ...input,
    skipped,
    origins: collected.origins,
    templates: collected.templates,
    problems: [...collected.problems, ...input.problems],
  }
}
