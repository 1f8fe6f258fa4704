// Renders a kustomization from a modified temporary copy, for kustomizer.ts. A copy is needed to apply the fields that
// a Flux or Argo CD object sets, or to omit remote parts: the resources and charts that kustomize would download.

import { mkdirSync, realpathSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { InputError } from '@kubewire/analysis/errors'
import { fieldsOf, listOf, type UnvalidatedFields } from '../fields.ts'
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
  const waitForOutput = startKustomize(workspace, directory, join(copy, resolve(directory)), kustomizeOptions)
  return () => {
    try {
      return waitForOutput()
    } catch (error) {
      // Show the original paths in the message.
      throw error instanceof InputError ? new InputError(error.message.replaceAll(copy, '')) : error
    }
  }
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
