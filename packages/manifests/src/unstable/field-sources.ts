// Determines the template code, values and files behind a field of Helm's output. Where references cannot be followed,
// as in a packaged chart, all inputs count, except those that change with every release.

import { basename } from 'node:path'
import { digestOf, leafDigests, parseYamlOrKeepText } from '@kubewire/analysis/internal'
import { sortedEntries } from '@kubewire/kube-model'
import { fieldsOf } from '../fields.ts'
import { mergeHelmValues } from '../gitops/release-values.ts'
import { findIncludedTemplates, parseNamedTemplates } from '../helm/chart-output.ts'
import { actionsOf, linesBehindField, significantLines } from './template-lines.ts'

/** What a chart or kustomization is rendered from. */
export interface RenderInputs {
  /** The text of each file, by its path in the chart. An archive is decompressed. */
  readonly files: ReadonlyMap<string, string>
  /** The texts of `--values`, in order. */
  readonly values: readonly string[]
  /** The arguments of `--set` and `--set-string`. */
  readonly set: readonly string[]
  /** What every field depends on, such as the release name or the version of a remote chart. */
  readonly parameters: unknown
  /** The templates of a downloaded chart, which are not in `files`. */
  readonly downloadedTexts?: readonly string[]
  /** Whether kustomize may download templates, which are then unknown. */
  readonly isRemote: boolean
}

