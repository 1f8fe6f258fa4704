// The results of earlier releases that were wrong. A result that was right never belongs here: restore it instead.

import type { Fields } from '../releases/fields.ts'
import type { Subject } from '../releases/observation.ts'
import * as triggers from '../releases/triggers.ts'

/** A kind of difference that `pnpm test:releases` accepts. */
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

const beforePremises = ['8241bca03', '3e80ae2dc']

export const correctedKinds: readonly CorrectedKind[] = [
  {
    name: 'internal load balancer',
    wrongIn: beforePremises,
    withoutTrigger: triggers.withoutScopeSettings,
    directions: [
      { subjects: ['loadCluster'], asked: 'toReach http', wrong: ['fails'], right: ['passes', 'throws'] },
      { subjects: ['loadCluster'], asked: 'toReach http', wrong: ['passes', 'throws'], right: ['fails'] },
      { subjects: ['loadCluster'], asked: 'toIsolate', wrong: ['passes'], right: ['fails', 'throws'] },
      { subjects: ['loadCluster'], asked: 'toIsolate', wrong: ['fails', 'throws'], right: ['passes'] },
    ],
    reason: "Only the keys and values in a provider's documentation make a load balancer private, not similar ones.",
  },
  {
    name: 'private load balancer',
    wrongIn: [...beforePremises, '212b6b785'],
    withoutTrigger: triggers.withoutUnknowns,
    directions: [
      { subjects: ['loadCluster'], asked: 'toReach', wrong: ['fails'], right: ['passes', 'throws'] },
      { subjects: ['loadCluster'], asked: 'toIsolate', wrong: ['passes'], right: ['throws'] },
      { subjects: ['loadCluster'], asked: 'toIsolate', wrong: ['fails'], right: ['passes', 'throws'] },
    ],
    reason: 'An unknown annotation, object or setting may open a way, and only the Nodes show who reaches a node port.',
  },
  {
    name: 'replicas',
    wrongIn: [...beforePremises, '212b6b785'],
    withoutTrigger: triggers.withoutZeroReplicas,
    directions: [
      { subjects: ['loadCluster'], asked: 'toReach', wrong: ['fails'], right: ['passes', 'throws'] },
      { subjects: ['loadCluster'], asked: 'toServe', wrong: ['fails'], right: ['passes'] },
      { subjects: ['loadCluster'], asked: 'toIsolate', wrong: ['throws'], right: ['fails'] },
      { subjects: ['loadCluster'], asked: 'toDeliver', wrong: ['throws'], right: ['fails'] },
      { subjects: ['generateNginx', 'loadCluster'], asked: 'GET', wrong: ['503'], right: ['served'] },
      { subjects: ['generateRules'], asked: '', wrong: ['reject'], right: ['delivered'] },
      { subjects: ['snapshots'], asked: 'rules()', wrong: ['text'], right: ['text'] },
      { subjects: ['diff'], asked: '', wrong: ['exit 0'], right: ['exit 1'] },
    ],
    reason: "An autoscaler may start a workload that has no replicas, and a Rollout's workloadRef runs its Pods.",
  },
  {
    name: 'namespace',
    wrongIn: [...beforePremises, '212b6b785'],
    withoutTrigger: triggers.withoutMissingNamespace,
    directions: [
      { subjects: ['loadCluster'], asked: 'toReach', wrong: ['fails'], right: ['throws'] },
      { subjects: ['loadCluster'], asked: 'toIsolate', wrong: ['passes'], right: ['throws'] },
    ],
    reason: 'With --namespace, a rule finds a Service that has no namespace of its own.',
  },
  {
    name: 'variable',
    wrongIn: beforePremises,
    withoutTrigger: triggers.withoutPlaceholders,
    directions: [
      { subjects: ['loadCluster'], asked: 'toReach', wrong: ['fails'], right: ['throws'] },
      { subjects: ['loadCluster'], asked: 'toIsolate', wrong: ['passes'], right: ['throws'] },
    ],
    reason: 'A placeholder is substituted before the object is applied, so its text denies no client.',
  },
  {
    name: 'label that another product may select by',
    wrongIn: beforePremises,
    withoutTrigger: triggers.withoutServiceLabels,
    directions: [{ subjects: ['diff'], asked: 'a Service gets other labels', wrong: ['exit 0'], right: ['exit 1'] }],
    reason: 'Address pools, meshes and service registries select Services by their labels.',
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
