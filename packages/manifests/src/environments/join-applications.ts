// Decides which applications `kubewire init` proposes as one environment, because a policy of one may admit the Pods
// of another: the overlays of one stage and profile, the directories of one ApplicationSet, and a stage's policies.

import { isCanary, printObjectRef, valuesAt } from '@kubewire/analysis/internal'
import { deepEqual, type KubeObject } from '@kubewire/kube-model'
import { podTemplateOf } from '@kubewire/kube-model/infer'
import type { GeneratedDirectory } from '../gitops/application-sets.ts'
import type { EnvironmentSource } from './config-schema.ts'
import {
  areOfDifferentClusters,
  collectionName,
  findStage,
  fullStageName,
  isClusterName,
  isStageName,
} from './directory-names.ts'
import { joinSiblings } from './join-siblings.ts'

/** A source that renders. */
export interface Application {
  readonly source: EnvironmentSource
  /** The segments of its path from the repository root. */
  readonly segments: readonly string[]
  readonly objects: readonly KubeObject[]
  readonly generated: GeneratedDirectory | undefined
}

/** Returns the groups of two or more. An application is in several if two others define one object differently. */
export function joinApplications(applications: readonly Application[]): readonly (readonly Application[])[] {
  const siblings = [...findOverlaysOfStages(applications), ...findDirectoriesOfSets(applications)]
  const groups = mergeOverlapping([...applications.map((one) => [one]), ...siblings])
    .flatMap(splitByProfile)
    .flatMap(splitAtConflicts)
  return joinPolicies(groups).filter(({ length }) => length > 1)
}

type Group = readonly Application[]

/** Merges the groups that have a member in common. */
function mergeOverlapping<Member>(groups: readonly (readonly Member[])[]): readonly (readonly Member[])[] {
  const groupOf = new Map<Member, readonly Member[]>()
  for (const members of groups) {
    const joined = [...new Set(members.map((one) => groupOf.get(one) ?? [one]))].flat()
    for (const one of joined) groupOf.set(one, joined)
  }
  return [...new Set(groupOf.values())]
}

/**
 * Returns one group for each profile. Profiles are sibling directories that all conflict, such as `small` and `large`
 * in `apps/web/profiles/small/prod`. An application that lacks a profile takes part with those that it has.
 */
function splitByProfile(group: Group): readonly Group[] {
  // The last such directory is taken, since two applications may conflict too.
  for (let index = Math.max(...group.map(({ segments }) => segments.length)) - 1; index >= 0; index--) {
    const nameOf = ({ segments }: Application): string | undefined => segments[index]
    const places = [...Map.groupBy(group, ({ segments }) => JSON.stringify(segments.toSpliced(index, 1, ''))).values()]
    const alternatives = places.filter((siblings) => findConflicting(siblings).size === siblings.length)
    const profiles = new Set(alternatives.flat().map(nameOf))
    if (places.length < 2 || profiles.size < 2) continue
    return [...profiles].map((profile) =>
      places.flatMap((siblings) =>
        siblings.some((one) => nameOf(one) === profile)
          ? siblings.filter((one) => nameOf(one) === profile || !profiles.has(nameOf(one)))
          : siblings,
      ),
    )
  }
  return [group]
}

