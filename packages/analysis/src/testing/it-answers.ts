// Tables of objects, a question and the answer of `explain`.
import { type KubeObject, type ObjectRef, printRef } from '@kubewire/kube-model'
import { expect, it } from 'vitest'
import { diagnosisOf, followQuestion, withUnread } from '../engine/diagnosis.ts'
import { type Diagnosis, decidingHop } from '../engine/hop.ts'
import { printDiagnosis } from '../engine/print-diagnosis.ts'
import type { Question } from '../engine/read-question.ts'
import { type ExplainOptions, sceneOf } from '../engine/scene.ts'
import { explain } from '../explain/explain.ts'
import type { Input } from '../input/input.ts'
import { clusterInput, toInput } from '../input/to-input.ts'
import { outcomeOf, runningCluster } from './outcome.ts'

/** A question, and how the objects were read. */
interface Setting extends Partial<Question>, ExplainOptions, Pick<Input, 'skipped'> {
  readonly isCluster?: boolean
  /** The objects are those of a cluster on which RBAC hides these kinds. */
  readonly hidden?: readonly string[]
}

/** What else a case asserts. */
interface Details {
  /** The line of the hop that decides, and then the message of its cause. */
  readonly says?: RegExp
  /** The fix that is offered, after it has been tried. */
  readonly fix?: RegExp
  /** The stage and objects of each hop, such as `dns Service web > egress`. */
  readonly path?: string
  /** The whole output of `explain -v`. */
  readonly shows?: RegExp
  readonly notes?: RegExp
  /** Such as `Deployment web:8080`. */
  readonly backends?: readonly string[]
}

/**
 * `asked` is the destination, or what differs from the table's setting. `outcome` is `reaches` with the backends'
 * Services, or such as `fails at dns: Service web spec.ports`. Of two objects with one name, the later one counts.
 */
type Case = readonly [
  title: string,
  objects: readonly KubeObject[],
  asked: string | Setting,
  outcome: string,
  details?: Details,
]

/** One test for each case. */
export function itAnswers(common: readonly KubeObject[], base: Setting, cases: readonly Case[]): void {
  for (const [title, objects, asked, outcome, { says, fix, shows, notes, ...exact } = {}] of cases)
    it(title, async () => {
      const setting = { to: '', ...base, ...(typeof asked === 'string' ? { to: asked } : asked) }
      const input = inputOf([...common, ...objects], setting)
      const diagnosis = await (fix ? explain : withoutTrying)(input, setting, setting)
      const text = printDiagnosis(diagnosis, { isVerbose: true })
      const patterns = Object.entries({ says, fix, shows, notes }).flatMap(([key, pattern]) =>
        pattern ? [[key, expect.stringMatching(pattern)]] : [],
      )
      expect({ ...answerOf(diagnosis), shows: text }, text).toMatchObject({
        outcome,
        flaws: [],
        ...exact,
        ...Object.fromEntries(patterns),
      })
    })
}

function inputOf(objects: readonly KubeObject[], { isCluster, hidden, skipped }: Setting): Input {
  if (hidden === undefined)
    return isCluster ? runningCluster(objects) : { ...toInput(objects), ...(skipped && { skipped }) }
  const visible = runningCluster(objects).objects.filter(({ kind = '' }) => !hidden.includes(kind))
  return { ...clusterInput(visible), partial: Object.fromEntries(hidden.map((kind) => [kind, []])) }
}

/** `explain` without trying fixes and without lint, which take most of its time. */
async function withoutTrying(input: Input, question: Question, options: ExplainOptions): Promise<Diagnosis> {
  const scene = sceneOf(input, options)
  return diagnosisOf(scene, question.to, withUnread(input, await followQuestion(scene, question)))
}

function answerOf(diagnosis: Diagnosis): object {
  const { verdict, hops, cause, fix, notes, backends = [] } = diagnosis
  const deciding = decidingHop(hops)
  const brief = (ref: ObjectRef): string => printRef(ref).replace('default/', '')
  const place = outcomeOf(diagnosis).slice(verdict.length)
  return {
    outcome: deciding ? `${verdict} at ${deciding.stage}${place && ':'}${place}` : outcomeOf(diagnosis),
    says: [(deciding ?? hops.at(-1))?.what, cause?.message].join('\n'),
    fix,
    path: hops.map(({ stage, objects }) => [stage, ...objects.map(brief)].join(' ')).join(' > '),
    notes: notes.join('\n'),
    backends: backends.map(({ workload, port }) => `${workload ? brief(workload) : ''}:${port}`).sort(),
    flaws: flawsOf(diagnosis),
  }
}

/** What every answer owes its reader: each hop says what happens, and one that does not pass has a cause and a fix. */
function flawsOf({ hops, notes }: Diagnosis): readonly string[] {
  const texts = hops.flatMap(({ stage, verdict, what, objects, cause, fix }) => [
    stage,
    what,
    ...objects.flatMap(({ kind, name }) => [kind, name]),
    ...(verdict === 'reaches' ? [] : [cause?.message, fix]),
  ])
  return [...texts, ...notes].map(String).filter((text) => /^$|^\s|\s$| {2}|\b(?:undefined|NaN)\b/.test(text))
}
