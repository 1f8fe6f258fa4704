// Summarizes a chart, kustomization or Flux or Argo CD release that could not be rendered. release-renderer.ts records
// the summary, so that a diff can detect changes and other analyses know what may be missing.

import type { Skipped } from '@kubewire/analysis'
import { digestOf, hostsIn } from '@kubewire/analysis/internal'
import { filesAt, textsAt } from './read-file.ts'
import type { Release } from './release.ts'
import { parsedFiles, releaseValues } from './release-values.ts'
import { localPath, type Repository } from './start-release.ts'

/**
 * Returns digests of the release's inputs, the host names in them, and the namespace in which it may create
 * NetworkPolicies (`*` for any). `digest` covers all inputs, and `values` has one digest for each value.
 *
 * @param isDeployed - whether a Flux or Argo CD object or kubewire.yaml names the release. If none does, it is not
 * known where the release is installed, so its policies are not reported.
 */
export function unrenderedContent(
  repository: Repository,
  release: Release,
  path: string | undefined,
  isDeployed: boolean,
): Pick<Skipped, 'digest' | 'values' | 'hosts' | 'policiesIn'> {
  const { namespace = '*', helm } = release
  const files = sourcePaths(repository, path).flatMap(filesAt)
  const sourceTexts = files.flatMap(textsAt)
  const values = [
    ...(helm?.files ?? []).flatMap((file) => localPath(repository, file) ?? []).flatMap(textsAt),
    ...(helm?.values ?? []),
  ]
  const hasPolicies =
    sourceTexts.some((text) => /^kind: *NetworkPolicy/m.test(text)) || values.some((text) => /networkPolic/i.test(text))
  const hosts = hostsIn([...sourceTexts, ...values, ...(helm?.set ?? []), ...(helm?.setString ?? [])].join('\n'))
  return {
    // Users' snapshots of `routes()` contain this digest, so its inputs must stay the same. `relevant` is the release's
    // spec without the fields that cannot affect networking.
    digest: digestOf([
      release.relevant,
      release.remote,
      release.variables,
      helm?.set,
      helm?.setString,
      values,
      sourceTexts,
    ]),
    values: releaseValues(
      release,
      values,
      parsedFiles(
        files.filter((file) => !file.endsWith('.md')),
        path ?? '',
      ),
    ),
    ...(hosts.length > 0 ? { hosts } : {}),
    ...(isDeployed && hasPolicies ? { policiesIn: namespace } : {}),
  }
}

/**
 * Returns the files and directories of the chart or kustomization at `path`. If it cannot be rendered, a diff compares
 * their content instead.
 */
export function sourcePaths({ kustomizer }: Repository, path: string | undefined): readonly string[] {
  if (path === undefined) return []
  return kustomizer.at(path) ? kustomizer.pathsOf(path) : [path]
}
