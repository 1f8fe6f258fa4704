// Recovers the annotations, hosts and paths of a malformed Ingress, as far as possible. denying-replacements.ts uses
// them to deny the requests that the Ingress was meant to protect.

import type { Ingress, IngressPath, KubeObject } from '@kubewire/kube-model'
import { isAccessControlKey, isCustomWithBuiltInKind } from '@kubewire/kube-model/internal'
import type { UnreadableInput } from '@kubewire/kube-model/internal/input'
import { findInvalidField } from '../read/translate/inspect-ingress.ts'
import { entriesOf, fieldOf, isMapping, itemsOf, jsonText, matchesNoRequest, scalarText } from './unread-values.ts'

/**
 * A recovered rule. `hosts` or `paths` is `undefined` if it could not be determined. The host `''` is the catch-all.
 */
export interface SalvagedRule {
  readonly hosts: readonly string[] | undefined
  readonly paths: readonly IngressPath[] | undefined
}

/**
 * A recovered Ingress. `ingress` has its metadata, class and TLS entries, and `rules` has what is known of its rules.
 */
export interface SalvagedIngress {
  readonly ingress: Ingress
  readonly rules: readonly SalvagedRule[]
  /** Whether all annotations could be read. If not, the Ingress may have access rules that were not found. */
  readonly hasAllAnnotations: boolean
}

/**
 * Recovers what it can from an unreadable object. Returns `undefined` if the object does not look like an Ingress.
 * `source` is the object, or the text of its document. `protectionCheck` records what was written under a wrong name or
 * in a wrong place: access restrictions in `misplacedProtections`, and other fields in `misplacedFieldNames`.
 */
export function salvageIngress({
  source,
  intendedKind,
  protectionCheck,
}: UnreadableInput): SalvagedIngress | undefined {
  if (typeof source === 'string') return salvageDocument(source)
  const metadata = fieldOf(source, 'metadata')
  const spec = fieldOf(source, 'spec')
  const kind = intendedKind ?? (typeof source.kind === 'string' ? source.kind : '')
  // Without a kind, an object with `spec.rules` counts as an Ingress. An Ingress of another API group does not.
  const isIngress = kind === '' ? fieldOf(spec, 'rules') !== undefined : kind === 'Ingress'
  if (!isIngress || isCustomWithBuiltInKind({ ...source, kind: 'Ingress' })) return undefined

  const annotations = fieldOf(metadata, 'annotations') ?? {}
  // Every value becomes text. An annotation without a value is dropped, unless it is an access rule (an IP allow list
  // or authentication), whose key alone shows that the Ingress was meant to be protected.
  const texts = entriesOf(annotations)
    .filter(([key, value]) => value !== undefined || isAccessControlKey(key))
    .map(([key, value]) => [key, scalarText(value ?? '') ?? jsonText(value)])
  const tls = itemsOf(fieldOf(spec, 'tls')).map((entry) => ({
    hosts: extractHostNames(fieldOf(entry, 'hosts')),
    secretName: scalarText(fieldOf(entry, 'secretName')) ?? '',
  }))
  const className = fieldOf(spec, 'ingressClassName')
  const { creationTimestamp } = source.metadata ?? {}
  const areAnnotationsReadable = isMapping(metadata) && isMapping(annotations) && !hasNonStringSnippet(annotations)
  return {
    ingress: {
      kind: 'Ingress',
      metadata: {
        ...(creationTimestamp && { creationTimestamp }),
        name: extractObjectName(fieldOf(metadata, 'name')) ?? 'unnamed',
        namespace: extractObjectName(fieldOf(metadata, 'namespace')) ?? 'default',
        annotations: Object.fromEntries(texts),
      },
      spec: { tls, ...(typeof className === 'string' && { ingressClassName: className }) },
    },
    rules: salvageRules(source, protectionCheck?.misplacedFieldNames ?? []),
    hasAllAnnotations: areAnnotationsReadable && !protectionCheck?.misplacedProtections.length,
  }
}

const unknownRule: SalvagedRule = { hosts: undefined, paths: undefined }

/**
 * Recovers the rules. `lostFields` names the fields that are missing because they were misspelled or misplaced.
 * `apiVersion` is dropped, so that its domain name is not taken for a host.
 */
