// Describes the remote parts that kustomizer.ts leaves out when it renders offline. A remote part is a resource or
// chart that kustomize would download. Local patches and values for such a part do not show in the output, so
// `kubewire diff` compares them separately.

import { relative } from 'node:path'
import { digestOf } from '@kubewire/analysis/internal'
import type { UnvalidatedFields } from '../fields.ts'
import { readAndParseFiles } from '../gitops/release-values.ts'
import type { Kustomization } from '../kustomizations.ts'
import { listFilesAt, readLatin1 } from '../read-file.ts'
import type { KustomizationGraph } from './kustomization-graph.ts'

/** A remote part that was not rendered, with the local input that may modify it. */
export interface OmittedRemote {
  /** Its URL, or `chart NAME`. */
  readonly remoteRef: string
  /** One hash of all the kustomizations and their patch and values files. */
  readonly digest: string
  /** The content of the kustomizations and files that can affect this part, by path. */
  readonly localOverrides: UnvalidatedFields
}

/**
 * Returns one entry for each remote part that is omitted when `directory` is rendered.
 *
 * @param kustomizations - the directory's kustomization and those that it includes
 * @param withRemoteParts - those among them whose remote parts are omitted
 * @param resources - the entries of their `resources` fields, as absolute paths
 */
export function describeOmittedRemotes(
  { withIncluded, usedFilesOf }: KustomizationGraph,
  directory: string,
  kustomizations: readonly Kustomization[],
  withRemoteParts: readonly Kustomization[],
  resources: readonly string[],
): readonly OmittedRemote[] {
  if (withRemoteParts.length === 0) return []
  const withoutResources = ({ fields }: Kustomization): UnvalidatedFields => ({ ...fields, resources: undefined })
  const patchesAndValues = usedFilesOf(kustomizations).filter((path) => !resources.includes(path))
  const digest = digestOf([kustomizations.map(withoutResources), patchesAndValues.flatMap(listFilesAt).map(readLatin1)])
  return withRemoteParts.flatMap((owner) => {
    // Only the kustomizations that include the remote part, and components, can modify it.
    const modifiers = kustomizations.filter(
      (other) => other.fields['kind'] === 'Component' || withIncluded(other).includes(owner),
    )
    const fields = modifiers.map((modifier) => [relative(directory, modifier.file), withoutResources(modifier)])
    const paths = usedFilesOf(modifiers).filter((path) => patchesAndValues.includes(path))
    const files = readAndParseFiles(paths.flatMap(listFilesAt), directory)
    return owner.remoteRefs.map((remoteRef) => ({
      remoteRef,
      digest,
      localOverrides: { ...Object.fromEntries(fields), ...files },
    }))
  })
}
