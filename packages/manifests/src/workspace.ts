// Provides the external programs and the temporary directories for rendering Helm charts and kustomizations into
// manifests, so that the user's repository is never modified.
import { cpSync, existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, delimiter, join, resolve } from 'node:path'
import { ChartApis } from './helm/chart-apis.ts'
import { createProgramRunner, type ProgramRunner } from './runner.ts'
import type { UnstableFields } from './unstable/unstable-fields.ts'

/** The program runner and temporary files for reading one set of manifests, as in one call of `loadEnvironment`. */
export interface Workspace extends ProgramRunner {
  readonly unstableFields?: UnstableFields | undefined
  readonly chartApis: ChartApis
  /** Calls `compute` only the first time for a key, so that a second rendering repeats only what differs. */
  once<T>(key: readonly unknown[], compute: () => T): T
  /** Reports whether a program is on `PATH`. */
  isInstalled(program: string): boolean
  /** Creates an empty temporary directory, and returns its path. */
  createTempDirectory(): string
  /** Writes a file into a directory of its own, and returns its path. Equal arguments give the same file. */
  writeTempFile(name: string, text: string, mode?: number): string
}

/** Creates a workspace. Its `close` stops the runner and removes all temporary files. */
export function createWorkspace(unstableFields?: UnstableFields, chartApis: ChartApis = new ChartApis()): Workspace {
  const runner = createProgramRunner()
  let root: string | undefined
  let count = 0
  const createTempDirectory = (): string => {
    root ??= realpathSync(mkdtempSync(join(tmpdir(), 'kubewire-')))
    const path = join(root, String(count++))
    mkdirSync(path)
    return path
  }
  const results = new Map<string, unknown>()
  const once = <T>(key: readonly unknown[], compute: () => T): T => {
    const id = JSON.stringify(key)
    if (!results.has(id)) results.set(id, compute())
    return results.get(id) as T
  }
  return {
    unstableFields,
    chartApis,
    once,
    start: runner.start,
    isInstalled,
    createTempDirectory,
    writeTempFile: (name, text, mode = 0o600) =>
      once(['file', name, text, mode], () => {
        const path = join(createTempDirectory(), name)
        writeFileSync(path, text, { mode })
        return path
      }),
    close: () => {
      runner.close()
      if (root !== undefined) rmSync(root, { recursive: true, force: true })
    },
  }
}

/** Reports whether a program is on `PATH`. */
export function isInstalled(program: string): boolean {
  return (process.env['PATH'] ?? '')
    .split(delimiter)
    .some((directory) => ['', '.exe'].some((ending) => existsSync(join(directory, program + ending))))
}

/**
 * Copies a file or directory into `target`, without .git and node_modules, and returns the copy's path. The copy keeps
 * the whole absolute path, so that relative references between copies still work: with the target `/tmp/x`,
 * `/repo/base` becomes `/tmp/x/repo/base`.
 */
export function copyInto(target: string, path: string): string {
  const copy = join(target, resolve(path))
  cpSync(path, copy, {
    recursive: true,
    force: false,
    dereference: true,
    filter: (from) => !['.git', 'node_modules'].includes(basename(from)) && existsSync(from),
  })
  return copy
}
