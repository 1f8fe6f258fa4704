// With `--host-ownership`, a host name belongs to the namespace that used it first. This file parses the ConfigMap that
// records those owners ("the record"), and prepares its updates. Creation times cannot show who was first, because an
// old object may have been edited to add the host.

import type { ClusterSnapshot, ConfigMap } from '@kubewire/kube-model'
import { byteLength } from '../../language/syntax/byte-length.ts'
import type { ControllerOptions } from '../flags/controller-options.ts'
import type { ServerNamePattern } from './name-pattern.ts'

/**
 * One line of the record: `NAME KIND NAMESPACE [GUEST,…]`. Guests are the namespaces with which the owner shares the
 * name. Earlier lines take precedence.
 */
export interface RecordedOwner {
  readonly name: string
  readonly kind: ServerNamePattern['match'] | 'listener'
  readonly namespace: string
  readonly guestNamespaces: readonly string[]
}

type RecordOptions = Pick<Partial<ControllerOptions>, 'configMap' | 'hostOwnersConfigMap'>

/**
 * The values of KIND, which says how NAME matches hosts. In `*.shop.example`, the `*` is exactly one label for
 * `one-label`, and one or more for `subdomains`. `prefix` is a name such as `shop.*`, `unclaimed` is the catch-all
 * host, and `listener` is the hostname of a Gateway listener.
 */
const kinds = ['exact', 'one-label', 'subdomains', 'prefix', 'regex', 'unclaimed', 'listener'] as const

/** The maximum size of the record, just under the 1 MiB limit of a ConfigMap. */
const maxBytes = 1_000_000

/** Parses the record in the cluster, skipping malformed lines. Returns an empty list if there is no record. */
export function readRecordedOwners(snapshot: ClusterSnapshot, options: RecordOptions): readonly RecordedOwner[] {
  const text = findOwnerConfigMap(snapshot, options)?.data?.['owners'] ?? ''
  return text.split('\n').flatMap((line) => {
    const [name = '', kindText, namespace, guests] = line.trim().split(/\s+/)
    const kind = kinds.find((candidate) => candidate === kindText)
    if (kind === undefined || namespace === undefined) return []
    return { name, kind, namespace, guestNamespaces: guests?.split(',') ?? [] }
  })
}

/**
 * Returns the API write that stores `owners`, or `undefined` if the record is up to date or not configured. An update
 * carries the `resourceVersion` that it replaces.
 */
export function planOwnerRecord(
  owners: readonly RecordedOwner[],
  snapshot: ClusterSnapshot,
  options: RecordOptions,
): { readonly verb: 'create' | 'update'; readonly object: ConfigMap } | undefined {
  const [namespace = '', name = ''] = (options.hostOwnersConfigMap ?? '').split('/')
  const existing = findOwnerConfigMap(snapshot, options)
  const text = printOwners(owners)
  if (name === '' || text === (existing?.data?.['owners'] ?? '')) return undefined
  const object = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace, name },
    ...existing,
    data: { owners: text },
  } as const
  return { verb: existing === undefined ? 'create' : 'update', object }
}

/**
 * Finds the record's ConfigMap. Tools that run outside the controller may not know its name. They get the one named
 * `*-host-owners` in the namespace of the controller's main ConfigMap (`configMap`), if there is exactly one.
 */
function findOwnerConfigMap(
  { configMaps }: ClusterSnapshot,
  { hostOwnersConfigMap, configMap }: RecordOptions,
): ConfigMap | undefined {
  const [namespace, name = ''] = (hostOwnersConfigMap ?? configMap ?? '').split('/')
  if (hostOwnersConfigMap !== undefined) return configMaps.get(name, namespace)
  const candidates = [...configMaps].filter(
    ({ metadata }) => metadata?.namespace === namespace && metadata?.name?.endsWith('-host-owners'),
  )
  return candidates.length === 1 ? candidates[0] : undefined
}

/**
 * Prints the record, up to `maxBytes`. Names with whitespace are skipped, because whitespace separates the fields.
 */
function printOwners(owners: readonly RecordedOwner[]): string {
  const hasNoWhitespace = (text: string): boolean => !/\s/.test(text)
  const lines = owners
    .filter(({ name }) => hasNoWhitespace(name))
    .map(({ name, kind, namespace, guestNamespaces }) => {
      const fields = [name, kind, namespace, guestNamespaces.filter(hasNoWhitespace).join(',')]
      const text = `${fields.join(' ').trim()}\n`
      return { namespace, text, bytes: byteLength(text) }
    })
  return withinSizeLimit(lines)
    .map(({ text }) => text)
    .join('')
}

/**
 * Returns the lines that fit in `maxBytes`, in their original order. The namespace that uses the most bytes loses its
 * last lines first, so that it cannot crowd out the others.
 */
function withinSizeLimit<Line extends { namespace: string; bytes: number }>(lines: readonly Line[]): readonly Line[] {
  const bytesByNamespace = new Map<string, number>()
  const ranked = lines.map((line) => {
    const runningTotal = (bytesByNamespace.get(line.namespace) ?? 0) + line.bytes
    bytesByNamespace.set(line.namespace, runningTotal)
    return { line, runningTotal }
  })
  const dropped = new Set<Line>()
  let totalBytes = 0
  for (const { line } of ranked.sort((a, b) => a.runningTotal - b.runningTotal)) {
    totalBytes += line.bytes
    if (totalBytes > maxBytes) dropped.add(line)
  }
  return lines.filter((line) => !dropped.has(line))
}