/** Adds the groups that have the policies of a namespace to those of the same stage that have its workloads. */
function joinPolicies(groups: readonly Group[]): readonly Group[] {
  const described = groups.map((group) => {
    const namespacesOf = (isWanted: (object: KubeObject) => unknown): ReadonlySet<string> =>
      new Set(
        group.flatMap(({ objects }) => objects.filter(isWanted).map((one) => one.metadata?.namespace || 'default')),
      )
    // The workloads may be in another repository.
    const isApplication = (one: KubeObject): unknown => one.kind === 'Service' || podTemplateOf(one)
    const applicationsIn = namespacesOf(isApplication)
    const stages = new Set(group.map(({ segments }) => fullStageName(findStage(segments) ?? '')))
    const policiesIn = new Set(namespacesOf(({ kind }) => kind === 'NetworkPolicy'))
    // An application without a namespace may be deployed to its own. Joined, its policies would hide edits of others.
    if (namespacesOf((one) => isApplication(one) && !one.metadata?.namespace).size > 0) policiesIn.delete('default')
    return { group, stage: stages.size === 1 ? [...stages][0] : '', applicationsIn, policiesIn }
  })
  const links = described.flatMap(({ group, stage, policiesIn }) => {
    const others = described.filter((other) => stage && other.stage === stage && other.group !== group)
    const ofStage = [group, ...others.map((other) => other.group)].flat()
    return others
      .filter((other) => !policiesIn.isDisjointFrom(other.applicationsIn))
      .map((other) => [other.group, group] as const)
      .filter(canJoin)
      .filter(([a, b]) => !namesSiblingOf(a, b, ofStage) && !namesSiblingOf(b, a, ofStage))
  })
  const joined = mergeOverlapping([...groups.map((one) => [one]), ...links]).flatMap((parts) => {
    if (canJoin(parts)) return [parts]
    // The workloads are alternatives, or their policies are.
    const own = links.filter(([workloads]) => parts.includes(workloads))
    return [...Map.groupBy(own, ([workloads]) => workloads).values()].flatMap(
      (pairs): readonly (readonly Group[])[] => {
        const all = [...new Set(pairs.flat())]
        return canJoin(all) ? [all] : pairs
      },
    )
  })
  // Two groups that each have policies and workloads are linked twice.
  const sets = joined.map((parts) => new Set(parts.flat()))
  return sets
    .filter((own, index) => !sets.some((other, at) => own.isSubsetOf(other) && (other.size > own.size || at < index)))
    .map((own) => [...own])
}

const areSiblings = ({ segments }: Application, other: Application): boolean =>
  segments.length === other.segments.length && segments.filter((name, at) => name !== other.segments[at]).length === 1

/** True for `apps/web/prod-acme` and `environments/prod-globex`, if `environments/prod-acme` is among `all`. */
function namesSiblingOf(group: Group, other: Group, all: readonly Application[]): boolean {
  const names = new Set(group.flatMap(({ segments }) => segments))
  const isNamedInstead = (sibling: Application, { segments }: Application): boolean =>
    sibling.segments.some((name, at) => names.has(name) && !names.has(segments[at] ?? ''))
  const outside = all.filter((one) => !group.includes(one) && !other.includes(one))
  return other.some((one) => outside.some((sibling) => areSiblings(sibling, one) && isNamedInstead(sibling, one)))
}

/** Returns `eu` for `apps/web/prod-eu`. */
function siteOf({ segments }: Application): string | undefined {
  const name = segments.findLast((one) => isStageName(one) && isClusterName(one, findStage(segments)))
  return name
    ?.split(/[-_.]/)
    .filter((word) => !isStageName(word))
    .join('-')
}

function canJoin(groups: readonly Group[]): boolean {
  const areApart = (a: Application, b: Application): boolean =>
    // Siblings that belong together are in one group already.
    areSiblings(a, b) ||
    areOfDifferentClusters(a.segments, b.segments) ||
    new Set([a, b].map(siteOf).filter(Boolean)).size > 1 ||
    (a.generated !== undefined &&
      b.generated !== undefined &&
      !deepEqual(a.generated.destination, b.generated.destination))
  return groups.every((group, index) =>
    groups
      .slice(index + 1)
      .every(
        (other) =>
          !group.some((a) => other.some((b) => areApart(a, b))) &&
          findConflicting([...group, ...other]).size === 0 &&
          !areCopies([group, other].map((members) => ({ application: { objects: members.flatMap(objectsOf) } }))),
      ),
  )
}

/** Returns the kustomizations whose paths differ only in the name of the application. */
function findOverlaysOfStages(applications: readonly Application[]): readonly (readonly Application[])[] {
  const variants = applications
    .filter(({ source }) => source.kustomization !== undefined)
    .flatMap((application) => {
      const { segments } = application
      const stage = findStage(segments)
      return segments.flatMap((name, index) => {
        const sharesLastSegment = index < segments.length - 1
        if ((stage === undefined && !sharesLastSegment) || collectionName.test(segments[index - 1] ?? '')) return []
        // `prod` beside `prod-dr` names a stage, not an application.
        if (name === stage) return []
        const place = JSON.stringify([segments.slice(0, index + 1), stage])
        return { application, name, stage, place, key: JSON.stringify([segments.with(index, ''), stage]) }
      })
    })
  const groups = [...Map.groupBy(variants, ({ key }) => key).values()]
  const alternatives = new Set(groups.filter(areCopies).flatMap((siblings) => siblings.map(({ place }) => place)))
  return groups.map((siblings) => {
    // A single name such as `aws` or `cluster` is that of an application.
    const clusters = siblings.filter(({ name, stage }) => isClusterName(name, stage))
    return siblings
      .filter((one) => !alternatives.has(one.place) && (clusters.length < 2 || !clusters.includes(one)))
      .map((one) => one.application)
  })
}

