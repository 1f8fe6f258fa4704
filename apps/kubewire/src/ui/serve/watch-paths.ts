// Watches the files and directories that the last read of the input depended on.

import { type Dirent, readdirSync, realpathSync, type Stats, statSync, watch } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { watchDirectories } from '@kubewire/kube-model/internal'
import { isChart, mayBeGeneratorSource, onPathRead } from '@kubewire/manifests/internal'
import { Observable } from 'rxjs'

/** Follows the paths of a read. */
export interface PathWatcher {
  /** Emits when a path has changed since the read. */
  readonly changes: Observable<void>
  /** Runs a read, and then watches what the manifest reader looked at, and the paths that were passed to `addPaths`. */
  track<T>(read: (addPaths: (paths: readonly string[]) => void) => Promise<T>): Promise<T>
}

/** The state of a file, or of a directory with its manifests. */
interface PathState {
  /** Differs whenever the content does. */
  readonly fingerprint: string
  readonly lastChangeMs: number
  /** The directories in which a change would show. */
  readonly directories: readonly string[]
}

/** File times come from a coarse clock, which may lag by this much. */
const clockToleranceMs = 20
/** Matches Vim's swap files, which change with every few keystrokes. */
const swapFilePattern = /^\..+\.sw[a-p]$/

export function createPathWatcher(): PathWatcher {
  // The fingerprint of each path as it was read, or undefined if it changed during the read.
  let fingerprints = new Map<string, string | undefined>()
  let isReading = false
  const track: PathWatcher['track'] = async (read) => {
    isReading = true
    const startMs = Date.now() - clockToleranceMs
    const before = new Map([...fingerprints.keys()].map((path) => [path, readPathState(path).fingerprint]))
    const paths = new Set<string>()
    const addPaths = (added: readonly string[]): void => {
      for (const path of added) paths.add(resolve(path))
    }
    const stopListening = onPathRead((path) => addPaths([path]))
    try {
      return await read(addPaths)
    } catch (error) {
      // A read that fails early has not reached the file whose repair matters.
      addPaths([...before.keys()])
      throw error
    } finally {
      stopListening()
      fingerprints = new Map([...paths].map((path) => [path, before.get(path) ?? fingerprintAt(path, startMs)]))
      isReading = false
    }
  }
  const changes = new Observable<void>(
    (subscriber) =>
      watchDirectories({
        pollMs: 2000,
        settleMs: 50,
        watch: (directory, onChange) => watch(directory, onChange),
        schedule(run, delayMs) {
          const timer = setTimeout(run, delayMs)
          return () => clearTimeout(timer)
        },
        async read() {
          const states = [...fingerprints].map(([path, known]) => ({ known, ...readPathState(path) }))
          const hasChanged = !isReading && states.some(({ known, fingerprint }) => known !== fingerprint)
          return { value: hasChanged, directories: [...new Set(states.flatMap(({ directories }) => directories))] }
        },
        onRead: (hasChanged) => hasChanged && subscriber.next(),
      }).close,
  )
  return { changes, track }
}

/** Returns the fingerprint that a path had at a time, or undefined if it has changed since. */
function fingerprintAt(path: string, timeMs: number): string | undefined {
  const { fingerprint, lastChangeMs } = readPathState(path)
  return lastChangeMs < timeMs ? fingerprint : undefined
}

/**
 * Covers a directory's manifests, the names of its other entries that may be read, and every file of a chart. Those
 * entries are paths of their own, if they were read. `ancestors` has the real paths of the directories being visited,
 * to stop at a cycle of links.
 */
export function readPathState(path: string, isInChart = false, ancestors: readonly string[] = []): PathState {
  let info: Stats
  let real: string
  let entries: readonly Dirent[]
  try {
    info = statSync(path)
    real = realpathSync(path)
    entries = info.isDirectory() && !ancestors.includes(real) ? readdirSync(path, { withFileTypes: true }) : []
  } catch (error) {
    return { fingerprint: String(error), lastChangeMs: 0, directories: [dirname(path)] }
  }
  if (info.isFile()) {
    const fingerprint = [info.ino, info.size, info.mtimeMs, info.ctimeMs].join()
    return { fingerprint, lastChangeMs: info.ctimeMs, directories: [dirname(path), dirname(real)] }
  }
  // A pipe has no content to compare.
  if (!info.isDirectory()) return { fingerprint: '', lastChangeMs: 0, directories: [dirname(path)] }
  const coversAll = isInChart || isChart(path)
  const parts = entries.flatMap((entry) => {
    const { name } = entry
    const child = join(path, name)
    if (name === '.git' || name === 'node_modules' || swapFilePattern.test(name)) return []
    const isManifest = /\.(?:ya?ml|json)$|^Kustomization$/.test(name)
    if ((coversAll && !isLog(child)) || isManifest || (entry.isDirectory() && (coversAll || isChart(child))))
      return { name, ...readPathState(child, coversAll, [...ancestors, real]) }
    return coversAll || mayBeRead(entry) ? { name, fingerprint: '', lastChangeMs: 0, directories: [] } : []
  })
  return {
    fingerprint: `directory ${parts.map(({ name, fingerprint }) => `${name}/${fingerprint}`).join('\0')}`,
    lastChangeMs: parts.reduce((latest, { lastChangeMs }) => Math.max(latest, lastChangeMs), info.ctimeMs),
    directories: [...new Set([path, ...parts.flatMap(({ directories }) => directories)])],
  }
}

/** Reports whether the reader may look at an entry that is no manifest. */
function mayBeRead(entry: Dirent): boolean {
  const { name } = entry
  if (entry.isDirectory() || name === '.sourceignore') return true
  // An editor's swap file is no change.
  return !name.startsWith('.') && (entry.isSymbolicLink() || mayBeGeneratorSource(name))
}

/** A growing log does not change a chart's output. Below `templates`, Helm renders a file of any name. */
function isLog(path: string): boolean {
  return /\.log$|[/\\]nohup\.out$/.test(path) && !/[/\\]templates[/\\]/.test(path)
}