function salvageRules(
  { apiVersion: _, ...source }: KubeObject,
  lostFields: readonly string[],
): readonly SalvagedRule[] {
  const hasLost = (...fields: string[]): boolean => fields.some((field) => lostFields.includes(field))
  if (hasLost('spec', 'rules', 'host')) return [{ hosts: hostsAnywhereIn(source), paths: undefined }]
  const spec = fieldOf(source, 'spec')
  const rules = isMapping(spec) ? itemsOf(fieldOf(spec, 'rules')).map(salvageRule) : [unknownRule]
  return hasLost('http', 'paths', 'path') ? rules.map(({ hosts }) => ({ hosts, paths: undefined })) : rules
}

/**
 * Searches a whole object for host names, and returns `undefined` if there is none. Parts of the metadata are skipped,
 * because they contain domain names that are not hosts.
 */
function hostsAnywhereIn(source: KubeObject): SalvagedRule['hosts'] {
  const hosts = extractHostNames({
    ...source,
    metadata: { ...source.metadata, annotations: {}, labels: {}, managedFields: [] },
  })
  return hosts.length > 0 ? hosts : undefined
}

function salvageRule(rule: unknown): SalvagedRule {
  if (!isMapping(rule)) return unknownRule
  const host = fieldOf(rule, 'host') ?? ''
  const hosts = typeof host === 'string' && isValidRule({ host }) ? [host] : extractHostNames(host)

  return { hosts: hosts.length > 0 ? hosts : undefined, paths: salvagePaths(fieldOf(rule, 'http')) }
}

/** Returns the paths of a rule's `http` field, or `undefined` unless there are some and all can be read. */
function salvagePaths(http: unknown): readonly IngressPath[] | undefined {
  // A rule without `http` is valid, and has no paths.
  if (http === undefined) return []
  const paths = itemsOf(fieldOf(http, 'paths')).map(salvagePath)
  return paths.length > 0 && paths.every((path) => path !== undefined) ? paths : undefined
}

function salvagePath(entry: unknown): IngressPath | undefined {
  const path = fieldOf(entry, 'path') ?? '/'
  if (!isMapping(entry) || typeof path !== 'string' || !path.startsWith('/')) return undefined
  // A path with `//`, `%2f` or a dot segment may match no request, because nginx normalizes URIs.
  if (matchesNoRequest(path, fieldOf(entry, 'pathType'))) return undefined
  const salvaged = { path, pathType: fieldOf(entry, 'pathType') === 'Exact' ? 'Exact' : 'Prefix' } as const
  return isValidRule({ http: { paths: [salvaged] } }) ? salvaged : undefined
}

/**
 * Recovers an Ingress from a document that is not valid YAML or has no kind. Only its hosts can be determined; if the
 * text names none, the catch-all host is assumed.
 */
function salvageDocument(text: string): SalvagedIngress | undefined {
  if (!/\brules"?\s*:/.test(text) || !/\b(?:Ingress|paths)\b/.test(text)) return undefined
  const hosts = extractHostNames([...text.matchAll(/\bhost"?\s*:\s*([^\s,]+)/g)].map(([, value]) => value))
  return {
    ingress: { kind: 'Ingress', metadata: { name: 'unnamed', namespace: 'default' } },
    rules: [{ hosts: hosts.length > 0 ? hosts : [''], paths: undefined }],
    hasAllAnnotations: false,
  }
}

/** Reports whether a snippet annotation is not a string, in which case any access rules in it cannot be found. */
function hasNonStringSnippet(annotations: unknown): boolean {
  return entriesOf(annotations).some(([key, value]) => key.endsWith('-snippet') && typeof (value ?? '') !== 'string')
}

/** Returns the domain names that occur anywhere in a value, such as `a.example` in `[https://a.example/]`. */
function extractHostNames(value: unknown): readonly string[] {
  // Replace JSON escapes such as `\n`, whose letter would otherwise become part of a name.
  const text = jsonText(value).replaceAll(/\\[a-z]/g, ' ')
  return text.match(/(?:\*\.)?(?:[a-z0-9][\w-]*\.)+[a-z](?:[\w-]*[a-z0-9])?/gi) ?? []
}

/** Returns the first part of a value that looks like an object name. */
function extractObjectName(value: unknown): string | undefined {
  return jsonText(value).match(/[a-z0-9][a-z0-9.-]{0,252}/i)?.[0]
}

/** Reports whether a rule's host and paths pass the controller's validation. */
function isValidRule(rule: NonNullable<NonNullable<Ingress['spec']>['rules']>[number]): boolean {
  return findInvalidField({ spec: { rules: [rule] } }, { deepInspect: true }) === undefined
}
