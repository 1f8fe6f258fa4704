// The inventory of a snapshot: every annotation and key of ingress-nginx in use, and what it does unasked.

import {
  type ClusterSnapshot,
  compareText,
  type Problem,
  printRef,
  refOf,
  sortedEntries,
  sortedObjects,
} from '@kubewire/kube-model'
import {
  annotations,
  families,
  type Model,
  predictSnippetFaults,
  renderRouted,
  settings,
  type Translation,
} from '@kubewire/nginx-gen'
import {
  claimantsOf,
  decideOwnership,
  differenceOfRules,
  gatewayEquivalentOf,
  recordedOwners,
} from '@kubewire/nginx-gen/internal'
import { annotationPath, annotationPrefix } from '../lint/ingress-annotations.ts'
import type { AuditEntry, HereStatus } from './audit-entry.ts'
import { hiddenBehaviours } from './behaviours.ts'

/** Everything in use, by kind, name and object. `configMap` is `NAMESPACE/NAME` of the settings, if there are any. */
export function buildAudit(
  snapshot: ClusterSnapshot,
  translation: Translation,
  configMap: string | undefined,
): readonly AuditEntry[] {
  const { value: model } = translation
  const problems = [...translation.problems, ...predictSnippetFaults(snapshot, translation)]
  // Of several problems of one field, an error decides what happens.
  const errorsLast = [...problems, ...problems.filter(({ severity }) => severity === 'error')]
  const problemAt = new Map(errorsLast.map((problem) => [`${printRef(problem.object)} ${problem.path}`, problem]))
  const served = translation.accepted.flatMap(({ name, namespace }) => snapshot.ingresses.get(name, namespace) ?? [])
  const entries = [
    ...annotationEntries(snapshot, problemAt),
    ...settingEntries(snapshot, problemAt, configMap),
    ...serverBlockEntries(model),
    ...ownershipEntries(snapshot, model),
    ...problems
      .filter(({ code }) => code === 'NGX_INGRESS_REFUSED')
      .map(
        ({ object, path, message, fallback }): AuditEntry => ({
          kind: 'behaviour',
          name: 'invalid-field',
          object,
          here: 'refused',
          detail: `${path}: ${message}; ${fallback}`,
          elsewhere: '',
        }),
      ),
    ...hiddenBehaviours.flatMap(({ name, summary, elsewhere, find }): AuditEntry[] => {
      const unique = new Map(find(model, served).map((object) => [printRef(object), object]))
      return [...unique.values()].map((object) => ({
        kind: 'behaviour',
        name,
        object,
        here: 'supported',
        detail: summary,
        elsewhere,
      }))
    }),
  ]
  return entries.sort(
    (a, b) =>
      compareText(a.kind, b.kind) || compareText(a.name, b.name) || compareText(printRef(a.object), printRef(b.object)),
  )
}

/** The claims that `--host-ownership` rejects, or would reject. */
function ownershipEntries(snapshot: ClusterSnapshot, { options }: Model): AuditEntry[] {
  const claimants = claimantsOf(snapshot, options)
  const { rejected } = decideOwnership(claimants, recordedOwners(snapshot, options))
  const verb = options.hostOwnership ? 'rejects' : 'would reject'
  // A host and its certificate are two claims to one name.
  const byName = (object: string) => new Map(rejected.get(object)?.map(({ name, message }) => [name, message]))
  return claimants.flatMap(({ ref: object }) =>
    [...byName(printRef(object))].map(
      ([name, message]): AuditEntry => ({
        kind: 'behaviour',
        name: 'host-ownership',
        object,
        value: name,
        here: options.hostOwnership ? 'refused' : 'supported',
        detail: `--host-ownership ${verb} this claim: ${message}`,
        elsewhere: '',
      }),
    ),
  )
}

/** Hosts outside the route table, with the reason. */
function serverBlockEntries(model: Model): AuditEntry[] {
  return renderRouted(model).hosts.flatMap((plan, at) => {
    if (plan.kind === 'routed') return []
    const objects = new Set(model.servers[at]?.locations.flatMap(({ route }) => route.ingress ?? []))
    const detail = `the host gets a server block, so changing its paths reloads nginx: ${plan.reason}`
    return [...objects].map(
      (object): AuditEntry => ({
        kind: 'behaviour',
        name: 'server-block',
        object,
        value: plan.host,
        here: 'supported',
        detail,
        elsewhere: '',
      }),
    )
  })
}

// Annotations of modules that this nginx does not have; they act only by their problem.
const unavailable = new Set<unknown>(families.find(({ name }) => name === 'unavailable')?.annotations)

type Problems = ReadonlyMap<string, Problem>

function annotationEntries(snapshot: ClusterSnapshot, problemAt: Problems): AuditEntry[] {
  return sortedObjects(snapshot.ingresses).flatMap((ingress) => {
    const object = refOf(ingress, 'Ingress')
    return sortedEntries(ingress.metadata?.annotations)
      .filter(([key]) => key.startsWith(annotationPrefix))
      .map(([key, value]): AuditEntry => {
        const name = key.slice(annotationPrefix.length)
        const definition = annotations.find(({ names }) => names.includes(name))
        const problem = problemAt.get(`${printRef(object)} ${annotationPath(name)}`)
        const isMissing = problem !== undefined && unavailable.has(definition)
        const found = problem === undefined ? undefined : isMissing ? 'unavailable' : statusOf(problem)
        const here = found ?? (definition === undefined ? 'unknown' : undefined)
        const change = definition?.difference ?? differenceOfValue(name, value)
        return {
          kind: 'annotation',
          name,
          object,
          value,
          here: here ?? (change === undefined ? 'supported' : 'changed'),
          ...(definition === undefined ? {} : { risk: definition.risk }),
          detail:
            problem === undefined
              ? (change ?? definition?.summary ?? 'unknown name, ignored')
              : `${problem.message}; ${problem.fallback}`,
          elsewhere: gatewayEquivalentOf(name),
        }
      })
  })
}

function settingEntries(snapshot: ClusterSnapshot, problemAt: Problems, configMap: string | undefined): AuditEntry[] {
  const [namespace = '', name = ''] = (configMap ?? '').split('/')
  const object = { kind: 'ConfigMap', namespace, name }
  return sortedEntries(snapshot.configMaps.get(name, namespace)?.data).map(([key, value]): AuditEntry => {
    const setting = Object.entries(settings).find(([known]) => known === key)?.[1] as
      | { readonly summary: string; readonly module?: string; readonly difference?: string }
      | undefined
    const problem = problemAt.get(`${printRef(object)} data["${key}"]`)
    const change = setting?.difference ?? differenceOfValue(key, value)
    // No nginx of ours has this module, whatever the value.
    const status = setting?.module === 'opentelemetry' ? 'unavailable' : change ? 'changed' : 'supported'
    return {
      kind: 'setting',
      name: key,
      object,
      value,
      here: setting === undefined ? 'unknown' : problem === undefined ? status : statusOf(problem),
      detail:
        problem === undefined
          ? (change ?? setting?.summary ?? 'unknown name, ignored')
          : `${problem.message}; ${problem.fallback}`,
      elsewhere: '',
    }
  })
}

function differenceOfValue(name: string, value: string): string | undefined {
  return name === 'modsecurity-snippet' ? differenceOfRules(String(value)) : undefined
}

function statusOf({ code, severity, path }: Problem): HereStatus {
  // The value is applied; the warning is about what ingress-nginx does with it.
  if (severity === 'warning' && path === annotationPath('auth-request-redirect')) return 'changed'
  return code.endsWith('_UNAVAILABLE') ? 'unavailable' : 'refused'
}
