// Finds the listed kind of each difference. A kind explains only what goes away when its trigger is taken out of the
// input, so a known difference cannot hide a new one in the same cluster.

import { isDeepStrictEqual } from 'node:util'
import type { CorrectedKind } from '../packages/corrected-results.ts'
import { type Difference, printDifference } from './differences.ts'
import { type Document, documentOf } from './documents.ts'
import type { Subject } from './observation.ts'

/** A kind that only one of two versions gets wrong. It is open if that is the newer one. */
export interface ActiveKind extends CorrectedKind {
  readonly isOpen: boolean
}

export interface Attributed {
  readonly difference: Difference
  /** Absent for an unlisted difference. */
  readonly kind: ActiveKind | undefined
  /** The objects that show it. */
  readonly documents: readonly Document[]
}

export function activeKinds(kinds: readonly CorrectedKind[], older: string, newer: string): readonly ActiveKind[] {
  return kinds
    .filter(({ wrongIn }) => wrongIn.includes(older) !== wrongIn.includes(newer))
    .map((kind) => ({ ...kind, isOpen: kind.wrongIn.includes(newer) }))
}

export async function attribute(
  documents: readonly Document[],
  kinds: readonly ActiveKind[],
  compare: (documents: readonly Document[], subjects?: ReadonlySet<Subject>) => Promise<readonly Difference[]>,
): Promise<readonly Attributed[]> {
  const differences = await compare(documents)
  const subjects = new Set(differences.map(({ subject }) => subject))
  const present = kindsIn(documents, kinds).filter((kind) => differences.some((one) => allows(kind, one)))
  if (present.length === 0) return attributeByDirection(differences, [], documents)

  const found = new Map<string, Attributed>()
  const add = (some: readonly Attributed[]): void => {
    for (const one of some)
      if (!found.has(printDifference(one.difference))) found.set(printDifference(one.difference), one)
  }
  // First without any trigger, then with each alone. What is left needs several of them together.
  for (const kept of [[], ...present.map((kind) => [kind])]) {
    const removed = present.filter((kind) => !kept.includes(kind))
    if (removed.length === 0) continue
    const reduced = removed.reduce(withoutTrigger, documents)
    const concerned = [...subjects].filter((subject) =>
      kept.every(({ directions }) => directions.some((one) => one.subjects.includes(subject))),
    )
    // One trigger may have hidden another, whose kind is then still to be tried.
    const left = kinds.filter((kind) => !removed.includes(kind))
    add(await attribute(reduced, left, (some, asked = new Set(concerned)) => compare(some, asked)))
  }
  add(attributeByDirection(differences, present, documents))
  return [...found.values()]
}

/** The kinds whose trigger is in the documents. */
export function kindsIn(documents: readonly Document[], kinds: readonly ActiveKind[]): readonly ActiveKind[] {
  return kinds.filter((kind) => !isDeepStrictEqual(withoutTrigger(documents, kind), documents))
}

export function attributeByDirection(
  differences: readonly Difference[],
  kinds: readonly ActiveKind[],
  documents: readonly Document[],
): readonly Attributed[] {
  return differences.map((difference) => ({
    difference,
    documents,
    kind: kinds.find((kind) => allows(kind, difference)),
  }))
}

function allows({ directions, isOpen }: ActiveKind, { subject, asked, was, now }: Difference): boolean {
  const [wrong, right] = isOpen ? [now, was] : [was, now]
  return directions.some(
    (one) =>
      one.subjects.includes(subject) &&
      asked.startsWith(one.asked) &&
      one.wrong.includes(wrong.outcome) &&
      one.right.includes(right.outcome),
  )
}

function withoutTrigger(documents: readonly Document[], { withoutTrigger: edit }: CorrectedKind): readonly Document[] {
  const objects = documents.map(({ object }) => object)
  return documents.flatMap((document) => {
    const edited = edit(document.object, objects)
    if (edited === undefined) return []
    return isDeepStrictEqual(edited, document.object) ? document : documentOf(edited)
  })
}
