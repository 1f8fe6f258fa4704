// Renders a kustomization from a modified temporary copy, for kustomizer.ts. A copy is needed to apply the fields that
// a Flux or Argo CD object sets, or to omit remote parts: the resources and charts that kustomize would download.

import { mkdirSync, realpathSync, writeFileSync } from 'node:fs'
import { dirname, isAbsolute, join, resolve } from 'node:path'
import { InputError } from '@kubewire/analysis/errors'
import { DownloadError, startPull } from '../downloads.ts'
import { fieldsOf, listOf, textOf, type UnvalidatedFields } from '../fields.ts'
import { unpackChart } from '../helm/chart-files.ts'
import { isInside, type Kustomization } from '../kustomizations.ts'
import { isDirectory } from '../read-file.ts'
import { type KustomizeOptions, startKustomize, type WaitForOutput } from '../render.ts'
import { copyInto, type Workspace } from '../workspace.ts'
import type { KustomizationGraph } from './kustomization-graph.ts'
import { withTargetedPatches } from './targeted-patches.ts'

/** What is needed to render a directory from a modified copy. */
export interface CopyPlan {
  /** Runs kubectl, and provides the temporary directory. */
  readonly workspace: Workspace
  /** The repository root. */
  readonly root: string
  readonly graph: KustomizationGraph
  readonly directory: string
  /** The directory's kustomization and those that it includes. */
  readonly kustomizations: readonly Kustomization[]
  /** The kustomizations whose remote resources or charts are omitted. */
  readonly trimmedKustomizations: readonly Kustomization[]
  /** The directory's kustomization, if Flux or Argo CD has edited its fields. */
  readonly editedKustomization: Kustomization | undefined
  /** Whether any of the kustomizations has `generators` or `transformers`. */
  readonly hasPlugins: boolean
  readonly kustomizeOptions: KustomizeOptions
}

/**
 * Starts rendering a temporary copy. Each kustomization that includes an omitted part, directly or indirectly, is
 * rewritten in the copy with the fields that `newFieldsOf` returns.
 */
export function startCopy(
  plan: CopyPlan,
  newFieldsOf: (kustomization: Kustomization) => UnvalidatedFields,
): WaitForOutput {
  const { directory, kustomizations, trimmedKustomizations, editedKustomization, hasPlugins, kustomizeOptions } = plan
  const { workspace, root, graph } = plan
  // Each file goes to its absolute path below `copy`, so that relative paths keep working.
  const copy = workspace.createTempDirectory()
  for (const kustomization of kustomizations) {
    // With plugins, copy whole directories, because a plugin's configuration may name any file next to it.
    for (const path of hasPlugins ? kustomization.localPaths : graph.usedFilesOf([kustomization]))
      copyInto(copy, requireInsideRepository(path, kustomization, root))
    const target = join(copy, kustomization.file)
    mkdirSync(dirname(target), { recursive: true })
    const includesOmittedPart = graph
      .withIncluded(kustomization)
      .some((included) => trimmedKustomizations.includes(included))
    if (includesOmittedPart) writeFileSync(target, JSON.stringify(newFieldsOf(kustomization)))
    else if (kustomization === editedKustomization) writeFileSync(target, JSON.stringify(kustomization.fields))
    else copyInto(copy, kustomization.file)
  }
  const downloads = kustomizeOptions.allowsDownloads
    ? kustomizations.flatMap((kustomization) => startChartDownloads(workspace, kustomization, copy))
    : []
  const start = (): WaitForOutput => {
    for (const waitForChart of downloads) waitForChart()
    return startKustomize(workspace, directory, join(copy, resolve(directory)), kustomizeOptions)
  }
  // Waiting for a download here would keep the other releases from starting theirs.
  let waitForOutput = downloads.length === 0 ? start() : undefined
  return () => {
    waitForOutput ??= start()
    try {
      return waitForOutput()
    } catch (error) {
      if (!(error instanceof InputError)) throw error
      // Show the original paths in the message.
      const message = error.message.replaceAll(copy, '')
      throw isFailedDownload(plan, message) ? new DownloadError(message) : new InputError(message)
    }
  }
}

/**
 * Starts downloading the remote charts of a kustomization, which kustomize would pull again for each rendering. Each
 * result waits for a chart, and puts it where kustomize looks for it in `copy`. A chart that needs further options of
 * `helm pull`, or whose place is outside the copy, is left to kustomize.
 */
