// Reference pages from the registries: DNS plugins, ingress annotations, ingress ConfigMap keys, lint rules. A registry that is not
// there, or does not load, gives no page.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

/** What the pages show of an annotation. */
interface ShownAnnotation {
  readonly names: readonly string[]
  readonly group: string
  readonly scope: string
  readonly risk: string
  readonly value: { readonly expected: string }
  readonly invalid: string
  readonly fallback: string
  readonly summary: string
}

/** What the pages show of a ConfigMap key. */
interface ShownSetting {
  readonly value: { readonly expected: string }
  readonly fallback: unknown
  readonly summary: string
}

/** What the pages show of a plugin. */
interface ShownPlugin {
  readonly name: string
  readonly summary: string
  readonly syntax: string
  readonly properties?: Readonly<Record<string, { readonly syntax: string; readonly summary: string }>>
}

interface ShownExample {
  readonly syntax?: string
  readonly answers?: readonly [query: string, result: string]
}

/** What the page shows of a lint rule. */
interface ShownLintRule {
  readonly id: string
  readonly severity: string
  readonly summary: string
  readonly docs: string
  readonly example: string
}

/** `docs/reference/ingress-annotations.md`, one section per group. */
export async function printAnnotationsPage(root: string): Promise<string | undefined> {
  const annotations = await load<readonly ShownAnnotation[]>(
    root,
    'packages/nginx-gen/src/read/annotations/registry.ts',
    'annotations',
  )
  if (annotations === undefined) return undefined
  const groups = [...new Set(annotations.map(({ group }) => group))]
  return page(
    'Ingress annotations',
    'All begin with `nginx.ingress.kubernetes.io/` unless `--annotations-prefix` says otherwise. *If invalid* ' +
      'says what happens\nto a value that does not parse: *ignore* the value, *reject* the Ingress, or *deny* its ' +
      'requests with 503. Some have [exceptions for gRPC and FastCGI](ingress-protocols.md).',
    groups.flatMap((group) => [
      `## ${group}`,
      '',
      ...table(
        ['annotation', 'value', 'default', 'effect', 'risk', 'if invalid'],
        annotations
          .filter((one) => one.group === group)
          .map((one) => [
            one.names.map((name) => `\`${name}\``).join(', '),
            one.value.expected,
            one.fallback,
            one.summary,
            one.risk,
            one.invalid === 'refuse' ? 'reject' : one.invalid,
          ]),
      ),
    ]),
  )
}

/** `docs/reference/ingress-settings.md`. */
export async function printSettingsPage(root: string): Promise<string | undefined> {
  const settings = await load<Readonly<Record<string, ShownSetting>>>(
    root,
    'packages/nginx-gen/src/read/config-map/registry.ts',
    'settings',
  )
  if (settings === undefined) return undefined
  return page(
    'Ingress ConfigMap keys',
    'Keys of the ConfigMap that `--configmap` names. An invalid value is reported and the default applies, except for keys that protect something: these keep their last good value or deny requests.',
    table(
      ['key', 'value', 'default', 'effect'],
      Object.entries(settings)
        .sort(([a], [b]) => (a < b ? -1 : 1))
        .map(([key, { value, fallback, summary }]) => [`\`${key}\``, value.expected, printDefault(fallback), summary]),
    ),
  )
}

/** `docs/reference/dns-plugins.md`, in the order in which plugins run. */
export async function printPluginsPage(root: string): Promise<string | undefined> {
  const plugins = await load<readonly ShownPlugin[]>(
    root,
    'packages/dns-core/src/plugins/registry.ts',
    'pluginRegistry',
  )
  const examplesPath = 'packages/dns-core/src/plugins/examples.ts'
  const examples = await load<Readonly<Record<string, ShownExample>>>(root, examplesPath, 'pluginExamples')
  const printExample = await load<(example: ShownExample) => string>(root, examplesPath, 'printExample')
  if (plugins === undefined || examples === undefined || printExample === undefined) return undefined
  return page(
    'DNS plugins',
    [
      'In the order in which they run, whatever their order in the Corefile.',
      'In the examples, the client is a Pod in `shop` at 192.0.2.1. The Service `shop/tea` has the cluster IP 10.96.4.4 and the load balancer 203.0.113.7.',
      'The zone file and the upstream server have `www.example.org` at 192.0.2.80.',
    ].join('\n'),
    plugins
      .flatMap(({ name, summary, syntax, properties }) => [
        `## ${name}`,
        '',
        summary,
        '',
        '```',
        `${name} ${syntax}\n${examples[name]?.syntax ?? ''}`.trimEnd(),
        '```',
        '',
        ...(properties === undefined || Object.keys(properties).length === 0
          ? []
          : table(
              ['property', 'effect'],
              Object.entries(properties).map(([property, spec]) => [
                `\`${`${property} ${spec.syntax}`.trimEnd()}\``,
                spec.summary,
              ]),
            )),
        ...exampleLines(examples[name] ?? {}, printExample),
      ])
      .concat(importSection),
  )
}

