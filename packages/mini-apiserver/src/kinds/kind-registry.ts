// The registry in which handlers look up the served kinds: the built-in ones, and those that CRDs add at run time.

import type { ApiKind } from './define-kind.ts'

/** Looks up the served kinds. */
export interface KindRegistry {
  /** Returns the built-in kinds in the order given to `createKindRegistry`, and then the custom ones. */
  all(): readonly ApiKind[]
  /** Finds the kind for a request path. */
  findByResource(group: string, version: string, plural: string): ApiKind | undefined
  /** Finds the kind for an object's `apiVersion` and `kind`. */
  findByKind(apiVersion: string, kind: string): ApiKind | undefined
  hasGroup(group: string): boolean
  /** Replaces the kinds that the named CRD defines. An empty list removes them. */
  setCustomKinds(crdName: string, kinds: readonly ApiKind[]): void
  /** Increases with each `setCustomKinds` call, so that a cache derived from the kinds can detect changes. */
  readonly revision: number
}

export function createKindRegistry(builtIn: readonly ApiKind[]): KindRegistry {
  const custom = new Map<string, readonly ApiKind[]>()
  let allKinds: readonly ApiKind[] = builtIn
  let byPath = new Map<string, ApiKind>()
  let byKind = new Map<string, ApiKind>()
  let revision = 0
  const rebuildIndexes = () => {
    allKinds = [...builtIn, ...[...custom.values()].flat()]
    byPath = new Map(allKinds.map((kind) => [`${kind.group}/${kind.version}/${kind.plural}`, kind]))
    byKind = new Map(allKinds.map((kind) => [`${apiVersionOf(kind)}/${kind.kind}`, kind]))
    revision++
  }
  rebuildIndexes()
  return {
    all: () => allKinds,
    findByResource: (group, version, plural) => byPath.get(`${group}/${version}/${plural}`),
    findByKind: (apiVersion, kind) => byKind.get(`${apiVersion}/${kind}`),
    hasGroup: (group) => allKinds.some((kind) => kind.group === group),
    setCustomKinds: (crdName, kinds) => {
      if (kinds.length === 0) custom.delete(crdName)
      else custom.set(crdName, kinds)
      rebuildIndexes()
    },
    get revision() {
      return revision
    },
  }
}

/** Returns a kind's `apiVersion`, such as `v1` or `networking.k8s.io/v1`. */
export function apiVersionOf({ group, version }: Pick<ApiKind, 'group' | 'version'>): string {
  return group === '' ? version : `${group}/${version}`
}
