// Takes the same server block of CoreDNS and of coredns-ts through a schedule, and compares what they do.
//
// Both choose upstreams at random, so a phase has a set of outcomes. Each round of queries samples that set. The first
// round lets the programs find the faults. Later ones count while health stays the same, until the two sets are equal.

import { setTimeout as sleep } from 'node:timers/promises'
import type { Behaviour } from './behaviours.ts'
import type { Observer } from './observer.ts'
import type { Schedule } from './schedule.ts'

/** One value for each program. */
export type Both<T> = readonly [coredns: T, corednsTs: T]

const queriesPerRound = 12
/** An outcome of one query in nine is then missed once in 100,000 phases. */
const maxRounds = 9
/** An outcome of a single round is no difference: a pause of the machine can cause any timeout once. */
const minRounds = 2

/** Returns the first phase with differences, and those differences. */
export async function compareSchedule(schedule: Schedule, observers: Both<Observer>): Promise<string[]> {
  const names = await prepareNames(schedule, observers)
  for (const behaviours of schedule.phases) {
    const found = await comparePhase(behaviours, observers, names)
    // Later phases would start from different states.
    if (found.length > 0) return [`with upstreams that are ${behaviours.join(', ')}:`, ...found]
  }
  return []
}

/** Gives each round names that were never queried, and names that have been in the cache since the start. */
type NextNames = () => readonly string[]

async function prepareNames({ cache, phases }: Schedule, observers: Both<Observer>): Promise<NextNames> {
  const numbered = (kind: string, from: number, length: number): string[] =>
    Array.from({ length }, (_, at) => `${kind}.n${from + at}.example.`)
  const cached = cache === undefined ? [] : numbered('cached', 0, phases.length * maxRounds * queriesPerRound)
  const startMs = performance.now()
  await Promise.all(observers.map((observer) => observer.fillCache(cached)))
  await sleep(cache?.fromMs ?? 0)
  let used = 0
  return () => {
    const from = used
    used += queriesPerRound
    const hasEntries = cache !== undefined && performance.now() - startMs < cache.untilMs
    return [...numbered('new', from, queriesPerRound), ...(hasEntries ? cached.slice(from, used) : [])]
  }
}

async function comparePhase(
  behaviours: readonly Behaviour[],
  observers: Both<Observer>,
  nextNames: NextNames,
): Promise<string[]> {
  await Promise.all(observers.map((observer) => observer.behave(behaviours).then(() => observer.settle())))
  const [theirs, ours]: Both<Rounds> = [[], []]
  for (let round = 0; round < maxRounds; round++) {
    const names = nextNames()
    await Promise.all([observeRound(observers[0], names, theirs), observeRound(observers[1], names, ours)])
    if (round === 0) theirs.length = ours.length = 0
    const isEqual = onlyIn(theirs, ours, 1).length === 0 && onlyIn(ours, theirs, 1).length === 0
    if (isEqual && theirs.length > 0) return []
  }
  if (theirs.length < minRounds || ours.length < minRounds)
    return ['  health keeps changing, or handshakes keep failing']
  return [
    ...onlyIn(theirs, ours, minRounds).map((outcome) => `  only CoreDNS:    ${outcome}`),
    ...onlyIn(ours, theirs, minRounds).map((outcome) => `  only coredns-ts: ${outcome}`),
  ]
}

/** The outcomes of each round since health last changed. */
type Rounds = ReadonlySet<string>[]

async function observeRound(observer: Observer, names: readonly string[], rounds: Rounds): Promise<void> {
  const before = observer.unhealthy.join()
  const outcomes = await observer.observe(names)
  if (observer.unhealthy.join() !== before) rounds.length = 0
  else if (!observer.hasAbandonedHandshake) rounds.push(outcomes)
}

/** Returns the outcomes that one program had in at least `count` rounds, and the other never. */
function onlyIn(rounds: Rounds, others: Rounds, count: number): string[] {
  const outcomes = [...new Set(rounds.flatMap((round) => [...round]))]
  const countIn = (some: Rounds, outcome: string): number => some.filter((round) => round.has(outcome)).length
  return outcomes.filter((outcome) => countIn(rounds, outcome) >= count && countIn(others, outcome) === 0)
}
