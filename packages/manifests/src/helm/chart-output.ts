// Maps the output of `helm template` back to the chart's template files, so that findings and diffs can name those
// files. Helm starts each document with `# Source: CHART/PATH`.
import { existsSync } from 'node:fs'
import { basename, join, relative } from 'node:path'
import type { Input, ManifestFile } from '@kubewire/analysis'
import { isInside } from '../kustomizations.ts'
import { isDirectory, listFilesAt, readFileText } from '../read-file.ts'

/** Matches `# Source: CHART/PATH`, and captures `PATH`. */
const sourceLine = /^# Source: [^/]+\/(.+)$/

/**
 * Lists the template files in the directory `chart`, except partials (`_*`), tests and NOTES.txt. Each entry has the
 * file's path from `root` (`id`), whether it produced more than comments in `output` (`hasOutput`), and the named
 * templates that it uses (`includes`). The list is empty if `chart` is not a directory, as for a packaged chart.
 */
export function listChartTemplates(chart: string, root: string, output: string): NonNullable<Input['templates']> {
  if (!isDirectory(chart)) return []
  const pathsWithOutput = new Set(
    output
      .split(/^---\n/m)
      .filter((document) => /^\s*[^#\s]/m.test(document))
      .map((document) => sourceLine.exec(document.split('\n', 1)[0] ?? '')?.[1]),
  )
  const files = listFilesAt(chart)
    .map((file) => ({ file, path: relative(chart, file) }))
    .filter(({ path }) => /(?:^|\/)templates\/(?!tests\/)/.test(path))
    .map(({ file, path }) => ({ path, id: relative(root, file), text: readFileText(file) }))
  const definitions = Map.groupBy(files.flatMap(parseNamedTemplates), ({ name }) => name)
  return files
    .filter(({ path }) => !/^(?:_|NOTES\.txt)/.test(basename(path)))
    .map(({ path, id, text }) => ({
      id,
      text,
      hasOutput: pathsWithOutput.has(path),
      includes: findIncludedTemplates(text, definitions),
    }))
}

/** A named template (`{{ define "NAME" }}`). `id` is the path of the file that defines it. */
interface NamedTemplate {
  readonly id: string
  readonly name: string
  readonly text: string
}

/** Returns the named templates of a file. Each is taken to extend to the next `define`. */
export function parseNamedTemplates({ id, text }: Omit<NamedTemplate, 'name'>): readonly NamedTemplate[] {
  return text.split(/(?=\{\{-?\s*define\s)/).flatMap((part) => {
    const [, name] = /^\{\{-?\s*define\s+"([^"]+)"/.exec(part) ?? []
    return name === undefined ? [] : { id, name, text: part }
  })
}

/** Returns the named templates that `text` includes by a literal name, directly or indirectly. */
export function findIncludedTemplates(
  text: string,
  definitions: ReadonlyMap<string, readonly NamedTemplate[]>,
): readonly NamedTemplate[] {
  const directIncludesOf = (source: string): readonly NamedTemplate[] =>
    [...source.matchAll(/\b(?:include|template)\s+"([^"]+)"/g)].flatMap(([, name = '']) => definitions.get(name) ?? [])
  const included = new Set(directIncludesOf(text))
  // Iterating over a Set also visits the entries that are added on the way.
  for (const definition of included) for (const next of directIncludesOf(definition.text)) included.add(next)
  return [...included]
}

/**
 * Returns a function that maps a line of `output` to a position in its template. If exactly one line of the template
 * has the same YAML key, that line is used, and otherwise line 1. If the template file is not found, the position is in
 * Chart.yaml, or in `chart` itself if that is not a directory. Lines are counted from 1.
 */
export function createTemplateLocator(chart: string, output: string): NonNullable<ManifestFile['locate']> {
  if (!isDirectory(chart)) return () => ({ file: chart, line: 1 })
  const lines = output.split('\n')
  // Read the templates now: `chart` may be in a temporary checkout that is removed before the function is called.
  const documents = mapDocumentsToTemplates(lines, chart)
  return (line) => {
    const document = documents.findLast(({ firstLine }) => firstLine <= line)
    const { templateFile = join(chart, 'Chart.yaml'), templateKeysByLine = [] } = document ?? {}
    const key = yamlKeyOf(lines[line - 1])
    if (key === undefined) return { file: templateFile, line: 1 }
    const index = templateKeysByLine.indexOf(key)
    const isUnique = index >= 0 && index === templateKeysByLine.lastIndexOf(key)
    return { file: templateFile, line: isUnique ? index + 1 : 1 }
  }
}

/** A YAML document in Helm's output. */
interface OutputDocument {
  /** The line of the `---` above its `# Source` comment, counted from 1. */
  readonly firstLine: number
  /** Its template, if that is a file in the chart. */
  readonly templateFile: string | undefined
  /** The YAML key on each line of the template. */
  readonly templateKeysByLine: readonly (string | undefined)[]
}

function mapDocumentsToTemplates(lines: readonly string[], chart: string): readonly OutputDocument[] {
  const documents: OutputDocument[] = []
  for (const [index, line] of lines.entries()) {
    const [, path] = sourceLine.exec(line) ?? []
    if (path === undefined) continue
    const file = join(chart, path)
    const isTemplateFile = isInside(file, chart) && existsSync(file) && !isDirectory(file)
    documents.push({
      // The comment's 0-based index is the 1-based number of the line above it.
      firstLine: index,
      templateFile: isTemplateFile ? file : undefined,
      templateKeysByLine: isTemplateFile ? readFileText(file).split('\n').map(yamlKeyOf) : [],
    })
  }
  return documents
}

function yamlKeyOf(line = ''): string | undefined {
  return /^[\s-]*([^\s:]+):/.exec(line)?.[1]
}
