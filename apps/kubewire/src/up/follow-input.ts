// Applies the manifests of `kubewire up -f` to the API server of the local demo cluster, and applies them again
// whenever one of their source files changes.

import { describeSkipped, isUnreadableInput } from '@kubewire/analysis/internal'
import { deepEqual, type KubeObject, printProblem, printRef, refOf, withDefaultNamespace } from '@kubewire/kube-model'
import { messageOf } from '@kubewire/kube-model/internal'
import type { MiniApiServer } from '@kubewire/mini-apiserver'
import { adaptObjectsForDemo } from './demo-objects.ts'
import { describeNotRun } from './not-run.ts'
import { type DemoInput, digestOfFiles, readDemoInput } from './read-demo-input.ts'

type Server = Pick<MiniApiServer, 'apply' | 'delete'>

const pollMs = 300

/**
 * Applies the input, and then polls it for changes. An edit made through the API is kept until that object's definition
 * in the files changes.
 *
 * @throws InputError when the first load fails. Later failures are reported through `report`, and the objects are kept.
 */
export function applyAndWatchInput(
  server: Server,
  input: DemoInput,
  report: (text: string) => void,
): { close(): void } {
  let timer: NodeJS.Timeout
  let digest = digestOfFiles(input)
  // The last loaded definition of each object on the server, by kind, namespace and name. The server may have rejected
  // that definition and kept an earlier one.
  let appliedObjects: ReadonlyMap<string, KubeObject> = new Map()
  const reportNewLines = withoutRepeats(report)
  const load = (): void => {
    const { objects, problems, skipped = [] } = readDemoInput(input)
    const errors = problems.filter(({ severity }) => severity === 'error')
    // The adapted objects are sorted so that prerequisites, such as Namespaces, come first.
    const loadedEntries = adaptObjectsForDemo(objects).map((object) => [printRef(refOf(object)), object] as const)
    // While a file is unreadable, perhaps half written, keep the objects that have disappeared from the input.
    const desiredObjects = problems.some(isUnreadableInput)
      ? new Map([...appliedObjects, ...loadedEntries])
      : new Map(loadedEntries)
    const rejections = applyDifference(server, appliedObjects, desiredObjects)
    // A new object that the server rejected does not exist there, so it does not count as applied.
    appliedObjects = new Map([...desiredObjects].filter(([key]) => appliedObjects.has(key) || !rejections.has(key)))
    reportNewLines([
      ...errors.map(printProblem),
      ...describeSkipped(skipped),
      ...rejections.values(),
      ...describeNotRun([...appliedObjects.values()]),
    ])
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
      reportNewLines([`${messageOf(error)}; the cluster keeps its objects`])
    }
    // Wait 20 times as long as the scan took, so that scanning a large repository uses at most about 5% of the time.
    timer = setTimeout(poll, Math.max(pollMs, 20 * scanMs)).unref()
  }
  load()
  timer = setTimeout(poll, pollMs).unref()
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

/**
 * Deletes and applies objects to get from `appliedObjects` to `desiredObjects`. Returns a message for each object that
 * the server rejected, by key.
 */
function applyDifference(
  server: Server,
  appliedObjects: ReadonlyMap<string, KubeObject>,
  desiredObjects: ReadonlyMap<string, KubeObject>,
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
  for (const [key, object] of [...appliedObjects].reverse()) {
    const { kind, name, namespace } = refOf(withDefaultNamespace(object))
    if (!desiredObjects.has(key)) attempt(key, () => server.delete(kind, name, namespace))
  }
  for (const [key, object] of desiredObjects)
    if (!deepEqual(appliedObjects.get(key), object)) attempt(key, () => server.apply(object))
  return rejections
}
