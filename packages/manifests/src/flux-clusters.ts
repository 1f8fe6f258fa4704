// Detects whether a repository serves several Flux clusters, so that render-repository.ts can keep their objects apart.
import { dirname, sep } from 'node:path'
import { groupBy } from '@kubewire/kube-model'

/**
 * Returns the root directory of each cluster. If `clusters/` has several subdirectories, they are the roots. Otherwise
 * the roots are inferred from Kustomizations with the same name, which must belong to different clusters:
 * `envs/dev/apps.yaml` and `envs/prod/apps.yaml` give `envs/dev` and `envs/prod`.
 *
 * @param entries - the Flux Kustomizations that nothing else deploys, with the absolute paths of their files
 * @returns an empty list if there is only one cluster
 */
export function clusterDirectories(
  entries: readonly { readonly name: string; readonly file: string }[],
  root: string,
): readonly string[] {
  const conventional = entries.flatMap(({ file }) => {
    const [below] = /^(?:.*\/)?clusters\/[^/]+(?=\/)/.exec(file.slice(root.length)) ?? []
    return below === undefined ? [] : root + below
  })
  if (new Set(conventional).size > 1) return [...new Set(conventional)]
  const diverging = [...groupBy(entries, ({ name }) => name).values()].flatMap((sameName) => {
    const paths = sameName.map(({ file }) => dirname(file).split(sep))
    const at = (paths[0] ?? []).findIndex((part, index) => paths.some((other) => other[index] !== part))
    return at < 0 || paths.some(({ length }) => length <= at)
      ? []
      : paths.map((parts) => parts.slice(0, at + 1).join(sep))
  })
  return [...new Set(diverging)].sort((a, b) => a.length - b.length)
}
