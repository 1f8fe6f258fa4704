// What rendering needs besides the user's files: programs, and a temporary directory. The repository is never written.
import { cpSync, existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, delimiter, join, resolve } from 'node:path'
import { createRunner, type Runner } from './runner.ts'

/** For one load. */
export interface Workspace extends Runner {
  /** Whether a program is on `PATH`. */
  isInstalled(program: string): boolean
  /** A new, empty directory. */
  directory(): string
  /** Writes a file into a new directory, and returns its path. */
  file(name: string, text: string, mode?: number): string
}

/** `close` removes everything. */
export function createWorkspace(): Workspace {
  const runner = createRunner()
  let root: string | undefined
  let count = 0
  const directory = (): string => {
    root ??= realpathSync(mkdtempSync(join(tmpdir(), 'kubewire-')))
    const path = join(root, String(count++))
    mkdirSync(path)
    return path
  }
  return {
    start: runner.start,
    isInstalled,
    directory,
    file: (name, text, mode = 0o600) => {
      const path = join(directory(), name)
      writeFileSync(path, text, { mode })
      return path
    },
    close: () => {
      runner.close()
      if (root !== undefined) rmSync(root, { recursive: true, force: true })
    },
  }
}

/** Whether a program is on `PATH`. */
export function isInstalled(program: string): boolean {
  return (process.env['PATH'] ?? '')
    .split(delimiter)
    .some((directory) => ['', '.exe'].some((ending) => existsSync(join(directory, program + ending))))
}

/** Copies a file or directory to its own absolute path below `target`, and returns the copy's path. */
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
