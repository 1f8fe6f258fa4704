// Determines for `diff` whether a client's connection reaches a backend (an `AccessAnswer`), either from the steps that
// `explain` followed or from the endpoints of a Service port. Called by access/broken-connections.ts.

import { printRef, refOf, type Service } from '@kubewire/kube-model'
import { decidingHop, type Hop, verdictOf } from '../../engine/hop.ts'
import type { Input } from '../../input/input.ts'
import { endpointSlicesOf, usableEndpoints } from '../../input/slices-of.ts'
import type { AccessAnswer } from './answer.ts'

const outcomeByVerdict = { reaches: 'admitted', partly: 'partly', unknown: 'unknown', fails: 'not-admitted' } as const

/**
 * Converts the hops of a connection (the steps that `explain` followed) into the answer that `diff` compares.
 *
 * `diff` reports a new entry in `uncertainties` as a possibly broken connection. Uncertainty about credentials, source
 * ranges or policies is left out of that list, so that adding a protection is not reported as breaking a connection.
 */
export function answerFromHops(hops: readonly Hop[]): AccessAnswer {
  const outcome = outcomeByVerdict[verdictOf(hops)]
  // Only these stages concern whether the destination works, rather than whether the client is allowed to use it.
  const unknownHops = hops.filter(
    ({ verdict, stage }) => verdict === 'unknown' && ['dns', 'service', 'backend'].includes(stage),
  )
  const uncertainHops = outcome === 'unknown' ? unknownHops : []
  const deciding = uncertainHops[0] ?? decidingHop(hops)
  return {
    outcome,
    text: deciding ? `${deciding.verdict}: ${deciding.what}` : 'reaches',
    uncertainties: uncertainHops.map(({ cause }) => `${cause?.object && printRef(cause.object)} ${cause?.field}`),
    objects: hops.flatMap(({ objects }) => objects),
  }
}

/**
 * Determines whether a Service port has endpoints in the input that are ready, or terminating but still serving. Only
 * the name and namespace of the given Service are used, to look it up in the input, where it may differ or be gone.
 * The outcome is `unknown` for an ExternalName Service.
 */
export function answerFromEndpoints(
  { snapshot }: Input,
  { metadata }: Service,
  port: number,
  protocol: string,
): AccessAnswer {
  const objects = [refOf({ metadata: metadata ?? {} }, 'Service')]
  const service = snapshot.services.get(metadata?.name ?? '', metadata?.namespace)
  if (service === undefined) return { outcome: 'not-admitted', text: 'the Service is gone', objects }
  if (service.spec?.type === 'ExternalName') return { outcome: 'unknown', text: 'is an ExternalName', objects }
  const servicePort = service.spec?.ports?.find((one) => one.port === port && (one.protocol ?? 'TCP') === protocol)
  const hasPort = ({ name = '' }): boolean => servicePort !== undefined && name === (servicePort.name ?? '')
  const isServed = endpointSlicesOf(snapshot, service).some(
    (slice) => usableEndpoints([slice]).length > 0 && slice.ports?.some(hasPort),
  )
  return isServed
    ? { outcome: 'admitted', text: 'has ready endpoints', objects }
    : { outcome: 'not-admitted', text: 'has no such port, or no endpoint in the input', objects }
}
