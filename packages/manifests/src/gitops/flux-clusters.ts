// Detects whether a repository serves several Flux clusters, so that render-repository.ts can keep their objects apart.
import { dirname, sep } from 'node:path'

/**
 * Returns the root directory of each cluster. If the files of `rootKustomizations` are in several subdirectories of
 * `clusters/`, those are the roots. Otherwise the roots are inferred from Kustomizations with the same name, which must
 * belong to different clusters: `envs/dev/apps.yaml` and `envs/prod/apps.yaml` give `envs/dev` and `envs/prod`.
 *
 * @param rootKustomizations - the Flux Kustomizations that nothing else deploys, with the absolute paths of their files
 * @param root - the absolute path of the repository root
 * @returns an empty list if neither rule finds several clusters
 */
export function findClusterDirectories(
  rootKustomizations: readonly { readonly name: string; readonly file: string }[],
  root: string,
): readonly string[] {
  const underClusters = rootKustomizations.flatMap(({ file }) => {
    const [pathFromRoot] = /^(?:.*\/)?clusters\/[^/]+(?=\/)/.exec(file.slice(root.length)) ?? []
    return pathFromRoot === undefined ? [] : root + pathFromRoot
  })
  if (new Set(underClusters).size > 1) return [...new Set(underClusters)]
  const kustomizationsByName = Map.groupBy(rootKustomizations, ({ name }) => name)
  const roots = [...kustomizationsByName.values()].flatMap((sameName) =>
    divergingDirectories(sameName.map(({ file }) => file)),
  )
  // Shortest first, so that a search for the root that contains a file finds the outermost one.
  return [...new Set(roots)].sort((a, b) => a.length - b.length)
}

/**
 * Returns each file's directory, cut after the first segment in which the directories differ: `a/dev/x/f.yaml` and
 * `a/prod/f.yaml` give `a/dev` and `a/prod`. Returns an empty list if they do not differ, or if one directory ends
 * before that segment.
 */
function divergingDirectories(files: readonly string[]): readonly string[] {
  const paths = files.map((file) => dirname(file).split(sep))
  const [first = []] = paths
  const depth = first.findIndex((segment, index) => paths.some((other) => other[index] !== segment))
  if (depth < 0 || paths.some((segments) => segments.length <= depth)) return []
  return paths.map((segments) => segments.slice(0, depth + 1).join(sep))
}
