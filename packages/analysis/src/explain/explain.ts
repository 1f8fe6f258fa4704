// One connection from a client to a URL or port, across DNS, Service rules, policies and routes.

import { type KubeObject, printRef } from '@kubewire/kube-model'
import { diagnosisOf, followQuestion, withUnread } from '../engine/diagnosis.ts'
import { type Diagnosis, either, type Hop } from '../engine/hop.ts'
import { type Question, readTarget } from '../engine/read-question.ts'
import { type ExplainOptions, type Scene, sceneOf } from '../engine/scene.ts'
import { ArgumentError } from '../errors.ts'
import { directoriesWith, environmentOf, nameOfObject, repeatedNames } from '../input/environments.ts'
import type { Input } from '../input/input.ts'
import { type Source, toInput } from '../input/to-input.ts'
import { assumptionsOf } from './assumptions.ts'
import { lintNotes } from './lint-notes.ts'
import { withTriedFixes } from './try-fixes.ts'

/**
 * Says whether a client reaches a URL or port, and if not, which object to fix. It follows the search list and DNS,
 * kube-proxy's rules, NetworkPolicy, Ingresses and routes of any class, and the backend's Pods. Nothing is sent.
 *
 * @throws ArgumentError when the question is malformed, or its client is not in the input
 * @example
 * const { verdict, cause, fix } = await explain(manifests, { from: 'deploy/shop/web', to: 'http://api/cups' })
 */
export async function explain(source: Source, question: Question, options: ExplainOptions = {}): Promise<Diagnosis> {
  const { scene, deciding, hops } = await followEverywhere(source, question, options)
  const tried = await withTriedFixes(deciding, question, hops)
  for (const note of lintNotes(deciding, hops)) scene.notes.add(note)
  const diagnosis = conclude(scene, question, tried)
  if (diagnosis.verdict !== 'reaches') return diagnosis
  return { ...diagnosis, assumptions: assumptionsOf(deciding, question, diagnosis) }
}

/** What `explain` concludes, without the advice that takes most of its time: tried fixes and the notes of lint. */
export async function explainVerdict(
  source: Source,
  question: Question,
  options: ExplainOptions = {},
): Promise<Diagnosis> {
  const { scene, hops } = await followEverywhere(source, question, options)
  return conclude(scene, question, hops)
}

function conclude(scene: Scene, { from, to }: Question, hops: readonly Hop[]): Diagnosis {
  return diagnosisOf(scene, `${from || 'a client outside'} → ${to}`, withUnread(scene.input, hops))
}

/** The hops in each environment that defines them. `deciding` is the scene whose hops these are. */
async function followEverywhere(
  source: Source,
  question: Question,
  options: ExplainOptions,
): Promise<{ readonly scene: Scene; readonly deciding: Scene; readonly hops: readonly Hop[] }> {
  const { host, hostHeader } = readTarget(question)
  const scene = sceneOf(toInput(source), options, question)
  const first = await followQuestion(scene, question)
  const followed: { readonly scene: Scene; readonly hops: readonly Hop[] }[] = []
  for (const input of environmentsOf(scene, first, hostHeader ?? host)) {
    const own = { ...sceneOf(input, options, question), notes: scene.notes, unobserved: scene.unobserved }
    try {
      followed.push({ scene: own, hops: await followQuestion(own, question) })
    } catch (error) {
      // An environment may lack the client.
      if (!(error instanceof ArgumentError)) throw error
    }
  }
  if (followed.length > 1)
    scene.notes.add(`${followed.length} directories define these objects; each was followed on its own`)
  if (followed.length === 0) followed.push({ scene, hops: first })
  const hops = either(
    followed.map((one) => one.hops),
    'the directories that define these objects differ',
    'name one of them with -f or -k',
  )
  // Where the environments differ, the hops are those of none, and have no fix to try.
  const deciding = followed.find((one) => one.hops === hops)?.scene ?? scene
  return { scene: { ...scene, arrivals: followed.flatMap((one) => one.scene.arrivals) }, deciding, hops }
}

const mostEnvironments = 20

/** If several directories define an object of the path or of the host: the input with only one of them, for each. */
function environmentsOf({ input, notes }: Scene, hops: readonly Hop[], host: string): readonly Input[] {
  const repeated = repeatedNames(input)
  if (repeated.size === 0) return []
  const namesHost = (object: KubeObject): boolean =>
    /^Ingress$|Route$/.test(object.kind ?? '') && JSON.stringify(object).includes(`"${host}"`)
  const names = [
    ...hops.flatMap(({ objects }) => objects.map(printRef)),
    ...input.objects.filter(namesHost).map(nameOfObject),
  ]
  const involved = new Set(names.filter((name) => repeated.has(name)))
  if (involved.size === 0) return []
  notes.add(`defined more than once: ${[...involved].join(', ')}; within one directory, the last definition is used`)
  const rivals = directoriesWith(input, involved)
  if (rivals.length < 2) return []
  const distinct = [...new Map(rivals.map((one) => [one.cluster ?? one.directory, one])).values()]
  // A host belongs to the environments that name it.
  const serving = rivals.filter(({ objects }) => objects.some(namesHost))
  const chosen = (serving.length > 0 ? serving : distinct).slice(0, mostEnvironments)
  notes.add(`their directories: ${chosen.map(({ directory }) => directory).join(', ')}`)
  // What only the other directories define is still needed, as when an Ingress has a directory of its own.
  const conflicting = (one: Input): readonly Input[] =>
    directoriesWith(input, new Set(one.objects.map(nameOfObject).filter((name) => involved.has(name))))
  return chosen.map((one) => environmentOf(input, one, conflicting(one)))
}
