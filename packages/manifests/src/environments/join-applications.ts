// Decides which applications `kubewire init` proposes as one environment, because a policy of one may admit the Pods
// of another: the overlays of one stage, and the directories of one ApplicationSet.

import { isCanary, printObjectRef, valuesAt } from '@kubewire/analysis/internal'
import { deepEqual, type KubeObject } from '@kubewire/kube-model'
import type { GeneratedDirectory } from '../gitops/application-sets.ts'
import type { EnvironmentSource } from './config-schema.ts'
import { collectionName, findStage, isClusterName } from './directory-names.ts'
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
  const groupOf = new Map(applications.map((one) => [one, [one]]))
  for (const siblings of [...findOverlaysOfStages(applications), ...findDirectoriesOfSets(applications)]) {
    const joined = [...new Set(siblings.map((one) => groupOf.get(one) ?? []))].flat()
    for (const one of joined) groupOf.set(one, joined)
  }
  return [...new Set(groupOf.values())].flatMap(splitAtConflicts).filter(({ length }) => length > 1)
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
function areCopies(siblings: readonly { readonly application: Application }[]): boolean {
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

/** Separates the applications that define an object differently. Each gets the rest, if one refers to the other. */
function splitAtConflicts(group: readonly Application[]): readonly (readonly Application[])[] {
  const objectsOf = ({ objects }: Application): readonly KubeObject[] =>
    objects.filter(({ kind }) => kind !== 'Namespace')
  const definitions = group.flatMap((application) => objectsOf(application).map((object) => ({ application, object })))
  const conflicting = new Set(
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
  const parts = [group.filter((one) => !conflicting.has(one)), ...[...conflicting].map((one) => [one])]
  const units = parts.flatMap((members) =>
    members[0] === undefined ? [] : { source: members[0].source, objects: members.flatMap(objectsOf), members },
  )
  return joinSiblings(units).map((joined) => joined.flatMap(({ members }) => members))
}