// The Sprig functions whose results vary. `keys` and `values` return a dictionary's entries in random order.
const unstableCall = /(?<![.\w$"])(?:rand[A-Z]\w+|gen[A-Z]\w+|uuidv4|htpasswd|bcrypt|encryptAES|shuffle|keys|values)\b/
const clockCall = /(?<![.\w$"])(?:now|ago)\b/
const valuesChange = /\b(?:set|unset|(?:mustM|m)erge(?:Overwrite)?)\s+\(?[\w$.]*\.Values\b/
const releaseValue =
  /(?:^|\.)(?:image\.(?:tag|digest|repository)|imageTag|newTag|replicaCount|resources\.(?:limits|requests)\..*)$|^(?:image|replicas)$|ontainers\[\d+\]\.image$/
const literalImageLine = /^[\s-]*image: [^{]*$/
const chartVersionKeys = ['version', 'appVersion']

const calls = (text: string, pattern: RegExp): boolean => actionsOf(text).some((one) => pattern.test(one))

function mayCall({ files, downloadedTexts = [], values, set, isRemote }: RenderInputs, pattern: RegExp): boolean {
  return isRemote || [...files.values(), ...downloadedTexts, ...values, ...set].some((text) => calls(text, pattern))
}

export const mayReadClock = (inputs: RenderInputs): boolean => mayCall(inputs, clockCall)

export const mayBeUnstable = (inputs: RenderInputs): boolean => mayCall(inputs, unstableCall) || mayReadClock(inputs)

/** Returns a digest of what is behind the field with these `keys` in the output of the file `template`. */
export function digestFieldSources(inputs: RenderInputs, template: string, keys: readonly string[]): string {
  return digestOf([inputs.parameters, followReferences(inputs, template, keys) ?? allSources(inputs)])
}

function followReferences(inputs: RenderInputs, template: string, keys: readonly string[]): object | undefined {
  const { files } = inputs
  const text = files.get(template)
  const chartYaml = files.get('Chart.yaml') ?? ''
  // A subchart sees its values under other paths, and so does a chart that imports values.
  if (text === undefined || !template.startsWith('templates/') || chartYaml.includes('import-values')) return undefined
  const templates = [...files].filter(([path]) => isTemplate(path))
  const definitions = templates.flatMap(([id, text]) => parseNamedTemplates({ id, text }))
  const isUnstable = (line: string): boolean =>
    withIncludes([line], definitions).some((one) => calls(one, unstableCall) || calls(one, clockCall))
  const allLines = significantLines(text)
  const lines = withIncludes(linesBehindField(allLines, keys, isUnstable) ?? allLines, definitions)
  const code = lines.flatMap(actionsOf).join('\n')
  if (hasHiddenReferences(code, definitions) || templates.some(([, one]) => calls(one, valuesChange))) return undefined

  // Labels and variables often mention a version, so one counts only on a line that calls an unstable function.
  const unstableCode = lines.filter((line) => calls(line, unstableCall)).join('\n')
  const references = captures(code, /\.Values((?:\.\w+)*)/g)
    .map((path) => path.slice(1))
    .filter((path) => !releaseValue.test(path) || unstableCode.includes(path))
  const isReferenced = (path: string): boolean =>
    references.some((one) => (one === '' ? !releaseValue.test(path) : isBelow(path, one) || isBelow(one, path)))
  const chartKeys = captures(code, /\.Chart\b\.?(\w*)/g).map((key) => key.toLowerCase())
  return {
    lines: lines.filter((line) => !literalImageLine.test(line)),
    values: valueDigests(inputs).filter(([path]) => isReferenced(path)),
    files: captures(code, /\.Files\.(?:Get|Lines)\s+"([^"]+)"/g).map((path) => files.get(path)),
    chart: Object.entries(fieldsOf(parseYamlOrKeepText(chartYaml)))
      .filter(([key]) => chartKeys.includes(key.toLowerCase()) || chartKeys.includes(''))
      .filter(([key]) => !chartVersionKeys.includes(key) || unstableCode.includes('.Chart')),
  }
}

type Definitions = ReturnType<typeof parseNamedTemplates>

const isTemplate = (path: string): boolean => /(?:^|\/)templates\//.test(path)

const captures = (text: string, pattern: RegExp): readonly string[] =>
  [...text.matchAll(pattern)].map(([, captured = '']) => captured)

const isBelow = (path: string, parent: string): boolean =>
  parent === '' || path === parent || path.startsWith(`${parent}.`) || path.startsWith(`${parent}[`)

/** Appends the lines of the named templates that `lines` include. */
function withIncludes(lines: readonly string[], definitions: Definitions): readonly string[] {
  const included = findIncludedTemplates(
    lines.join('\n'),
    Map.groupBy(definitions, ({ name }) => name),
  )
  return [...lines, ...included.flatMap(({ text }) => significantLines(text))]
}

/** Reports whether the code may use a template, file or value that it does not name, or a template of an archive. */
function hasHiddenReferences(code: string, definitions: Definitions): boolean {
  if (/\b(?:tpl|block)\s|"(?:Values|Files)"|\.Subcharts|\.Files(?!\.(?:Get|Lines)\s+")/.test(code)) return true
  const names = captures(code, /(?<![.\w$])(?:include|template)\s+(?:"([^"]+)")?/g)
  return names.some((name) => !definitions.some((definition) => definition.name === name))
}

/** Returns the merged values in the order of their paths, followed by those of `--set`. */
function valueDigests({ files, values, set }: RenderInputs): readonly (readonly [path: string, digest: string])[] {
  const merged = mergeHelmValues([files.get('values.yaml') ?? '', ...values])
  const assignments = set.flatMap((argument) => argument.split(/(?<!\\),(?=[^,={}]+=)/))
  // The parent chart can read the defaults of a subchart, under a name that an alias may change.
  const subchartDefaults = [...files].filter(([path]) => /^charts\/.*\/values\.yaml$/.test(path))
  return [
    ...sortedEntries(leafDigests(merged)),
    // Those defaults, and values that do not parse here, get the empty path, which every reference matches.
    ...Object.keys(merged).flatMap((key) =>
      key.startsWith('(values file') ? [['', digestOf(merged[key])] as const] : [],
    ),
    ...subchartDefaults.map(([path, text]) => ['', digestOf(significantContent(path, text))] as const),
    ...assignments.map((pair) => [pair.split('=')[0] ?? '', digestOf(pair)] as const),
  ]
}

function allSources(inputs: RenderInputs): object {
  const isChart = inputs.files.has('Chart.yaml')
  const readsFiles = mayCall(inputs, /\bFiles\b/)
  const isIgnored = (path: string): boolean => {
    if (!isChart || /^(?:templates\/|charts\/|Chart\.yaml$)/.test(path)) return false
    // Values files count through the merged values. Helm writes the time into a new Chart.lock. A chart at the root of
    // a repository also contains the record of accepted changes, which must not depend on itself.
    return !readsFiles || /^(?:values[^/]*\.ya?ml$|Chart\.lock$|README\.md$|kubewire|\.github\/)/.test(path)
  }
  return {
    values: valueDigests(inputs).filter(([path]) => !releaseValue.test(path)),
    files: [...inputs.files].flatMap(([path, text]) => (isIgnored(path) ? [] : [path, significantContent(path, text)])),
  }
}

function significantContent(path: string, text: string): unknown {
  if (isTemplate(path)) return significantLines(text).filter((line) => !literalImageLine.test(line))
  if (!/\.ya?ml$/.test(path)) return text
  const ignoredKeys = basename(path) === 'Chart.yaml' ? chartVersionKeys : []
  const leaves = sortedEntries(leafDigests(parseYamlOrKeepText(text)))
  return leaves.filter(([key]) => !releaseValue.test(key) && !ignoredKeys.includes(key))
}
