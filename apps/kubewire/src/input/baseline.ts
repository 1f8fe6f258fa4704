// Reads and writes the baseline of `kubewire lint`: the findings that a team knows about and has not fixed yet. An
// entry has no line number or message, because both change over time. It identifies a finding by lint rule, object,
// field path and environment (a named set of manifests in kubewire.yaml, such as `staging`).
import { existsSync } from 'node:fs'
import type { RuleFinding } from '@kubewire/analysis'
import { printRef } from '@kubewire/kube-model'
import { mapping, readYamlFile, sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'
import { matchEntries, sortedEntries, writeEntryFile } from './entry-files.ts'

const entrySchema = mapping({ rule: v.string(), object: v.string(), path: v.string() }, { environment: v.string() })
type Entry = v.InferOutput<typeof entrySchema>

/** The schema of a baseline file. `covers` names the newer lint rules that the file accounts for (see below). */
export const baselineSchema = mapping({ findings: sequenceOf(entrySchema) }, { covers: sequenceOf(v.string()) })

/**
 * The lint rules that were added after baselines were introduced. An older baseline cannot list their findings, so an
 * upgrade of kubewire would break CI. To prevent that, all findings of such a rule count as known until
 * `updateBaseline` adds the rule to the file's `covers`.
 */
const rulesAddedAfterBaselines = [
  'auth-service-unreachable',
  'auth-signin-loop',
  'cors-credentials-for-any-origin',
  'grpc-route-shadowed',
  'route-never-matches',
]

/** Reports whether this run checked the entry's rule in its environment. `--only`, `--skip` and `--env` limit a run. */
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
  const old = existsSync(file) ? readYamlFile(baselineSchema, file) : { findings: [], covers: rulesAddedAfterBaselines }
  const kept = old.findings.filter((entry) => !wasChecked(entry))
  const covers = rulesAddedAfterBaselines.filter((rule) => old.covers?.includes(rule) || wasChecked({ rule }))
  writeEntryFile(file, { findings: sortedEntries([...kept, ...findings.map(entryOf)], keyOf), covers })
}

/**
 * Compares findings with the baseline. A finding is `baselined` if it matches an entry, or if its rule is in
 * `rulesAddedAfterBaselines` but not in the file's `covers`. Each entry matches at most one finding. `staleEntryCount`
 * counts the entries that this run checked and that match no finding.
 */
export function matchBaseline(
  file: string,
  findings: readonly RuleFinding[],
  wasChecked: WasChecked,
): { readonly baselined: ReadonlySet<RuleFinding>; readonly staleEntryCount: number } {
  const { findings: allEntries, covers = [] } = readYamlFile(baselineSchema, file)
  const entries = allEntries.filter(wasChecked)
  const listed = matchEntries(findings, (finding) => keyOf(entryOf(finding)), entries.map(keyOf))
  const uncovered = findings.filter(({ rule }) => rulesAddedAfterBaselines.includes(rule) && !covers.includes(rule))
  return { baselined: new Set([...listed, ...uncovered]), staleEntryCount: entries.length - listed.size }
}