function startChartDownloads(
  workspace: Workspace,
  { fields, remoteCharts }: Kustomization,
  copy: string,
): readonly (() => void)[] {
  const { configHome, chartHome = '' } = fieldsOf(fields['helmGlobals'])
  if (configHome !== undefined || isAbsolute(String(chartHome))) return []
  return remoteCharts.flatMap(({ entry, path }) => {
    const { name, repo, version, devel } = fieldsOf(entry)
    if (devel || (version !== undefined && textOf(version) === undefined)) return []
    const address = String(repo).startsWith('oci://')
      ? { chart: `${String(repo).replace(/\/$/, '')}/${name}` }
      : { chart: String(name), repo: String(repo) }
    const waitForArchive = startPull(workspace, { ...address, version: textOf(version) })
    return () => {
      if (!isDirectory(join(copy, path))) unpackChart(waitForArchive(), join(copy, path))
    }
  })
}

/** kustomize tells only in its message what failed. It quotes the URL of a resource, or the command for a chart. */
function isFailedDownload({ kustomizations, kustomizeOptions }: CopyPlan, message: string): boolean {
  const urls = kustomizations.flatMap(({ remoteRefs }) => remoteRefs.filter((ref) => !ref.startsWith('chart ')))
  return kustomizeOptions.allowsDownloads && [...urls, ' pull --untar '].some((text) => message.includes(text))
}

/** Starts rendering a copy without the remote parts. If that fails on patches for those parts, it is retried. */
export function startOfflineCopy(
  plan: CopyPlan,
  fieldsToRender: (kustomization: Kustomization) => UnvalidatedFields,
): WaitForOutput {
  const firstAttempt = startCopy(plan, fieldsToRender)
  const retry = (absentWorkloads: readonly string[]): WaitForOutput =>
    startCopy(plan, (kustomization) => {
      const replicas = listOf(kustomization.fields['replicas']).filter(
        (entry) => !absentWorkloads.includes(String(fieldsOf(entry)['name'])),
      )
      return { ...withTargetedPatches(dirname(kustomization.file), fieldsToRender(kustomization)), replicas }
    })
  return once(() => retryWithoutAbsentTargets(firstAttempt, retry))
}

/**
 * Returns `path`, or throws if it is a file whose real location is outside both the repository and the kustomization's
 * directory. Copying turns symbolic links into files, so kustomize can no longer check that itself. Directories are not
 * checked.
 */
function requireInsideRepository(path: string, { file }: Kustomization, root: string): string {
  const allowedRoots = [root, dirname(file)].map((allowedRoot) => realpathSync(allowedRoot))
  if (isDirectory(path) || allowedRoots.some((allowedRoot) => isInside(realpathSync(path), allowedRoot))) return path
  throw new InputError(`${path} is outside the repository`)
}

/**
 * Runs `firstAttempt`, and retries if a patch or a `replicas` entry fails because its object is in an omitted part.
 * `retry` drops the `replicas` entries that are named in `absentWorkloads`. It also gives each patch a `target`,
 * because kustomize lets a patch with a target match nothing.
 */
function retryWithoutAbsentTargets(
  firstAttempt: WaitForOutput,
  retry: (absentWorkloads: readonly string[]) => WaitForOutput,
): string {
  const absentWorkloads: string[] = []
  let attempt = firstAttempt
  for (;;) {
    try {
      return attempt()
    } catch (error) {
      // kustomize reports one unmatched `replicas` entry at a time, with this message.
      const [, workload] = /resource with name (\S+) does not match/.exec(String(error)) ?? []
      const isNewAbsentWorkload = workload !== undefined && !absentWorkloads.includes(workload)
      const isFirstPatchFailure = attempt === firstAttempt && /no matches for|no resource matches/.test(String(error))
      if (!isNewAbsentWorkload && !isFirstPatchFailure) throw error
      if (isNewAbsentWorkload) absentWorkloads.push(workload)
      attempt = retry(absentWorkloads)
    }
  }
}

function once(waitForOutput: WaitForOutput): WaitForOutput {
  let result: string | undefined
  return () => {
    result ??= waitForOutput()
    return result
  }
}
