// The findings that a team knows and has not fixed yet. An entry holds neither a line nor a message, which both change.
import { existsSync } from 'node:fs'
import type { RuleFinding } from '@kubewire/analysis'
import { printRef } from '@kubewire/kube-model'
import { mapping, readYamlFile, sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'
import { matchEntries, sortedEntries, writeEntryFile } from './entry-files.ts'

const entry = mapping({ rule: v.string(), object: v.string(), path: v.string() }, { environment: v.string() })
type Entry = v.InferOutput<typeof entry>

/** `covers` names the rules of `laterRules` that ran when the file was written. */
export const baselineSchema = mapping({ findings: sequenceOf(entry) }, { covers: sequenceOf(v.string()) })

/** The rules that were added after baselines were. Their findings count as known until a baseline covers them. */
const laterRules = [
  'auth-service-unreachable',
  'auth-signin-loop',
  'cors-credentials-for-any-origin',
  'grpc-route-shadowed',
]

/** Whether this run has looked for the finding of an entry. */
type WasChecked = (entry: Pick<Entry, 'rule' | 'environment'>) => boolean

const entryOf = ({ rule, object, path, environment }: RuleFinding): Entry => ({
  rule,
  object: printRef(object),
  path,
  ...(environment !== undefined && { environment }),
})
const keyOf = ({ environment, rule, object, path }: Entry): string => JSON.stringify([environment, rule, object, path])

/** Replaces the entries that were checked. A file that is no baseline is not overwritten. */
export function updateBaseline(file: string, findings: readonly RuleFinding[], wasChecked: WasChecked): void {
  const old = existsSync(file) ? readYamlFile(baselineSchema, file) : { findings: [], covers: laterRules }
  const kept = old.findings.filter((one) => !wasChecked(one))
  const covers = laterRules.filter((rule) => old.covers?.includes(rule) || wasChecked({ rule }))
  writeEntryFile(file, { findings: sortedEntries([...kept, ...findings.map(entryOf)], keyOf), covers })
}

/** The findings that the file lists, one for each entry, and the number of entries that nothing matches any longer. */
export function matchBaseline(
  file: string,
  findings: readonly RuleFinding[],
  wasChecked: WasChecked,
): { readonly known: ReadonlySet<RuleFinding>; readonly stale: number } {
  const { findings: all, covers = [] } = readYamlFile(baselineSchema, file)
  const entries = all.filter(wasChecked)
  const listed = matchEntries(findings, (one) => keyOf(entryOf(one)), entries.map(keyOf))
  const uncovered = findings.filter(({ rule }) => laterRules.includes(rule) && !covers.includes(rule))
  return { known: new Set([...listed, ...uncovered]), stale: entries.length - listed.size }
}
