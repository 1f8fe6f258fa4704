// The exit codes of `lint` and `diff`, and the verdicts of scenarios.

import { writeFileSync } from 'node:fs'
import { type Document, documentOf, printDocuments } from './documents.ts'
import { textAt, valuesAt, withEdited, withoutEntries } from './fields.ts'
import type { Product } from './load-version.ts'
import type { Observation, Result } from './observation.ts'

const gate = ['--fail-on', 'exposed,lostProtections,cut,opened,notCompared']

export async function observeLint(product: Product, path: string): Promise<Observation> {
  return new Map([['call', (await run(product, ['lint', '-R', '-f', path])).result]])
}

/** Compares the file at `path` with a few edits of its documents. */
export async function observeDiff(
  product: Product,
  path: string,
  documents: readonly Document[],
): Promise<Observation> {
  const found: Observation = new Map()
  for (const [name, edited] of editsOf(documents)) {
    writeFileSync(`${path}.edited.yaml`, printDocuments(edited))
    found.set(name, (await run(product, ['diff', path, `${path}.edited.yaml`, ...gate])).result)
  }
  return found
}

export async function observeScenario(product: Product, path: string): Promise<Observation> {
  const { result, data } = await run(product, ['test', path, '--allow-skips', '-o', 'json'])
  const found: Observation = new Map([['call', result]])
  for (const [index, probe] of valuesAt(JSON.parse(data || '{}'), 'files.probes').entries())
    found.set(`assertion ${index + 1}`, { outcome: textAt(probe, 'outcome') })
  return found
}

function editsOf(documents: readonly Document[]): ReadonlyMap<string, readonly Document[]> {
  const lastOf = (kind: string): Document | undefined => documents.findLast(({ object }) => object['kind'] === kind)
  const replacing = (old: Document, ...now: Document[]): Document[] =>
    documents.flatMap((one) => (one === old ? now : one))
  const edits = new Map<string, readonly Document[]>()
  const [service, ingress] = [lastOf('Service'), lastOf('Ingress')]
  if (service !== undefined && ingress === undefined) {
    const labelled = withEdited(service.object, 'metadata', (fields) => ({ ...fields, labels: { owner: 'tea' } }))
    edits.set('a Service gets other labels', replacing(service, documentOf(labelled)))
  }
  if (ingress !== undefined) {
    const open = withoutEntries(ingress.object, 'metadata.annotations', (key) => /\/auth-|-source-range$/.test(key))
    edits.set('an Ingress loses its protections', replacing(ingress, documentOf(open)))
    edits.set('an Ingress is deleted', replacing(ingress))
  }
  return edits
}

async function run(product: Product, words: readonly string[]): Promise<{ result: Result; data: string }> {
  const chunks: string[] = []
  const output = {
    writeStdout: (text: string): number => chunks.push(text),
    writeStderr: (): void => {},
    readStdin: async () => '',
    hasColour: false,
  }
  const code = await product.runCli(words, output)
  if (code === 2) throw new Error(`wrong usage: kubewire ${words.join(' ')}`)
  return { result: { outcome: `exit ${code}` }, data: chunks.join('') }
}
