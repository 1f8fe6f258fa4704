// The files behind `-f` and `-k`.

import { type Dirent, existsSync, readdirSync, statSync } from 'node:fs'
import { join, relative } from 'node:path'
import type { ManifestFile, Skipped } from '@kubewire/analysis'
import { compareText } from '@kubewire/kube-model'
import ignore from 'ignore'
import { readFileText, unreadable } from './read-file.ts'
import { type ChartValues, renderChart, renderKustomization } from './render.ts'

/** Which files the command line names. */
export interface FileValues extends ChartValues {
  readonly filename: readonly string[]
  readonly kustomize?: readonly string[]
  readonly recursive: boolean
  readonly exclude?: readonly string[]
}

/** What only the command line needs. */
export interface ReadHooks {
  readonly progress?: (text: string, isSlow?: boolean) => void
  /** The text of paths that were read already, such as standard input and pipes. */
  readonly texts?: ReadonlyMap<string, string>
}

/** What was found. */
export interface FoundFiles {
  readonly files: ManifestFile[]
  readonly skipped: Skipped[]
  /** Whether `-R` would have read more. */
  hasSubdirectories: boolean
}

/** Reads the files, and renders the charts and kustomizations that are named directly. */
export function findFiles(values: FileValues, hooks: ReadHooks = {}): FoundFiles {
  const found: FoundFiles = { files: [], skipped: [], hasSubdirectories: false }
  for (const path of values.filename) {
    if (!isDirectory(path))
      found.files.push({
        name: path === '-' ? 'standard input' : path,
        text: hooks.texts?.get(path) ?? readFileText(path),
      })
    else if (isChart(path)) {
      hooks.progress?.(`rendering ${path}`, true)
      found.files.push(renderChart(path, values))
    } else walk(path, values, found)
  }
  for (const path of values.kustomize ?? []) {
    hooks.progress?.(`rendering ${path}`, true)
    found.files.push(renderKustomization(path))
  }
  return found
}

function walk(root: string, values: FileValues, found: FoundFiles): void {
  const patterns = (values.exclude ?? []).map((pattern) => pattern.replace(/^\.\//, '/'))
  const excluded = ignore({ ignorecase: false, allowRelativePaths: true }).add(['.git', 'node_modules'])
  // A pattern may count from the directory of -f, or repeat it.
  const prefix = join(root, '/')
  excluded.add(
    patterns.flatMap((pattern) => [
      pattern,
      ...[prefix, `/${prefix}`].filter((one) => pattern.startsWith(one)).map((one) => pattern.slice(one.length - 1)),
    ]),
  )
  const visit = (directory: string): void => {
    for (const entry of entriesOf(directory)) {
      const name = join(directory, entry.name)
      if (excluded.ignores(relative(root, name) + (entry.isDirectory() ? '/' : ''))) continue
      if (!entry.isDirectory()) {
        // kubectl takes these endings from a directory.
        if (/\.(?:ya?ml|json)$/.test(name)) found.files.push({ name, text: readFileText(name), isDiscovered: true })
      } else if (!values.recursive) found.hasSubdirectories = true
      else if (isChart(name)) found.skipped.push({ name, reason: 'chart' })
      else visit(name)
    }
  }
  visit(root)
}

function isChart(directory: string): boolean {
  return existsSync(join(directory, 'Chart.yaml'))
}

/** Whether a path is a directory; `-` is standard input. */
export function isDirectory(path: string): boolean {
  return path !== '-' && existsSync(path) && statSync(path).isDirectory()
}

function entriesOf(directory: string): readonly Dirent[] {
  try {
    return readdirSync(directory, { withFileTypes: true }).sort((a, b) => compareText(a.name, b.name))
  } catch (cause) {
    throw unreadable(directory, cause)
  }
}
