// The advice that `kubewire init` prints about files and settings that need the user's attention. `init` writes
// kubewire.yaml, which lists a repository's environments: named sets of manifests, kustomizations and Helm
// charts. An `Input` is the result of rendering one environment. `kubewire diff` compares those results between
// revisions, so it cannot evaluate a change to anything that is not rendered.

import { resolve } from 'node:path'
import type { Input } from '@kubewire/analysis'
import {
  findMisplacedServices,
  needsDownload,
  networkingKindsIn,
  resolveCluster,
  titledListLines,
} from '@kubewire/analysis/internal'
import { printRef } from '@kubewire/kube-model'
import {
  controllerOptionsIn,
  createFileIndex,
  type Environment,
  environmentsOf,
  findArtifactDirectories,
  isInside,
  pathOfSource,
  type RepositoryConfig,
  type UnreadFile,
} from '@kubewire/manifests/internal'
import type { DownloadPlan } from './plan-downloads.ts'

/**
 * Returns messages about what `kubewire diff` will be unable to compare (files in no environment, templates without
 * output), and what to do about it.
 */
export function adviceOnDiffCoverage(config: RepositoryConfig, inputs: readonly Input[]): readonly string[] {
  return [
    ...adviceOnUnreadFiles(config, inputs),
    ...adviceOnTemplates(inputs.flatMap(({ templates = [] }) => templates)),
  ]
}

/** Lists the repository's YAML files that no environment read, grouped by the reason. */
function adviceOnUnreadFiles(config: RepositoryConfig, inputs: readonly Input[]): readonly string[] {
  const readPaths = inputs.flatMap((input) => input.readPaths ?? [])
  const anyPath = (): boolean => true
  const unread = createFileIndex(config).findUnreadFiles(readPaths, anyPath).filter(mayAffectNetworking)
  return [...Map.groupBy(unread, whyUnread)].flatMap(([reason, files]) => {
    const paths = files.map(({ id }) => id)
    return titledListLines(`in no environment, since ${reason}`, paths)
  })
}

