// Builds the entries of `audit`: every ingress-nginx annotation, ConfigMap key and implicit behaviour that a cluster's
// objects use. It shows what a migration to ingress-ts, Kubewire's replacement for ingress-nginx, would change.

import {
  type ClusterSnapshot,
  compareText,
  type Problem,
  printRef,
  refOf,
  sortedEntries,
  sortedObjects,
} from '@kubewire/kube-model'
import { annotations, predictSnippetFaults, type Translation } from '@kubewire/nginx-gen'
import { coreRulesDifferenceFor, gatewayEquivalentOf, settings } from '@kubewire/nginx-gen/internal'
import { annotationPath, annotationPrefix } from '../lint/ingress-annotations.ts'
import type { AuditEntry, SupportStatus } from './audit-entry.ts'
import { implicitEntries, invalidFieldEntry, ownershipEntries, serverBlockEntries } from './behaviour-entries.ts'

/**
 * Returns the features in use, sorted by kind, name and object. In each entry, `here` says how ingress-ts treats the
 * feature, and `elsewhere` is its Gateway API equivalent.
 *
 * @param translation - the controller's model of the Ingresses (`value`), and the problems that it found in them. A
 *   problem's `fallback` says what the controller does instead.
 * @param configMap - `NAMESPACE/NAME` of the controller's ConfigMap, if it has one.
 */
export function buildAudit(
  snapshot: ClusterSnapshot,
  translation: Translation,
  configMap: string | undefined,
): readonly AuditEntry[] {
  const { value: model } = translation
  // `predictSnippetFaults` adds the snippets and undefined variables that nginx itself is expected to reject.
  const problems = [...translation.problems, ...predictSnippetFaults(snapshot, translation)]
  const fieldProblems = problemsByField(problems)
  const acceptedIngresses = translation.accepted.flatMap(
    ({ name, namespace }) => snapshot.ingresses.get(name, namespace) ?? [],
  )
  const entries = [
    ...annotationEntries(snapshot, fieldProblems),
    ...settingEntries(snapshot, fieldProblems, configMap),
    ...serverBlockEntries(model),
    ...ownershipEntries(snapshot, model),
    ...problems.filter(({ code }) => code === 'NGX_INGRESS_REFUSED').map(invalidFieldEntry),
    ...implicitEntries(model, acceptedIngresses),
  ]
  return entries.sort(
    (a, b) =>
      compareText(a.kind, b.kind) || compareText(a.name, b.name) || compareText(printRef(a.object), printRef(b.object)),
  )
}

/** Keyed by object and field path, such as `ConfigMap ingress-nginx/controller data["hsts"]`. */
type ProblemsByField = ReadonlyMap<string, Problem>

/** Keeps each field's last error, which decides what happens to the field, or else its last problem. */
function problemsByField(problems: readonly Problem[]): ProblemsByField {
  const errorsLast = [...problems, ...problems.filter(({ severity }) => severity === 'error')]
  return new Map(errorsLast.map((problem) => [`${printRef(problem.object)} ${problem.path}`, problem]))
}

function annotationEntries(snapshot: ClusterSnapshot, fieldProblems: ProblemsByField): AuditEntry[] {
  return sortedObjects(snapshot.ingresses).flatMap((ingress) => {
    const object = refOf(ingress, 'Ingress')
    return sortedEntries(ingress.metadata?.annotations)
      .filter(([key]) => key.startsWith(annotationPrefix))
      .map(([key, value]): AuditEntry => {
        const name = key.slice(annotationPrefix.length)
        const definition = annotations.find(({ names }) => names.includes(name))
        const problem = fieldProblems.get(`${printRef(object)} ${annotationPath(name)}`)
        const difference = definition?.difference ?? differenceOfValue(name, value)
        return {
          kind: 'annotation',
          name,
          object,
          value,
          here: annotationStatus(problem, definition !== undefined, difference),
          ...(definition === undefined ? {} : { risk: definition.risk }),
          detail: detailOf(problem, difference, definition?.summary),
          elsewhere: gatewayEquivalentOf(name),
        }
      })
  })
}

function annotationStatus(
  problem: Problem | undefined,
  isKnown: boolean,
  difference: string | undefined,
): SupportStatus {
  if (problem !== undefined) return statusOfProblem(problem)
  if (!isKnown) return 'unknown'
  return difference === undefined ? 'supported' : 'changed'
}

interface SettingDefinition {
  readonly summary: string
  /** The nginx module that the setting needs. */
  readonly module?: string
  /** How ingress-ts intentionally differs from ingress-nginx for this setting. */
  readonly difference?: string
}

function settingEntries(
  snapshot: ClusterSnapshot,
  fieldProblems: ProblemsByField,
  configMap: string | undefined,
): AuditEntry[] {
  const [namespace = '', name = ''] = (configMap ?? '').split('/')
  const object = { kind: 'ConfigMap', namespace, name }
  return sortedEntries(snapshot.configMaps.get(name, namespace)?.data).map(([key, value]): AuditEntry => {
    const setting = Object.entries(settings).find(([settingName]) => settingName === key)?.[1] as
      | SettingDefinition
      | undefined
    const problem = fieldProblems.get(`${printRef(object)} data["${key}"]`)
    const difference = setting?.difference ?? differenceOfValue(key, value)
    return {
      kind: 'setting',
      name: key,
      object,
      value,
      here: settingStatus(problem, setting, difference),
      detail: detailOf(problem, difference, setting?.summary),
      elsewhere: '',
    }
  })
}

function settingStatus(
  problem: Problem | undefined,
  setting: SettingDefinition | undefined,
  difference: string | undefined,
): SupportStatus {
  if (setting === undefined) return 'unknown'
  if (problem !== undefined) return statusOfProblem(problem)
  // ingress-ts traces with Lua, and does not load nginx's OpenTelemetry module.
  if (setting.module === 'opentelemetry') return 'unavailable'
  return difference ? 'changed' : 'supported'
}

/** Describes an annotation or ConfigMap key by its problem, its difference from ingress-nginx, or else its summary. */
function detailOf(problem: Problem | undefined, difference: string | undefined, summary: string | undefined): string {
  if (problem !== undefined) return `${problem.message}; ${problem.fallback}`
  return difference ?? summary ?? 'unknown name, ignored'
}

/**
 * Describes a difference from ingress-nginx that depends on the value. Only ModSecurity rules have such differences.
 */
function differenceOfValue(name: string, value: string): string | undefined {
  return name === 'modsecurity-snippet' ? coreRulesDifferenceFor(String(value)) : undefined
}

/** Returns the status of an annotation or ConfigMap key for which a problem was found. */
function statusOfProblem({ code, severity, path }: Problem): SupportStatus {
  // A warning for `auth-request-redirect` is not a rejection. ingress-ts applies the value, and the warning only says
  // that ingress-nginx treats it differently.
  if (severity === 'warning' && path === annotationPath('auth-request-redirect')) return 'changed'
  return code.endsWith('_UNAVAILABLE') ? 'unavailable' : 'refused'
}
