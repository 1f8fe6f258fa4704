// Whether a way works to its end: the verdict of `explain` as an answer, and whether a Service port has endpoints.

import { printRef, refOf, type Service } from '@kubewire/kube-model'
import { decidingHop, type Hop, verdictOf } from '../../engine/hop.ts'
import type { Input } from '../../input/input.ts'
import { slicesOf, usableEndpoints } from '../../input/slices-of.ts'
import type { Answer } from './answer.ts'

const outcomes = { reaches: 'in', partly: 'partly', unknown: 'unknown', fails: 'out' } as const

/** A doubt about credentials, source ranges or policies is omitted, since a new protection brings one. */
export function hopsAnswer(hops: readonly Hop[]): Answer {
  const outcome = outcomes[verdictOf(hops)]
  const doubted = hops.filter(
    ({ verdict, stage }) => verdict === 'unknown' && ['dns', 'service', 'backend'].includes(stage),
  )
  const doubts = outcome === 'unknown' ? doubted : []
  const deciding = doubts[0] ?? decidingHop(hops)
  return {
    outcome,
    text: deciding ? `${deciding.verdict}: ${deciding.what}` : 'reaches',
    doubts: doubts.map(({ cause }) => `${cause?.object && printRef(cause.object)} ${cause?.field}`),
    objects: hops.flatMap(({ objects }) => objects),
  }
}

/** Whether a side has endpoints for a port of the Service of that name. */
export function endpointsAnswer({ snapshot }: Input, { metadata }: Service, port: number, protocol: string): Answer {
  const objects = [refOf({ metadata: metadata ?? {} }, 'Service')]
  const service = snapshot.services.get(metadata?.name ?? '', metadata?.namespace)
  if (service === undefined) return { outcome: 'out', text: 'the Service is gone', objects }
  if (service.spec?.type === 'ExternalName') return { outcome: 'unknown', text: 'is an ExternalName', objects }
  const entry = service.spec?.ports?.find((one) => one.port === port && (one.protocol ?? 'TCP') === protocol)
  const isServed = slicesOf(snapshot, service).some(
    (slice) =>
      usableEndpoints([slice]).length > 0 && entry && slice.ports?.some(({ name = '' }) => name === (entry.name ?? '')),
  )
  return isServed
    ? { outcome: 'in', text: 'has ready endpoints', objects }
    : { outcome: 'out', text: 'has no such port, or no endpoint in the input', objects }
}
