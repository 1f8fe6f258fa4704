// Collects the manifests that `-f` and `-k` name: reads files, walks directories, and renders charts and
// kustomizations. load-files.ts decodes the result.
//
// A file's `name` is the path shown to the user. Its `id` is its path below the directory that was given, by which a
// diff pairs the files of two checkouts. Input that cannot be read as manifests is listed as `skipped`, with hashes of
// its content, so that a diff can still report that it changed.
//
// A "release" is a directory or chart that a Flux Kustomization, a HelmRelease or an Argo CD Application deploys.

import { type Dirent, readdirSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { ArgumentError, type Input, type ManifestFile, type Skipped } from '@kubewire/analysis'
import { digestOf, leafDigests, parseOrText } from '@kubewire/analysis/internal'
import { compareText, type Problem } from '@kubewire/kube-model'
import ignore from 'ignore'
import { templateLocator, templatesOf } from './chart-output.ts'
import { substituted } from './flux.ts'
import { generatorSources } from './generator-sources.ts'
import { kustomizationFile, repositoryRoot } from './kustomizations.ts'
import { createKustomizer, sourcePositionsOf } from './kustomizer.ts'
import { isChart, isDirectory, readFileText, unreadable } from './read-file.ts'
import { releasesIn } from './releases.ts'
import { type ChartValues, startChart } from './render.ts'
import { renderTree } from './render-repository.ts'
import type { Tree } from './start-release.ts'
import { isChartTest, isReadByHelm, knownKeyCount, valueKeysOf } from './values-files.ts'
import { createWorkspace, type Workspace } from './workspace.ts'

/** The values of the command-line flags that select files. The inherited `values` is Helm's `--values`. */
export interface FileValues extends ChartValues {
  readonly filename: readonly string[]
  readonly kustomize?: readonly string[]
  readonly recursive: boolean
  readonly exclude?: readonly string[]
  /**
   * Whether rendering may download remote resources. If undefined, only the kustomizations in `kustomize` may, as with
   * kubectl.
   */
  readonly 'allow-downloads'?: boolean | undefined
  /** The values for `${name}` placeholders in the manifests. */
  readonly variables?: { readonly [name: string]: string }
}

/** Hooks that only the command line uses. */
export interface ReadHooks {
  /** Reports a step. `isSlow` is true for rendering, which may run helm or kubectl. */
  readonly progress?: (text: string, isSlow?: boolean) => void
  /** The text of paths that the caller has already read, such as standard input and pipes. */
  readonly texts?: ReadonlyMap<string, string>
}

/** The collected manifest texts, and what was skipped. */
export interface FoundFiles {
  readonly files: ManifestFile[]
  readonly skipped: Skipped[]
  readonly problems: Problem[]
  /** The Flux and Argo CD objects, such as `HelmRelease shop/web`, that were rendered or are already in `skipped`. */
  readonly followed: Set<string>
  /**
   * How each directory, file and release is deployed, by its ID, so that a diff can report a change. Examples are
   * `included by nothing` for a file, and `./apps of GitRepository main` for a release.
   */
  readonly origins: Map<string, string>
  /** The templates of the Helm charts that were rendered. */
  readonly templates: NonNullable<Input['templates']>[number][]
  /** Whether a subdirectory was skipped because `-R` was not given. */
  hasSubdirectories: boolean
}

/**
 * Reads the named files, and renders the named charts and kustomizations. With `recursive`, it also renders those found
 * in directories. `workspace` runs helm and kubectl and holds their temporary files. It is closed before this returns.
 */
export function findFiles(values: FileValues, hooks: ReadHooks, workspace: Workspace = createWorkspace()): FoundFiles {
  const found: FoundFiles = {
    files: [],
    skipped: [],
    problems: [],
    followed: new Set(),
    origins: new Map(),
    templates: [],
    hasSubdirectories: false,
  }
  const reportRendering = (path: string): void => {
    const isSlow = true
    hooks.progress?.(`rendering ${path}`, isSlow)
  }
  // Adds a file with the user's `${name}` variables replaced. The `undefined` means that there are no Flux variables.
  const addFile = (file: ManifestFile): void => {
    found.files.push({ ...file, text: substituted(file.text, undefined, values.variables) })
  }
  const addChart = (chart: string): void => {
    reportRendering(chart)
    const waitForOutput = startChart(workspace, chart, values)
    const text = waitForOutput()
    addFile({ name: join(chart, '(rendered)'), text, locate: templateLocator(chart, text) })
    // The chart is the directory that was given, so IDs are relative to it.
    const root = chart
    found.templates.push(...templatesOf(chart, root, text))
    const usedValuesFiles = (values.values ?? []).map((file) => resolve(file))
    found.skipped.push(...otherValuesFiles(chart, root).filter(({ name }) => !usedValuesFiles.includes(resolve(name))))
  }
  const addKustomization = (directory: string): void => {
    reportRendering(directory)
    const allowsDownloads = values['allow-downloads'] !== false
    const kustomizer = createKustomizer(workspace, repositoryRoot(directory), allowsDownloads)
    const { text: waitForOutput, omitted, resources } = kustomizer.start(directory)
    const text = waitForOutput()
    addFile({ name: join(directory, '(rendered)'), text, ...sourcePositionsOf({ resources }, directory) })
    // Each `part` is a remote resource or chart that was not downloaded.
    for (const { part, digest } of omitted)
      found.skipped.push({ name: `${part} in ${directory}`, id: part, reason: 'remote', digest })
  }
  try {
    for (const path of values.filename) {
      if (!isDirectory(path))
        addFile({ name: path === '-' ? 'standard input' : path, text: hooks.texts?.get(path) ?? readFileText(path) })
      else if (isChart(path)) addChart(path)
      else if (values.recursive) readRepository(workspace, walk(path, values, found), values, hooks, found)
      else for (const file of walk(path, values, found).files) addFile(file)
    }
    for (const directory of values.kustomize ?? []) addKustomization(directory)
    return found
  } finally {
    workspace.close()
  }
}

/**
 * Rejects Helm options that would have no effect.
 *
 * @throws ArgumentError when `values`, `set` or a `release` other than Helm's default `release-name` is given, and none
 * of the paths is a chart
 */
export function checkChartValues(
  { values = [], set = [], release = 'release-name' }: ChartValues,
  paths: readonly string[],
): void {
  const hasHelmOptions = values.length > 0 || set.length > 0 || release !== 'release-name'
  if (hasHelmOptions && !paths.some(isChart))
    throw new ArgumentError(
      'values, set and release apply only if a path is the chart itself; name the chart, or give it its values in kubewire.yaml',
    )
}

/** Renders a directory tree as it would be deployed, and adds the result to `found`. */
function readRepository(
  workspace: Workspace,
  tree: Tree,
  values: FileValues,
  { progress }: ReadHooks,
  found: FoundFiles,
): void {
  const { namespace, variables, 'allow-downloads': allowsDownloads = false } = values
  const { files, skipped, problems, followed, origins, valuesFiles, templates } = renderTree(workspace, tree, {
    allowsDownloads,
    namespace,
    variables,
    progress,
  })
  // A values file that a Flux or Argo CD object passes to Helm is neither a manifest nor skipped input.
  const isNotUsedAsValues = ({ name }: { readonly name: string }): boolean => !valuesFiles.has(resolve(name))
  const otherValues = tree.charts.flatMap((chart) => otherValuesFiles(chart, tree.directory))
  for (const file of files.filter(isNotUsedAsValues)) found.files.push(file)
  for (const entry of [...skipped, ...otherValues.filter(isNotUsedAsValues)]) found.skipped.push(entry)
  found.problems.push(...problems)
  for (const entry of templates) found.templates.push(entry)
  for (const name of followed) found.followed.add(name)
  for (const [id, origin] of origins) found.origins.set(id, origin)
}

/**
 * Returns the extra values files in a chart, such as values-prod.yaml, as skipped input. Helm does not read them by
 * default, but a deployment that is not visible here may use them.
 */
export function otherValuesFiles(chart: string, root: string): readonly Skipped[] {
  const keys = valueKeysOf(chart)
  const yamlFilesIn = (directory: string): readonly string[] =>
    entriesOf(directory).flatMap((entry) => {
      const name = join(directory, entry.name)
      const path = relative(chart, name) + (entry.isDirectory() ? '/' : '')
      if (isReadByHelm(path) || isChartTest(path) || ['.git', 'node_modules'].includes(entry.name)) return []
      if (entry.isDirectory()) return yamlFilesIn(name)
      return /\.ya?ml$/.test(name) ? name : []
    })
  return yamlFilesIn(chart).flatMap((name) => {
    const text = readFileText(name)
    // A file counts as a values file if its path says so, or if its keys resemble those of the chart's values.
    if (!relative(chart, name).includes('values') && knownKeyCount(text, keys) === 0) return []
    // A diff compares these hashes, one for each value, in place of rendered objects.
    const values = leafDigests(parseOrText(text))
    return { name, id: relative(root, name), reason: 'not-manifest', digest: digestOf(values), values }
  })
}

/**
 * Lists the manifests, kustomizations and charts in a directory. Sources of other generators, such as Jsonnet, are
 * added to `found.skipped`.
 */
export function walk(
  root: string,
  values: Pick<FileValues, 'exclude' | 'recursive'>,
  found: Pick<FoundFiles, 'skipped' | 'hasSubdirectories'>,
): Tree {
  const tree = { directory: root, files: [] as ManifestFile[], kustomizations: [] as string[], charts: [] as string[] }
  const excluded = exclusionsOf(root, values.exclude ?? [])
  const otherFiles: string[] = []
  const visit = (directory: string): void => {
    if (kustomizationFile(directory) !== undefined) tree.kustomizations.push(directory)
    for (const entry of entriesOf(directory)) {
      const name = join(directory, entry.name)
      if (excluded.ignores(relative(root, name) + (entry.isDirectory() ? '/' : ''))) continue
      if (entry.isDirectory()) visitSubdirectory(name)
      // These are the extensions that kubectl reads from a directory.
      else if (/\.(?:ya?ml|json)$/.test(name)) tree.files.push(readDiscoveredFile(name, root))
      else if (entry.isFile()) otherFiles.push(name)
    }
  }
  const visitSubdirectory = (directory: string): void => {
    if (!values.recursive) found.hasSubdirectories = true
    else if (isChart(directory)) {
      tree.charts.push(directory)
      tree.files.push(...releaseFiles(directory, root).filter((file) => !excluded.ignores(relative(root, file.name))))
    } else visit(directory)
  }
  visit(root)
  for (const entry of generatorSources(otherFiles, root)) found.skipped.push(entry)
  return tree
}

/**
 * Compiles `.gitignore` patterns for paths relative to `root`. A pattern may also start with `root` itself: for
 * `-f deploy`, `deploy/old` excludes `/old`.
 */
function exclusionsOf(root: string, patterns: readonly string[]): ReturnType<typeof ignore> {
  const excluded = ignore({ ignorecase: false, allowRelativePaths: true }).add(['.git', 'node_modules'])
  const prefix = join(root, '/')
  for (const pattern of patterns.map((given) => given.replace(/^\.\//, '/'))) {
    excluded.add([pattern])
    // Keep the prefix's last slash, which anchors the pattern at the directory.
    for (const start of [prefix, `/${prefix}`])
      if (pattern.startsWith(start)) excluded.add([pattern.slice(start.length - 1)])
  }
  return excluded
}

/** Returns the YAML files next to a `Chart.yaml` that declare releases. Helm does not render them. */
function releaseFiles(chart: string, root: string): readonly ManifestFile[] {
  return entriesOf(chart)
    .filter((entry) => entry.isFile() && /\.ya?ml$/.test(entry.name))
    .map((entry) => readDiscoveredFile(join(chart, entry.name), root))
    .filter(({ text, name }) => releasesIn(text, name).length > 0)
}

/** Reads a file that was found in a directory, as opposed to one that the user named. */
function readDiscoveredFile(name: string, root: string): ManifestFile {
  return { name, id: relative(root, name), text: readFileText(name), isDiscovered: true }
}

function entriesOf(directory: string): readonly Dirent[] {
  try {
    return readdirSync(directory, { withFileTypes: true }).sort((a, b) => compareText(a.name, b.name))
  } catch (cause) {
    throw unreadable(directory, cause)
  }
}