const importSection = [
  '## import',
  '',
  'Not a plugin: the parser replaces this line with the files that match a pattern, or with a snippet that `(NAME) { … }` defines.',
  "It may stand outside a server block, inside one, or between a plugin's braces. A relative pattern starts at the importing file's directory.",
  '',
  '```',
  'import PATTERN',
  'import NAME',
  '```',
  '',
]

function exampleLines(example: ShownExample, printExample: (example: ShownExample) => string): readonly string[] {
  const [query, result] = example.answers ?? []
  const lead = query === undefined ? 'Example:' : `In this example, \`${query}\` gets \`${result}\`:`
  return [lead, '', '```', printExample(example), '```', '']
}

/** `docs/reference/lint-rules.md`: every rule with what to do and a manifest that it speaks about. */
export async function printLintPage(root: string): Promise<string | undefined> {
  const rules = await load<readonly ShownLintRule[]>(root, 'packages/analysis/src/lint/registry.ts', 'lintRules')
  if (rules === undefined) return undefined
  return page(
    'Lint rules',
    'The rules of `kubewire lint`, each with a manifest that triggers it. `--list` prints a line for each rule.\n\n' +
      'An *error* is broken configuration, a *warning* is probably unintended, and a *note* is a suggestion that ' +
      'never fails a run.\nTo suppress a rule for one object until a date, add the annotation ' +
      '`lint.kubewire/RULE: "until YYYY-MM-DD: REASON"`.',
    rules.flatMap(({ id, severity, summary, docs, example }) => [
      `## ${id}`,
      '',
      `*${severity}*: ${summary}.`,
      '',
      docs,
      '',
      '```yaml',
      example.trimEnd(),
      '```',
      '',
    ]),
  )
}

/** `docs/reference/version-changes.md`, in the words of `audit` and `compare`. */
export async function printVersionsPage(root: string): Promise<string | undefined> {
  const directory = 'packages/analysis/src/versions'
  const changes = await load<Record<string, unknown[]>>(root, `${directory}/version-changes.ts`, 'versionChanges')
  const adviceOf = await load<(row: unknown) => { change: string; fix: string }>(
    root,
    `${directory}/running-version.ts`,
    'adviceOf',
  )
  if (changes === undefined || adviceOf === undefined) return undefined
  const cellsOf = (row: unknown): string[] =>
    [adviceOf(row).change, adviceOf(row).fix].map((text) => text.replaceAll('*', '\\*'))
  return page(
    'Changes since older versions',
    'Kubewire has the defaults of the newest upstream versions. These tables list what differs in ingress-nginx from 1.8, CoreDNS from 1.10\n' +
      'and kube-proxy from 1.28. `kubewire audit` and [`compare`](../compare.md) print the rows that matter to you.',
    Object.entries(changes).flatMap(([program, rows]) => [
      `## ${program}`,
      '',
      ...table(['Upstream', 'What to do'], rows.map(cellsOf)),
    ]),
  )
}

async function load<T>(root: string, path: string, name: string): Promise<T | undefined> {
  if (!existsSync(join(root, path))) return undefined
  const module = (await import(pathToFileURL(join(root, path)).href)) as Readonly<Record<string, unknown>>
  return module[name] as T | undefined
}

export function page(title: string, intro: string, body: readonly string[]): string {
  return [
    `# ${title}`,
    '',
    intro,
    '',
    'This page is generated from the source code by `pnpm run docs`.',
    '',
    ...body,
  ].join('\n')
}

export function table(head: readonly string[], rows: readonly (readonly string[])[]): readonly string[] {
  const line = (cells: readonly string[]): string => `| ${cells.map(cell).join(' | ')} |`
  return [line(head), line(head.map(() => '---')), ...rows.map(line), '']
}

function cell(text: string): string {
  return text.replaceAll('|', '\\|').replaceAll('\n', ' ')
}

function printDefault(fallback: unknown): string {
  if (Array.isArray(fallback)) return printDefault(fallback.join(','))
  const text = typeof fallback === 'string' ? fallback : JSON.stringify(fallback)
  if (text === undefined || text === '' || text === '{}' || text === 'null') return ''
  return `\`${text.length > 60 ? `${text.slice(0, 59)}…` : text}\``
}
