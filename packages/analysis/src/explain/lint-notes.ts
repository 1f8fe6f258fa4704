// What lint knows about the Ingresses and Services of a path, and no hop decides.
import { printRef, refOf, snapshotOf } from '@kubewire/kube-model'
import type { Hop } from '../engine/hop.ts'
import type { Scene } from '../engine/scene.ts'
import { lint } from '../lint/lint.ts'

/** Rules that need no other Ingress than those of the path. */
const only = [
  'annotation-unknown',
  'annotation-refused',
  'https-port-as-http',
  'rewrite-drops-path',
  'redirect-loop',
  'shadowed-path',
  'regex-spreads-over-host',
  'tls-certificate-unusable',
  'source-ranges-one-family',
]

/** One note for each finding. */
export function lintNotes({ input, snapshot, options }: Scene, hops: readonly Hop[]): readonly string[] {
  const names = new Set(hops.flatMap(({ objects }) => objects.map(printRef)))
  const near = [...snapshot.ingresses, ...snapshot.services].filter((object) => names.has(printRef(refOf(object))))
  if (near.length === 0) return []
  const { ingresses, services } = snapshotOf(near)
  const { directories: _, ...whole } = input
  const { findings } = lint(
    { ...whole, snapshot: { ...snapshot, ingresses, services } },
    { only: ingresses.size > 0 ? only : ['source-ranges-one-family'], ingress: options.ingress ?? {} },
  )
  return findings
    .filter(({ object, suppression }) => names.has(printRef(object)) && suppression === undefined)
    .map(({ rule, object, message }) => `lint ${rule}: ${printRef(object)}: ${message}`)
}