function whyUnread({ id: path, looksLikeHelmValues }: UnreadFile): string {
  // Directories that start with `.helm` or `.k8s` do not count as hidden.
  if (/(?:^|\/)(?:\.(?!helm|k8s)[^/]+|testdata|fixtures|vendor)\//.test(path))
    return 'their directory is hidden, vendored or for tests'
  return looksLikeHelmValues() ? 'no single chart renders with these values' : 'nothing that renders includes them'
}

function mayAffectNetworking({ id, text, looksLikeHelmValues }: UnreadFile): boolean {
  return /kustomization\.ya?ml$/.test(id) || networkingKindsIn(text).length > 0 || looksLikeHelmValues()
}

type Template = NonNullable<Input['templates']>[number]

/** Returns a message about the Helm templates that mention networking kinds, but have output in no environment. */
function adviceOnTemplates(templates: readonly Template[]): readonly string[] {
  const rendered = new Set(templates.filter(({ hasOutput }) => hasOutput).map(({ id }) => id))
  const disabledTemplates = templates.filter(({ id, text }) => !rendered.has(id) && networkingKindsIn(text).length > 0)
  if (disabledTemplates.length === 0) return []
  const names = [...new Set(disabledTemplates.map(({ id }) => id))].join(', ')
  return [
    `diff fails on each change of these templates, since nothing renders them: ${names}. Either add values that turn them on, or list them under exclude if you do not deploy them`,
  ]
}

/** Counts the remote charts and kustomize bases that were not downloaded, and says how to check them. */
export function adviceOnDownloads(inputs: readonly Input[], downloads: DownloadPlan): readonly string[] {
  const unread = inputs.flatMap(({ skipped = [] }) => skipped).filter(needsDownload)
  const count = new Set(unread.map(({ name, id = name }) => id)).size
  if (count === 0 || (downloads.diff && downloads.test)) return []
  if (downloads.diff)
    return [
      `remote charts and bases that the tests do not cover: ${count}. Add --allow-downloads to kubewire test in the workflow, and run kubewire init --accept TARGET_BRANCH`,
    ]
  return [
    `some charts are remote, or bases of kustomizations, and stay unread: ${count}. Run kubewire init --ci --allow-downloads, so that the workflow tests and compares what they render. Otherwise their routes get no tests, and diff fails on each new version or value of one, unless you enable the lines about versions under harmlessValues, such as chart.version, which trust them`,
  ]
}

/** The ConfigMap entries under which ingress-nginx accepts snippets. */
export const allowSnippetsConfigMapData = {
  'allow-snippet-annotations': 'true',
  'annotations-risk-level': 'Critical',
} as const

/**
 * Reports whether an environment should be given `allowSnippetsConfigMapData`. That is so if the default settings
 * reject a snippet annotation, and the controller's real settings are unknown because neither its ConfigMap nor its
 * arguments are given.
 */
export function needsSnippetsAllowed(environment: Environment, input: Input): boolean {
  // `watchWithoutClass` includes the Ingresses that name no IngressClass.
  const ingress = { ...controllerOptionsIn(environment), watchWithoutClass: true }
  const controllers = resolveCluster(input, { ingress }).controllers()
  return (
    controllers.every(
      ({ options, optionsFromArgs }) => options.configMap === undefined && optionsFromArgs === undefined,
    ) &&
    // `needsSetting` is the ConfigMap key that would allow a rejected value. `path` is that value's field, such as
    // `metadata.annotations["nginx.ingress.kubernetes.io/server-snippet"]`.
    controllers.some(({ translation }) =>
      translation.problems.some(({ path, needsSetting }) => needsSetting !== undefined && path.endsWith('-snippet"]')),
    )
  )
}

/** Returns a message that names the Flux variables without a value, and shows how to set them in kubewire.yaml. */
export function adviceOnVariables({ name }: Environment, { unresolvedVariables = [] }: Input): readonly string[] {
  if (unresolvedVariables.length === 0) return []
  const entries = unresolvedVariables.map((variable) => `${variable}: VALUE`).join(', ')
  return [
    `environment ${name} has unresolved variables, so objects that use them may get no tests; add this to it in kubewire.yaml: variables: {${entries}}`,
  ]
}

/** Suggests the setting `namespace` if a rule misses its Service only because one of the two names no namespace. */
export function adviceOnNamespace(environment: Environment, input: Input): readonly string[] {
  if (environment.namespace !== undefined) return []
  return findMisplacedServices(input)
    .slice(0, 1)
    .map(
      ({ wanted, found, namespace }) =>
        `environment ${environment.name} routes to ${printRef(wanted)}, but has ${printRef(found)}; if you deploy it with --namespace, add this to it in kubewire.yaml: namespace: ${namespace}`,
    )
}

/** Returns the other environments that a Flux ArtifactGenerator deploys to the cluster of this one. */
export function findArtifactEnvironments({ config, sources }: Environment, input: Input): readonly Environment[] {
  const directories = findArtifactDirectories(input, config.root)
  const ownPaths = sources.map(pathOfSource)
  const isMissing = (path: string): boolean =>
    !ownPaths.includes(path) && directories.some((directory) => isInside(resolve(config.directory, path), directory))
  return environmentsOf(config).filter((other) => other.sources.map(pathOfSource).every(isMissing))
}

/** Says which environments to join, or else that the sources have to follow an ArtifactGenerator. */
export function adviceOnArtifacts(environment: Environment, input: Input): readonly string[] {
  if (!input.objects.some(({ kind }) => kind === 'ArtifactGenerator')) return []
  const others = findArtifactEnvironments(environment, input).map(({ name }) => name)
  const edit =
    others.length > 0
      ? `join ${others.join(', ')} with it in kubewire.yaml, by moving their sources`
      : `its sources must join all directories that it deploys, and are: ${environment.sources.map(pathOfSource).join(', ')}`
  return [`environment ${environment.name} has an ArtifactGenerator, which rendering does not follow; ${edit}`]
}
