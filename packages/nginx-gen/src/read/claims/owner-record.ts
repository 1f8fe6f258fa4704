// The ConfigMap that says who claimed a name first. Objects do not tell: an old one may have got its host by an edit.

import { type ClusterSnapshot, type ConfigMap, groupBy } from '@kubewire/kube-model'
import { byteLength } from '../../language/syntax/byte-length.ts'
import type { ControllerOptions } from '../flags/controller-options.ts'
import type { NamePattern } from './name-pattern.ts'

/** One line: `NAME KIND NAMESPACE [GUEST,…]`. Earlier lines win. */
export interface RecordedOwner {
  readonly name: string
  readonly kind: NamePattern['match'] | 'listener'
  readonly namespace: string
  readonly guests: readonly string[]
}

type RecordOptions = Pick<Partial<ControllerOptions>, 'configMap' | 'hostOwnersConfigMap'>

const kinds = ['exact', 'one-label', 'subdomains', 'prefix', 'regex', 'unclaimed', 'listener'] as const

/** A ConfigMap holds 1 MiB. */
const mostBytes = 1_000_000

/** The recorded owners. A line that cannot be read is skipped. */
export function recordedOwners(snapshot: ClusterSnapshot, options: RecordOptions): readonly RecordedOwner[] {
  return (recordOf(snapshot, options)?.data?.['owners'] ?? '').split('\n').flatMap((line) => {
    const [name = '', written, namespace, guests] = line.trim().split(/\s+/)
    const kind = kinds.find((one) => one === written)
    return kind === undefined || namespace === undefined
      ? []
      : { name, kind, namespace, guests: guests?.split(',') ?? [] }
  })
}

/** The write that records these owners; `undefined` if they are recorded. An update names the version that it replaces. */
export function planOwnerRecord(
  owners: readonly RecordedOwner[],
  snapshot: ClusterSnapshot,
  options: RecordOptions,
): { readonly verb: 'create' | 'update'; readonly object: ConfigMap } | undefined {
  const [namespace = '', name = ''] = (options.hostOwnersConfigMap ?? '').split('/')
  const before = recordOf(snapshot, options)
  const text = printOwners(owners)
  if (name === '' || text === (before?.data?.['owners'] ?? '')) return undefined
  const object = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace, name },
    ...before,
    data: { owners: text },
  } as const
  return { verb: before === undefined ? 'create' : 'update', object }
}

/** Offline tools do not know its name, and take the only one beside the main ConfigMap. */
function recordOf(
  { configMaps }: ClusterSnapshot,
  { hostOwnersConfigMap, configMap }: RecordOptions,
): ConfigMap | undefined {
  const [namespace, name = ''] = (hostOwnersConfigMap ?? configMap ?? '').split('/')
  if (hostOwnersConfigMap !== undefined) return configMaps.get(name, namespace)
  const found = [...configMaps].filter(
    ({ metadata }) => metadata?.namespace === namespace && metadata?.name?.endsWith('-host-owners'),
  )
  return found.length === 1 ? found[0] : undefined
}

/** If not all fit, the namespaces that need the most room lose their last lines. */
function printOwners(owners: readonly RecordedOwner[]): string {
  const isWord = (text: string): boolean => !/\s/.test(text)
  const lines = owners
    .filter(({ name }) => isWord(name))
    .map(({ name, kind, namespace, guests }) => {
      const text = `${[name, kind, namespace, guests.filter(isWord).join()].join(' ').trim()}\n`
      return { namespace, text, bytes: byteLength(text), bytesOfNamespace: 0 }
    })
  for (const own of groupBy(lines, ({ namespace }) => namespace).values())
    for (const [at, line] of own.entries()) line.bytesOfNamespace = (own[at - 1]?.bytesOfNamespace ?? 0) + line.bytes
  let room = mostBytes
  for (const line of lines.toSorted((a, b) => a.bytesOfNamespace - b.bytesOfNamespace)) {
    room -= line.bytes
    if (room < 0) line.text = ''
  }
  return lines.map(({ text }) => text).join('')
}
