import type { Skipped } from '@kubewire/analysis'
import { digestOf, hostsIn } from '@kubewire/analysis/internal'
import { filesAt, textsAt } from './read-file.ts'
import type { Release } from './release.ts'
import { meaningOfFiles, releaseValues } from './release-values.ts'
import { localPath, type Repository } from './start-release.ts'

/** @param isDeployed - nothing says where a chart or kustomization that no release names is deployed */
export function unrenderedContent(
  repository: Repository,
  release: Release,
  path: string | undefined,
  isDeployed: boolean,
): Pick<Skipped, 'digest' | 'values' | 'hosts' | 'policiesIn'> {
  const { namespace = '*', helm } = release
  const files = sourcePaths(repository, path).flatMap(filesAt)
  const own = files.flatMap(textsAt)
  const values = [
    ...(helm?.files ?? []).flatMap((file) => localPath(repository, file) ?? []).flatMap(textsAt),
    ...(helm?.values ?? []),
  ]
  const hasPolicies =
    isDeployed &&
    (own.some((text) => /^kind: *NetworkPolicy/m.test(text)) || values.some((text) => /networkPolic/i.test(text)))
  const hosts = hostsIn([...own, ...values, ...(helm?.set ?? []), ...(helm?.setString ?? [])].join('\n'))
  return {
    // Snapshots of `routes()` hold this digest.
    digest: digestOf([release.relevant, release.remote, release.variables, helm?.set, helm?.setString, values, own]),
    values: releaseValues(
      release,
      values,
      meaningOfFiles(
        files.filter((file) => !file.endsWith('.md')),
        path ?? '',
      ),
    ),
    ...(hosts.length > 0 ? { hosts } : {}),
    ...(hasPolicies ? { policiesIn: namespace } : {}),
  }
}

/** The files and directories of a source. If it does not render, their values are compared. */
export function sourcePaths({ kustomizer }: Repository, path: string | undefined): readonly string[] {
  if (path === undefined) return []
  return kustomizer.at(path) ? kustomizer.pathsOf(path) : [path]
}
