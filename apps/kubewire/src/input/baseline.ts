// The findings that a team knows and has not fixed yet. An entry holds neither a line nor a message, which both change.
import { existsSync, writeFileSync } from 'node:fs'
import type { RuleFinding } from '@kubewire/analysis'
import { printJson } from '@kubewire/analysis/internal'
import { compareText, groupBy, printRef } from '@kubewire/kube-model'
import { printYaml } from '@kubewire/kube-model/manifest'
import { mapping, readYamlFile, sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'
import { InputError } from '../exit-code.ts'

const entry = mapping({ rule: v.string(), object: v.string(), path: v.string() }, { environment: v.string() })
type Entry = v.InferOutput<typeof entry>

/** The file. */
export const baselineSchema = mapping({ findings: sequenceOf(entry) }, {})

/** Whether this run has looked for the finding of an entry. */
type WasChecked = (entry: Entry) => boolean

const entryOf = ({ rule, object, path, environment }: RuleFinding): Entry => ({
  rule,
  object: printRef(object),
  path,
  ...(environment !== undefined && { environment }),
})
const keyOf = ({ environment, rule, object, path }: Entry): string => JSON.stringify([environment, rule, object, path])

/** Replaces the entries that were checked. A file that is no baseline is not overwritten. */
export function updateBaseline(file: string, findings: readonly RuleFinding[], wasChecked: WasChecked): void {
  const kept = existsSync(file) ? readYamlFile(baselineSchema, file).findings.filter((one) => !wasChecked(one)) : []
  const entries = [...kept, ...findings.map(entryOf)].sort((a, b) => compareText(keyOf(a), keyOf(b)))
  try {
    writeFileSync(file, file.endsWith('.json') ? printJson({ findings: entries }) : printYaml({ findings: entries }))
  } catch (cause) {
    throw new InputError(`cannot write ${file}: ${(cause as NodeJS.ErrnoException).code}`, { cause })
  }
}

/** The findings that the file lists, one for each entry, and the number of entries that nothing matches any longer. */
export function matchBaseline(
  file: string,
  findings: readonly RuleFinding[],
  wasChecked: WasChecked,
): { readonly known: ReadonlySet<RuleFinding>; readonly stale: number } {
  const entries = readYamlFile(baselineSchema, file).findings.filter(wasChecked)
  const listed = groupBy(entries, keyOf)
  const known = [...groupBy(findings, (one) => keyOf(entryOf(one)))].flatMap(([key, alike]) =>
    alike.slice(0, listed.get(key)?.length ?? 0),
  )
  return { known: new Set(known), stale: entries.length - known.length }
}
