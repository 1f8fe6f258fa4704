// Applies the manifests of `kubewire up -f` to the API server of the local demo cluster, and applies them again
// whenever one of their source files changes.

import { basename, dirname, resolve } from 'node:path'
import type { Input } from '@kubewire/analysis'
import { describeSkipped, isUnreadable } from '@kubewire/analysis/internal'
import { deepEqual, type KubeObject, printProblem, printRef, refOf, withDefaultNamespace } from '@kubewire/kube-model'
import {
  chooseEnvironment,
  configAt,
  type Environment,
  indexFiles,
  isDirectory,
  loadPaths,
  repositoryRoot,
} from '@kubewire/manifests/internal'
import type { MiniApiServer } from '@kubewire/mini-apiserver'
import { demoObjects } from './demo-objects.ts'

/** The input. `path` is a file, a directory, a kustomization, a chart, or the directory of a kubewire.yaml. */
export interface DemoInput {
  readonly path: string
  /** The environment (a named list of manifest sources) to use from that kubewire.yaml. */
  readonly env?: string
}

type Server = Pick<MiniApiServer, 'apply' | 'delete'>

const pollMs = 300

/**
 * Applies the input, and then polls it for changes. An edit made through the API is kept until that object's definition
 * in the files changes.
 *
 * @throws InputError when the first load fails. Later failures are reported through `report`, and the objects are kept.
 */
export function followInput(server: Server, input: DemoInput, report: (text: string) => void): { close(): void } {
  let digest = digestOfFiles(input)
  // The last loaded definition of each object on the server, by kind, namespace and name. The server may have rejected
  // that definition and kept an earlier one.
  let applied: ReadonlyMap<string, KubeObject> = new Map()
  const reportNew = withoutRepeats(report)
  const load = (): void => {
    const { objects, problems, skipped = [] } = readDemoInput(input)
    const errors = problems.filter(({ severity }) => severity === 'error')
    // `demoObjects` adapts the objects to the demo, and sorts them so that prerequisites like Namespaces are first.
    const loaded = demoObjects(objects).map((object) => [printRef(refOf(object)), object] as const)
    // While a file is unreadable, perhaps half written, keep the objects that have disappeared from the input.
    const wanted = problems.some(isUnreadable) ? new Map([...applied, ...loaded]) : new Map(loaded)
    const rejections = writeDifference(server, applied, wanted)
    // A new object that the server rejected does not exist there, so it does not count as applied.
    applied = new Map([...wanted].filter(([key]) => applied.has(key) || !rejections.has(key)))
    reportNew([...errors.map(printProblem), ...describeSkipped(skipped), ...rejections.values()])
  }
  const poll = (): void => {
    const startMs = performance.now()
    let scanMs = 0
    try {
      const currentDigest = digestOfFiles(input)
      scanMs = performance.now() - startMs
      if (currentDigest !== digest) {
        digest = currentDigest
        load()
      }
    } catch (error) {
      reportNew([`${messageOf(error)}; the cluster keeps its objects`])
    }
    // Wait 20 times as long as the scan took, so that scanning a large repository uses at most about 5% of the time.
    timer = setTimeout(poll, Math.max(pollMs, 20 * scanMs)).unref()
  }
  load()
  let timer = setTimeout(poll, pollMs).unref()
  return { close: () => clearTimeout(timer) }
}

/** Returns a function that reports a list of lines, except those that were also in the previous list. */
function withoutRepeats(report: (text: string) => void): (lines: readonly string[]) => void {
  let previous: readonly string[] = []
  return (lines) => {
    for (const line of new Set(lines)) if (!previous.includes(line)) report(line)
    previous = lines
  }
}

/** Reads and renders the input. A directory without manifests gives no objects, rather than an error. */
export function readDemoInput(input: DemoInput): Pick<Input, 'objects' | 'problems' | 'skipped'> {
  const environment = environmentOf(input)
  const files = [...indexFiles(environment.config).filesOf(environment)]
  const hasManifests = files.some((file) => /\.(?:ya?ml|json)$/.test(file))
  if (!hasManifests && isDirectory(input.path)) return { objects: [], problems: [] }
  return loadPaths(input.path, input.env ? { env: input.env } : {}).input
}

function digestOfFiles(input: DemoInput): string {
  const environment = environmentOf(input)
  return indexFiles(environment.config).digestOf(environment)
}

/**
 * Returns the selected environment of the kubewire.yaml at `path`. Without that file, it makes up an environment whose
 * only source is `path`. The result is used only to find the source files, which include a kustomization's bases
 * outside the directory.
 */
function environmentOf({ path, env }: DemoInput): Environment {
  const declared = configAt(path)
  if (declared !== undefined) return chooseEnvironment(declared, env)
  const directory = dirname(resolve(path))
  const config = {
    directory,
    root: repositoryRoot(isDirectory(path) ? path : directory),
    settings: { environments: {} },
  }
  return { name: '', config, sources: [{ directory: basename(resolve(path)) }] }
}

/**
 * Deletes and applies objects to get from `applied` to `wanted`. Returns a message for each object that the server
 * rejected, by key.
 */
function writeDifference(
  server: Server,
  applied: ReadonlyMap<string, KubeObject>,
  wanted: ReadonlyMap<string, KubeObject>,
): ReadonlyMap<string, string> {
  const rejections = new Map<string, string>()
  const attempt = (key: string, write: () => void): void => {
    try {
      write()
    } catch (error) {
      rejections.set(key, `${key} is skipped: ${messageOf(error)}`)
    }
  }
  // Delete in reverse order of creation, so that a Namespace goes after its objects.
  for (const [key, object] of [...applied].reverse()) {
    const { kind, name, namespace } = refOf(withDefaultNamespace(object))
    if (!wanted.has(key)) attempt(key, () => server.delete(kind, name, namespace))
  }
  for (const [key, object] of wanted) if (!deepEqual(applied.get(key), object)) attempt(key, () => server.apply(object))
  return rejections
}

const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error))
