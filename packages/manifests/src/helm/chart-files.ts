// Reads the files of a Helm chart, which is a directory or a gzipped tar archive, and may have subcharts of both forms.
// Source: the ustar and pax formats of POSIX.

import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { decodeText, manifestLimits } from '@kubewire/kube-model/manifest'
import { isDirectory, listFilesFollowingLinks, readFileText } from '../read-file.ts'

type ChartFile = readonly [pathInChart: string, content: Buffer]

const packagedSubchart = /^(?:charts\/[^/]+\/)*charts\/[^/]+\.tgz$/
const blockBytes = 512

/** Returns the texts of the files whose path matches `pattern`, which must accept the paths in subcharts too. */
export function readChartTexts(chart: string, pattern: RegExp): readonly string[] {
  const textsInArchive = (file: string): readonly string[] =>
    unpack(readFileSync(file)).flatMap(([path, content]) => (pattern.test(path) ? content.toString() : []))
  if (!isDirectory(chart)) return listFilesFollowingLinks(chart).flatMap(textsInArchive)
  return listFilesFollowingLinks(chart).flatMap((file) => {
    const path = relative(chart, file)
    if (packagedSubchart.test(path)) return textsInArchive(file)
    return pattern.test(path) ? readFileText(file) : []
  })
}

/** Returns the text of one file of a packaged chart. `path` counts from the chart's root. */
export function readArchivedFile(archive: string, path: string): string | undefined {
  const content = unpack(readFileSync(archive)).find(([name]) => name === join('.', path))?.[1]
  return content && decodeText(content)
}

/** Returns a pattern for `readChartTexts` that matches `path`, a regular expression, in a chart and its subcharts. */
export const inAnySubchart = (path: string): RegExp => new RegExp(`^(?:charts/[^/]+/)*(?:${path})$`)

/** Writes the files of a packaged chart into a directory. */
export function unpackChart(archive: string, directory: string): void {
  writeFiles(directory, unpack(readFileSync(archive)))
}

/** Replaces the packaged subcharts of a chart's copy with directories. */
export function unpackSubcharts(copy: string): void {
  for (const file of listFilesFollowingLinks(copy).filter((one) => packagedSubchart.test(relative(copy, one)))) {
    const files = unpack(readFileSync(file))
    if (files.length === 0) continue
    rmSync(file)
    writeFiles(subchartDirectoryOf(file), files)
  }
}

// Helm takes any name that ends in `.tgz` for an archive.
const subchartDirectoryOf = (archive: string): string => `${archive}-unpacked`

function writeFiles(directory: string, files: readonly ChartFile[]): void {
  for (const [path, content] of files) {
    mkdirSync(dirname(join(directory, path)), { recursive: true })
    writeFileSync(join(directory, path), content)
  }
}

/** Returns the files of a packaged chart and its subcharts. A damaged archive has none, and Helm reports it. */
function unpack(archive: Buffer): readonly ChartFile[] {
  let tar: Buffer
  try {
    tar = gunzipSync(archive, { maxOutputLength: manifestLimits.maxBytes })
  } catch {
    return []
  }
  return listTarEntries(tar).flatMap(([name, content]): readonly ChartFile[] => {
    // The first segment is the chart's name. Helm rejects a path that leaves the chart.
    const segments = name.split(/[/\\]/).slice(1)
    const path = join(...segments)
    if (path === '.' || segments.includes('..')) return []
    if (!packagedSubchart.test(path)) return [[path, content]]
    return unpack(content).map(([inner, bytes]) => [`${subchartDirectoryOf(path)}/${inner}`, bytes])
  })
}

/** Returns the regular files of a tar archive. */
function listTarEntries(tar: Buffer): readonly (readonly [name: string, content: Buffer])[] {
  const entries: (readonly [string, Buffer])[] = []
  // A long name is in an entry of its own, before that of the file.
  let longName: string | undefined
  let offset = 0
  while (offset + blockBytes <= tar.length) {
    const header = tar.subarray(offset, offset + blockBytes)
    const field = (start: number, length: number): string => textBeforeNul(header.subarray(start, start + length))
    const size = Number.parseInt(field(124, 12), 8)
    if (!(size >= 0)) break
    const content = tar.subarray(offset + blockBytes, offset + blockBytes + size)
    offset += blockBytes * (1 + Math.ceil(size / blockBytes))
    const type = field(156, 1)
    if (type === '0' || type === '')
      entries.push([longName ?? [field(345, 155), field(0, 100)].filter(Boolean).join('/'), content])
    if (type === 'x') longName = /^\d+ path=(.*)$/m.exec(content.toString())?.[1]
    else longName = type === 'L' ? textBeforeNul(content) : undefined
  }
  return entries
}

const textBeforeNul = (bytes: Buffer): string => bytes.toString().split('\0', 1)[0] ?? ''
