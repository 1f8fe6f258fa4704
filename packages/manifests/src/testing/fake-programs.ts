// A test helper that reads a repository with fake kubectl and helm programs, which only concatenate files.
// load-manifests.test.ts runs the real ones. This file is not exported from the package.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { decodeDocuments, parseManifests } from '@kubewire/kube-model/manifest'
import { fieldsOf, stringsOf, type UnvalidatedFields } from '../fields.ts'
import { type CollectedManifests, collectManifests, type FileFlags } from '../files/find-files.ts'
import { isDirectory } from '../read-file.ts'
import { createWorkspace, type Workspace } from '../workspace.ts'
import { type FilesByPath, withTempRepository } from './repository.ts'

/** A recorded invocation of a fake program. */
export interface ProgramRun {
  readonly program: string
  readonly args: readonly string[]
  /** For kubectl, the fields of the kustomization that it rendered. */
  readonly fields?: UnvalidatedFields
  /** For helm, the texts of its values files. */
  readonly values?: readonly string[]
}

/**
 * The result of `collectManifests`, with summaries for assertions. The temporary repository's root is removed from the
 * paths in `files`, `skipped`, `problems`, `runs`, `progress` and `skipSummaries`.
 */
export interface FakeCollectResult extends CollectedManifests {
  readonly runs: readonly ProgramRun[]
  /** The progress messages of slow steps, such as `rendering 1 of 2: NAME`. */
  readonly progress: readonly string[]
  /**
   * The Services found, sorted and separated by spaces. Each is `cluster:namespace/name`. The cluster and namespace are
   * those that rendering assigned to the Service's file, and are omitted if it has none.
   */
  readonly services: string
  /** The skipped entries, each as `reason id`, or as `reason name` if it has no `id`. */
  readonly skipSummaries: readonly string[]
}

/**
 * Writes `files` to a temporary repository, and reads it as the command line does with `--recursive --filename .`.
 *
 * @param flags - command-line flags that override or add to these
 * @param missingPrograms - the programs that act as if not installed
 */
export function collectWithFakePrograms(
  files: FilesByPath,
  flags: Partial<FileFlags> = {},
  missingPrograms: readonly string[] = [],
): FakeCollectResult {
  return withTempRepository(files, (root) => {
    const runs: ProgramRun[] = []
    const progress: string[] = []
    const { filename = ['.'], kustomize = [] } = flags
    const inRoot = (path: string): string => join(root, path)
    const found = collectManifests(
      { recursive: true, ...flags, filename: filename.map(inRoot), kustomize: kustomize.map(inRoot) },
      {
        onProgress: (text, isSlow) => {
          if (isSlow) progress.push(text)
        },
      },
      {
        ...createWorkspace(),
        start: fakeStart(runs, missingPrograms),
        isInstalled: (program) => !missingPrograms.includes(program),
      },
    )
    // These parts contain absolute paths, from which the temporary root is removed by way of JSON.
    const withPaths = { files: found.files, skipped: found.skipped, problems: found.problems, runs, progress }
    return {
      ...found,
      ...JSON.parse(JSON.stringify(withPaths).replaceAll(`${root}/`, '')),
      services: found.files.flatMap(servicesIn).sort().join(' '),
      skipSummaries: found.skipped.map(({ reason, id, name }) => `${reason} ${id ?? name.replace(`${root}/`, '')}`),
    }
  })
}

function servicesIn({ text, name, cluster, namespace }: CollectedManifests['files'][number]): readonly string[] {
  const clusterPrefix = cluster === undefined ? '' : `${cluster}:`
  const prefix = namespace === undefined ? clusterPrefix : `${clusterPrefix}${namespace}/`
  return parseManifests(text, name).objects.flatMap(({ kind, metadata }) =>
    kind === 'Service' ? prefix + metadata?.name : [],
  )
}

function fakeStart(runs: ProgramRun[], missingPrograms: readonly string[]): Workspace['start'] {
  return (program, args) => {
    // `target` is helm's chart or kubectl's directory. For helm, the argument before it is the release name.
    const [release = '', target = ''] = args.slice(-2)
    try {
      if (missingPrograms.includes(program))
        return () => ({ stdout: '', stderr: '', failure: { code: 'ENOENT', message: '' } })
      const values = args.flatMap((arg) => (arg.startsWith('--values=') ? read(arg.slice('--values='.length)) : []))
      runs.push(program === 'helm' ? { program, args, values } : { program, args, fields: kustomizationIn(target) })
      const stdout =
        program === 'helm' ? fakeHelmTemplate(target).replaceAll('{{ .Release.Name }}', release) : fakeKustomize(target)
      return () => ({ stdout, stderr: '' })
    } catch (error) {
      return () => ({ stdout: '', stderr: String(error), failure: { code: 1, message: '' } })
    }
  }
}

const read = (path: string): string => readFileSync(path, 'utf8')

function kustomizationIn(directory: string): UnvalidatedFields {
  const [document] = decodeDocuments(read(join(directory, 'kustomization.yaml')))
  return fieldsOf(fieldsOf(document)['value'])
}

/** The fake `kubectl kustomize`: concatenates the resources and components, recursively. */
function fakeKustomize(path: string): string {
  if (!isDirectory(path)) return read(path)
  const { resources, components } = kustomizationIn(path)
  return stringsOf([resources, components])
    .map((entry) => fakeKustomize(join(path, entry)))
    .join('\n---\n')
}

/** The fake `helm template`: concatenates the chart's templates. A remote or packaged chart gives one Service. */
function fakeHelmTemplate(chart: string): string {
  if (!isDirectory(chart)) return 'apiVersion: v1\nkind: Service\nmetadata: {name: packaged}'
  const directory = join(chart, 'templates')
  return readdirSync(directory)
    .map((name) => read(join(directory, name)))
    .join('\n---\n')
}
