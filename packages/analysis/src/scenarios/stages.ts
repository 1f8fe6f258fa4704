// What all kinds of scenario share. A stage is the start of a scenario or one of its steps. Each stage has a simulated
// cluster, whose doubts apply to that stage's assertions.

import { type KubeObject, type ObjectRef, printRef } from '@kubewire/kube-model'
import type { ProbeResult } from '@kubewire/kube-model/cases'
import { type Doubt, whyUndecided } from '../cluster/doubt.ts'
import { printObjectRef } from '../input/environments.ts'
import type { Input } from '../input/input.ts'
import { toInput } from '../input/to-input.ts'

interface ClusterChange {
  readonly apply?: readonly KubeObject[] | undefined
  readonly delete?: readonly ObjectRef[] | undefined
}

/** Returns the input after a change. It still records what was not read, and the problems of the other objects. */
export function changedInput(input: Input, { apply = [], delete: deleted = [] }: ClusterChange): Input {
  if (apply.length + deleted.length === 0) return input
  const removed = new Set([...apply.map(printObjectRef), ...deleted.map(printRef)])
  const { objects, snapshot } = toInput([...input.objects.filter((one) => !removed.has(printObjectRef(one))), ...apply])
  // The inputs of single directories would lack the change.
  const { directories: _, ...whole } = input
  return {
    ...whole,
    objects,
    snapshot,
    problems: input.problems.filter(({ object }) => !removed.has(printRef(object))),
    positionOf: (ref, path) => (removed.has(ref) ? undefined : input.positionOf?.(ref, path)),
  }
}

interface Stage<T> {
  /** Starts the paths of the stage's assertions: empty, or such as `steps[0].`. */
  readonly prefix: string
  readonly keys: T
  readonly input: Input
}

export function stagesOf<T extends ClusterChange>(
  input: Input,
  start: NoInfer<T>,
  steps: readonly T[] = [],
): readonly Stage<T>[] {
  let current = input
  return [start, ...steps].map((keys, index) => {
    current = changedInput(current, keys)
    return { prefix: index === 0 ? '' : `steps[${index - 1}].`, keys, input: current }
  })
}

/** A scenario that has the objects and settings of its cluster, ready for a library's runner. */
export interface ResolvedScenario<T> {
  readonly scenario: T
  /** By the path of an assertion, such as `steps[0].flows[1]`. */
  readonly doubts?: ReadonlyMap<string, readonly Doubt[]>
}

/** Returns the path of an assertion in its file, such as `steps[0].flows[1]`, or the whole name of another test. */
export function pathOf(probe: string): string {
  return /^\S*\[\d+\](?= )/.exec(probe)?.[0] ?? probe
}

export function applyDoubts(
  results: readonly ProbeResult[],
  { doubts }: ResolvedScenario<unknown>,
): readonly ProbeResult[] {
  return results.map((result) => applyDoubt(result, doubts?.get(pathOf(result.probe)) ?? []))
}

/** Skips an assertion that passed on a guess. One that failed still fails, so that `--allow-skips` cannot hide it. */
export function applyDoubt(result: ProbeResult, doubts: readonly Doubt[]): ProbeResult {
  const { probe, outcome, detail } = result
  const reason = whyUndecided(doubts, 'scenario', outcome === 'passed')
  if (reason === undefined || outcome === 'skipped') return result
  if (outcome === 'passed') return { probe, outcome: 'skipped', detail: `the answer is not known: ${reason}` }
  return { probe, outcome, detail: `${detail}\nexpected a certain answer, found unknown: ${reason}` }
}