/** Reports whether each sibling has another's Ingress or route under a different name or namespace, as two sites do. */
function areCopies(siblings: readonly { readonly application: Pick<Application, 'objects'> }[]): boolean {
  const routes = siblings.flatMap((sibling) =>
    sibling.application.objects.filter(servesOwnHost).map((object) => ({ sibling, object })),
  )
  const copies = [...Map.groupBy(routes, ({ object }) => JSON.stringify(valuesAt(object, 'spec'))).values()].flatMap(
    (equal) =>
      equal.filter(({ sibling, object }) =>
        equal.some((other) => other.sibling !== sibling && printObjectRef(other.object) !== printObjectRef(object)),
      ),
  )
  return new Set(copies.map(({ sibling }) => sibling)).size === siblings.length
}

/** A canary, a redirect or a rule without a host may be equal in two applications of one cluster. */
function servesOwnHost(object: KubeObject): boolean {
  const has = (path: string): boolean => valuesAt(object, path).length > 0
  if (object.kind !== 'Ingress') return has('spec.hostnames') && has('spec.rules.backendRefs')
  return has('spec.rules.host') && !isCanary(object)
}

/** Returns the sources that one ApplicationSet deploys to one cluster, by stage. */
function findDirectoriesOfSets(applications: readonly Application[]): readonly (readonly Application[])[] {
  const keyOf = ({ source, segments, generated }: Application): string => {
    const alternatives = segments.filter((_, index) => collectionName.test(segments[index - 1] ?? ''))
    // Of a directory's overlays, the set deploys one.
    const overlay = source.kustomization === undefined ? [] : segments.slice(generated?.path.split('/').length)
    return JSON.stringify([generated?.destination, alternatives, overlay])
  }
  const stageOf = ({ segments }: Application): string | undefined => {
    const stage = findStage(segments)
    return stage && segments.includes(stage) ? stage : undefined
  }
  const generated = applications.filter((one) => one.generated !== undefined)
  return [...Map.groupBy(generated, keyOf).values()].flatMap((siblings) => {
    const byStage = Map.groupBy(siblings, stageOf)
    // A single name such as `demo` is that of an application.
    return [...byStage.keys()].filter(Boolean).length < 2 ? [siblings] : [...byStage.values()]
  })
}

const objectsOf = ({ objects }: Application): readonly KubeObject[] =>
  objects.filter(({ kind }) => kind !== 'Namespace')

/** Returns the applications that define an object differently from another. */
function findConflicting(group: Group): ReadonlySet<Application> {
  const definitions = group.flatMap((application) => objectsOf(application).map((object) => ({ application, object })))
  return new Set(
    [
      ...Map.groupBy(
        definitions,
        ({ object }) => `${object.apiVersion?.replace(/\/?[^/]*$/, '')} ${printObjectRef(object)}`,
      ).values(),
    ]
      .filter(([first, ...rest]) => rest.some(({ object }) => !deepEqual(object, first?.object)))
      .flatMap((copies) => (new Set(copies.map((copy) => copy.application)).size > 1 ? copies : []))
      .map(({ application }) => application),
  )
}

/** Separates the applications that define an object differently. Each gets the rest, if one refers to the other. */
function splitAtConflicts(group: Group): readonly Group[] {
  const conflicting = findConflicting(group)
  const parts = [group.filter((one) => !conflicting.has(one)), ...[...conflicting].map((one) => [one])]
  const units = parts.flatMap((members) =>
    members[0] === undefined ? [] : { source: members[0].source, objects: members.flatMap(objectsOf), members },
  )
  return joinSiblings(units).map((joined) => joined.flatMap(({ members }) => members))
}
