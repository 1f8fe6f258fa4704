// Reads and writes the baseline of `kubewire lint`: the findings that a team knows about and has not fixed yet. An
// entry has no line number or message, because both change over time.
import { existsSync } from 'node:fs'
import type { RuleFinding } from '@kubewire/analysis'
import { printRef } from '@kubewire/kube-model'
import { mapping, readYamlFile, sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'
import { matchEntries, sortedEntries, writeEntryFile } from './entry-files.ts'

const entrySchema = mapping({ rule: v.string(), object: v.string(), path: v.string() }, { environment: v.string() })
type Entry = v.InferOutput<typeof entrySchema>

/** The schema of a baseline file. `covers` lists the rules of `rulesNewerThanFormat` that had run when the file was written. */
export const baselineSchema = mapping({ findings: sequenceOf(entrySchema) }, { covers: sequenceOf(v.string()) })

/**
 * The lint rules that are newer than the baseline format. An existing baseline cannot list their findings, so those
 * count as known until the baseline's `covers` lists the rule. An upgrade therefore does not break CI.
 */
const rulesNewerThanFormat = [
  'auth-service-unreachable',
  'auth-signin-loop',
  'cors-credentials-for-any-origin',
  'grpc-route-shadowed',
]

/** Reports whether this run checked the entry's rule in the entry's environment. */
type WasChecked = (entry: Pick<Entry, 'rule' | 'environment'>) => boolean

const entryOf = ({ rule, object, path, environment }: RuleFinding): Entry => ({
  rule,
  object: printRef(object),
  path,
  ...(environment !== undefined && { environment }),
})
const keyOf = ({ environment, rule, object, path }: Entry): string => JSON.stringify([environment, rule, object, path])

/**
 * Replaces the entries that this run checked with `findings`, and keeps the others. Throws, rather than overwrites, if
 * the file is not a valid baseline.
 */
export function updateBaseline(file: string, findings: readonly RuleFinding[], wasChecked: WasChecked): void {
  const old = existsSync(file) ? readYamlFile(baselineSchema, file) : { findings: [], covers: rulesNewerThanFormat }
  const kept = old.findings.filter((entry) => !wasChecked(entry))
  const covers = rulesNewerThanFormat.filter((rule) => old.covers?.includes(rule) || wasChecked({ rule }))
  writeEntryFile(file, { findings: sortedEntries([...kept, ...findings.map(entryOf)], keyOf), covers })
}

/**
 * Returns the `known` findings: those that match a baseline entry, and those of `rulesNewerThanFormat` that the baseline does not
 * cover yet. Each entry matches at most one finding. `stale` counts the checked entries that no longer match any.
 */
export function matchBaseline(
  file: string,
  findings: readonly RuleFinding[],
  wasChecked: WasChecked,
): { readonly known: ReadonlySet<RuleFinding>; readonly stale: number } {
  const { findings: allEntries, covers = [] } = readYamlFile(baselineSchema, file)
  const entries = allEntries.filter(wasChecked)
  const listed = matchEntries(findings, (finding) => keyOf(entryOf(finding)), entries.map(keyOf))
  const uncovered = findings.filter(({ rule }) => rulesNewerThanFormat.includes(rule) && !covers.includes(rule))
  return { known: new Set([...listed, ...uncovered]), stale: entries.length - listed.size }
}
