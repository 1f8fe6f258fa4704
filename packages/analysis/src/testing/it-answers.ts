// Runs table-driven tests of `explain`. Each row has objects, a connection and the expected result. For example:
//
//   itAnswers([deployment('client')], { from: 'deploy/client' }, [
//     // Title, further objects, destination, expected outcome, further expectations.
//     ['reaches a Service by name', app('web'), 'web:80', 'reaches web', { backends: ['Deployment web:8080'] }],
//   ])

import { type KubeObject, type ObjectRef, printRef } from '@kubewire/kube-model'
import { expect, it } from 'vitest'
import { accountForUnreadInput, buildDiagnosis, followConnection } from '../engine/diagnosis.ts'
import { createExplainContext, type ExplainOptions } from '../engine/explain-context.ts'
import { type Diagnosis, decidingHop } from '../engine/hop.ts'
import { printDiagnosis } from '../engine/print-diagnosis.ts'
import type { Question } from '../engine/read-question.ts'
import { explain } from '../explain/explain.ts'
import type { Input } from '../input/input.ts'
import { clusterInput, toInput } from '../input/to-input.ts'
import { outcomeOf, runningCluster } from './outcome.ts'

/** The connection to explain, the options, and how the objects were read. */
interface CaseSettings extends Partial<Question>, ExplainOptions, Pick<Input, 'skipped'> {
  /** Treats the objects as a live cluster, with addresses and endpoints filled in, rather than as manifests. */
  readonly isCluster?: boolean
  /** Treats the objects as a live cluster in which RBAC hides these kinds. */
  readonly hiddenKinds?: readonly string[]
}

/** Further expectations of a test case. */
interface CaseExpectations {
  /** Matches the text of the hop (one reported step) that decides the verdict, followed by the message of its cause. */
  readonly says?: RegExp
  /** Matches the fix that `explain` offers after simulating it. */
  readonly fix?: RegExp
  /** The stage and objects of each hop, such as `dns Service web > egress`. */
  readonly path?: string
  /** Matches the whole output of `explain -v`. */
  readonly shows?: RegExp
  readonly notes?: RegExp
  /** The expected backends, such as `Deployment web:8080`. */
  readonly backends?: readonly string[]
}

/**
 * One row of a table. `overrides` is either the destination as a string, or settings that override the table's.
 * `outcome` is `reaches` followed by the backends' Services, or a failure such as `fails at dns: Service web
 * spec.ports`. `objects` are added after the table's common objects, and replace those with the same name.
 */
type Case = readonly [
  title: string,
  objects: readonly KubeObject[],
  overrides: string | CaseSettings,
  outcome: string,
  details?: CaseExpectations,
]

/** Defines one test for each case. `common` and `base` are the objects and settings that all cases share. */
export function itAnswers(common: readonly KubeObject[], base: CaseSettings, cases: readonly Case[]): void {
  for (const [title, objects, overrides, outcome, details = {}] of cases)
    it(title, async () => {
      const { says, fix, shows, notes, ...exact } = details
      const settings = { to: '', ...base, ...(typeof overrides === 'string' ? { to: overrides } : overrides) }
      const input = inputOf([...common, ...objects], settings)
      // Only a case that checks the fix needs the full `explain`, which simulates candidate fixes.
      const run = fix ? explain : explainWithoutFixes
      // `settings` has the fields of both the question and the options.
      const diagnosis = await run(input, settings, settings)
      const text = printDiagnosis(diagnosis, { isVerbose: true })
      const patterns = Object.entries({ says, fix, shows, notes }).flatMap(([key, pattern]) =>
        pattern ? [[key, expect.stringMatching(pattern)]] : [],
      )
      expect({ ...summarizeDiagnosis(diagnosis), shows: text }, text).toMatchObject({
        outcome,
        flaws: [],
        ...exact,
        ...Object.fromEntries(patterns),
      })
    })
}

function inputOf(objects: readonly KubeObject[], { isCluster, hiddenKinds, skipped }: CaseSettings): Input {
  if (hiddenKinds === undefined)
    return isCluster ? runningCluster(objects) : { ...toInput(objects), ...(skipped && { skipped }) }
  const visible = runningCluster(objects).objects.filter(({ kind = '' }) => !hiddenKinds.includes(kind))
  // `partial` maps each hidden kind to the namespaces in which it could be listed: none.
  return { ...clusterInput(visible), partial: Object.fromEntries(hiddenKinds.map((kind) => [kind, []])) }
}

/** Runs `explain` without simulating fixes and without lint, which take most of its time. */
async function explainWithoutFixes(input: Input, question: Question, options: ExplainOptions): Promise<Diagnosis> {
  const context = createExplainContext(input, options)
  return buildDiagnosis(
    context,
    question.to,
    accountForUnreadInput(context.cluster, await followConnection(context, question)),
  )
}

/** Summarizes a diagnosis under the keys of `CaseExpectations`, plus `outcome` and the malformed texts (`flaws`). */
function summarizeDiagnosis(diagnosis: Diagnosis): object {
  const { verdict, hops, cause, fix, notes, backends = [] } = diagnosis
  const deciding = decidingHop(hops)
  const brief = (ref: ObjectRef): string => printRef(ref).replace('default/', '')
  // `outcomeOf` returns the verdict followed by the cause, if there is one.
  const causeText = outcomeOf(diagnosis).slice(verdict.length)
  return {
    outcome: deciding ? `${verdict} at ${deciding.stage}${causeText && ':'}${causeText}` : outcomeOf(diagnosis),
    says: [(deciding ?? hops.at(-1))?.what, cause?.message].join('\n'),
    fix,
    path: hops.map(({ stage, objects }) => [stage, ...objects.map(brief)].join(' ')).join(' > '),
    notes: notes.join('\n'),
    backends: backends.map(({ workload, port }) => `${workload ? brief(workload) : ''}:${port}`).sort(),
    flaws: malformedTexts(diagnosis),
  }
}

/**
 * Returns the texts of a diagnosis that are empty, badly spaced, or contain `undefined` or `NaN`. Every hop must have a
 * description, and a hop that does not pass also needs a cause and a fix. A missing one is returned as `'undefined'`.
 */
function malformedTexts({ hops, notes }: Diagnosis): readonly string[] {
  const texts = hops.flatMap(({ stage, verdict, what, objects, cause, fix }) => [
    stage,
    what,
    ...objects.flatMap(({ kind, name }) => [kind, name]),
    ...(verdict === 'reaches' ? [] : [cause?.message, fix]),
  ])
  return [...texts, ...notes].map(String).filter((text) => /^$|^\s|\s$| {2}|\b(?:undefined|NaN)\b/.test(text))
}
