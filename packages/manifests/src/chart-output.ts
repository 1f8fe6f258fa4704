// From the output of `helm template` back to the chart's files. Helm starts each document with `# Source: CHART/PATH`.
import { existsSync } from 'node:fs'
import { join, relative } from 'node:path'
import type { Input, ManifestFile } from '@kubewire/analysis'
import { isInside } from './kustomizations.ts'
import { filesAt, isDirectory, readFileText } from './read-file.ts'

const sourceLine = /^# Source: [^/]+\/(.+)$/

/** Each template that can have output of its own. Their ids count from `root`. */
export function templatesOf(chart: string, root: string, output: string): NonNullable<Input['templates']> {
  if (!isDirectory(chart)) return []
  const rendered = new Set(
    output
      .split(/^---\n/m)
      .filter((document) => /^\s*[^#\s]/m.test(document))
      .map((document) => sourceLine.exec(document.split('\n', 1)[0] ?? '')?.[1]),
  )
  return filesAt(chart)
    .filter((file) => /(?:^|\/)templates\/(?!tests\/)(?:.*\/)?(?!NOTES\.txt)[^_/][^/]*$/.test(relative(chart, file)))
    .map((file) => ({
      id: relative(root, file),
      text: readFileText(file),
      hasOutput: rendered.has(relative(chart, file)),
    }))
}

/** The template of each line, and in it the only line with that key, or else the first. */
export function templateLocator(chart: string, output: string): NonNullable<ManifestFile['locate']> {
  if (!isDirectory(chart)) return () => ({ file: chart, line: 1 })
  const keyOf = (line = ''): string | undefined => /^[\s-]*([^\s:]+):/.exec(line)?.[1]
  const lines = output.split('\n')
  // Read now: the files of a revision are gone when a finding asks.
  const documents = lines.flatMap((line, start) => {
    const [, path] = sourceLine.exec(line) ?? []
    if (path === undefined) return []
    const file = join(chart, path)
    const isThere = isInside(file, chart) && existsSync(file) && !isDirectory(file)
    return { start, file: isThere ? file : undefined, keys: isThere ? readFileText(file).split('\n').map(keyOf) : [] }
  })
  return (line) => {
    // A document starts at its `---`, above the comment.
    const { file = join(chart, 'Chart.yaml'), keys = [] } = documents.findLast(({ start }) => start <= line) ?? {}
    const key = keyOf(lines[line - 1])
    const at = keys.indexOf(key)
    return { file, line: key !== undefined && at >= 0 && at === keys.lastIndexOf(key) ? at + 1 : 1 }
  }
}
