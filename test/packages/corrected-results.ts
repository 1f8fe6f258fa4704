// The results of earlier releases that were wrong. A result that was right never belongs here: restore it instead.

import type { Fields } from '../releases/fields.ts'
import type { Subject } from '../releases/observation.ts'
import * as triggers from '../releases/triggers.ts'

/** A kind of difference that `pnpm against` accepts. */
export interface CorrectedKind {
  /** CHANGELOG.md or docs/upgrading.md must have these words, unless the kind is open. */
  readonly name: string
  /** The releases with the wrong result. With `today` among them, the kind is open. */
  readonly wrongIn: readonly string[]
  /** An object without what triggers the difference. On such objects, both versions must agree. */
  readonly withoutTrigger: (object: Fields, all: readonly Fields[]) => Fields | undefined
  readonly directions: readonly Direction[]
  /** Why the result was wrong, by an outside referee where there is one. */
  readonly reason: string
}

interface Direction {
  readonly subjects: readonly Subject[]
  /** The start of what was asked, such as `call`, `GET` or `toReach`. */
  readonly asked: string
  readonly wrong: readonly string[]
  readonly right: readonly string[]
}

export const correctedKinds: readonly CorrectedKind[] = [
  {
    name: 'load balancers',
    wrongIn: ['3905d44f'],
    withoutTrigger: triggers.withoutFurtherLoadBalancers,
    directions: [
      { subjects: ['loadCluster'], asked: 'toReach http', wrong: ['fails', 'throws'], right: ['passes', 'throws'] },
      { subjects: ['loadCluster'], asked: 'toIsolate', wrong: ['passes', 'throws'], right: ['fails', 'throws'] },
    ],
    reason: 'Each load balancer of a controller leads to its Pods, but only the first was followed.',
  },
  {
    name: 'a `Local` policy',
    wrongIn: ['3905d44f'],
    withoutTrigger: triggers.withoutDaemonSetConstraints,
    directions: [
      { subjects: ['loadCluster'], asked: 'toReach', wrong: ['throws', 'passes'], right: ['passes', 'throws'] },
      { subjects: ['loadCluster'], asked: 'toDeliver', wrong: ['throws'], right: ['passes', 'fails'] },
      { subjects: ['loadCluster'], asked: 'toDeliver', wrong: ['passes', 'fails'], right: ['throws'] },
    ],
    reason:
      'A DaemonSet has a Pod on each node that satisfies its node selector and required affinity, and on no other.',
  },
  {
    name: 'a TargetGroupBinding or an ALB action',
    wrongIn: ['3905d44f'],
    withoutTrigger: triggers.withoutAwsRoutes,
    directions: [{ subjects: ['loadCluster'], asked: 'toIsolate', wrong: ['passes'], right: ['throws'] }],
    reason: "The AWS Load Balancer Controller registers the Service's Pods with a load balancer.",
  },
]

/**
 * An expectation in a file of some releases that was wrong, or that quotes a message, whose wording is not promised.
 * releases.kernel.ts replaces the text `was` with `now` before it runs the file.
 */
export interface CorrectedResult {
  readonly releases: readonly string[]
  readonly file: string
  readonly was: string
  readonly now: string
  readonly reason: string
}

export const correctedResults: readonly CorrectedResult[] = []
