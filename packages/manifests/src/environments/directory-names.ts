// Guesses from the names of directories whether they are alternatives, such as stages and clusters.

/** Such as `prod` or `web-staging`. */
const stageWord =
  /(?:^|[-_.])((?:dev|development|qa|uat|stg|staging|(?:pre|non)[-_]?prod(?:uction)?|prd|prod|production)\d*)(?:$|[-_.])/i
/** These words also start names such as `local-path-provisioner`, so they count only as a whole name. */
const ambiguousStageName =
  /^(?:develop|test|tst|testing|int|sit|perf|acc|acceptance|stage|local|demo|sandbox|preview|live)\d*$/i

/** A directory whose subdirectories are alternatives, whatever their names. */
export const collectionName: RegExp = /^(?:envs?|environments|clusters|regions|stages|overlays|examples|samples)$/i

export const isStageName = (name: string): boolean => stageWord.test(name) || ambiguousStageName.test(name)

/** Returns the stage that a path names least ambiguously: `prod` for `apps/dev-portal/prod` and `envs/prod/demo`. */
export function findStage(segments: readonly string[]): string | undefined {
  const words = segments.map((segment) => stageWord.exec(segment)?.[1])
  return (
    segments.findLast((segment, index) => segment === words[index]) ??
    words.findLast(Boolean) ??
    segments.findLast((segment) => ambiguousStageName.test(segment))
  )
}

const direction = '(?:north|south|east|west|central){1,2}'
const region = 'eu|us|uk|ap|ca|sa|cn|emea|apac|europe|asia|america|australia'
/** The words in the names of clusters: platforms, regions and roles. */
const clusterWord = new RegExp(
  `^(?:cluster|k8s|k3s|k3d|kind|minikube|eks|gke|aks|aws|gcp|azure|onprem|dc|region|zone|(?:${direction})?(?:${region})|${direction}|hub|spoke|mgmt|management|workload|primary|secondary|dr|blue|green)\\d*$`,
)

/**
 * True for `cluster-a`, `eu-west-1`, `prod-eks` and `prod-a`, but not for `cluster-issuer` or `redis-cluster`.
 *
 * @param stage - that of its path: in `demo-a/prod`, `demo-a` is an application
 */
export function isClusterName(name: string, stage: string | undefined): boolean {
  const words = name.toLowerCase().split(/[-_.]/)
  const isSuffix = (word: string): boolean => /^\d*[a-z]?$/.test(word) || isStageName(word)
  const [first = ''] = words
  const hasSuffixedStage =
    words.length > 1 && (stageWord.test(first) || (isStageName(first) && name.startsWith(stage ?? '')))
  return (
    (hasSuffixedStage || words.some((word) => clusterWord.test(word))) &&
    words.every((word) => clusterWord.test(word) || isSuffix(word))
  )
}

/** Gives `prod`, `prd` and `production` one spelling, and likewise the other stages. */
export function fullStageName(stage: string): string {
  return stage
    .toLowerCase()
    .replaceAll(/[-_]/g, '')
    .replace(/pro?d(?=\d*$)/, 'production')
    .replace(/^dev(?:elop)?(?=\d*$)/, 'development')
    .replace(/^(?:stg|stage)(?=\d*$)/, 'staging')
    .replace(/^te?st(?=\d*$)/, 'testing')
}

/** What lies in such a directory belongs to no single cluster. */
const sharedName = /^_?(?:bases?|common|shared|global|all|k8s|cluster)$/i

/** True for `clusters/a/apps` and `infra/clusters/b`, for `envs/a` and `envs/b`, and for `prod/eu` and `prod/us`. */
export function areOfDifferentClusters(a: readonly string[], b: readonly string[]): boolean {
  const differ = (name: string | undefined, other: string | undefined): boolean =>
    name !== other && [name, other].every((one) => one !== undefined && !sharedName.test(one))
  const clusterOf = (path: readonly string[]): string | undefined =>
    path.find((_, index) => /^(?:clusters|regions)$/i.test(path[index - 1] ?? ''))
  if (differ(clusterOf(a), clusterOf(b))) return true
  const fork = a.findIndex((name, index) => name !== b[index])
  if (!differ(a[fork], b[fork])) return false
  const parent = a[fork - 1] ?? ''
  // `overlays/web` may be an application.
  if (collectionName.test(parent) && parent !== 'overlays') return true
  return [a, b].every((path) => isClusterName(path[fork] ?? '', findStage(path)))
}
