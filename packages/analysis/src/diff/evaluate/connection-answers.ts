// Determines for `diff` whether a client's connection reaches a backend (an `AccessAnswer`), either from the steps that
// `explain` followed or from the endpoints of a Service port.

import { refOf, type Service } from '@kubewire/kube-model'
import { decidingHop, doubtfulHops, type EngineHop, type Hop, verdictOf } from '../../engine/hop.ts'
import type { Input } from '../../input/input.ts'
import { endpointSlicesOf, usableEndpoints } from '../../input/slices-of.ts'
import type { AccessAnswer } from './answer.ts'

const outcomeByVerdict = { reaches: 'admitted', partly: 'partly', unknown: 'unknown', fails: 'not-admitted' } as const

const reasonOf = ({ doubt }: EngineHop): string => JSON.stringify(doubt)

/**
 * Converts the hops of a connection (the steps that `explain` followed) into the answer that `diff` compares. Its
 * `uncertainties` are the reasons of all its doubts.
 *
 * @param oldAnswer - given for the new side, whose text then describes a doubt that the change adds
 */
export function answerFromHops(hops: readonly Hop[], oldAnswer?: AccessAnswer): AccessAnswer {
  const outcome = outcomeByVerdict[verdictOf(hops)]
  const doubtful = outcome === 'not-admitted' ? [] : doubtfulHops(hops)
  const gained = oldAnswer && doubtful.find((hop) => !oldAnswer.uncertainties?.includes(reasonOf(hop)))
  const deciding =
    gained ?? (outcome === 'unknown' ? hops.findLast(({ verdict }) => verdict === 'unknown') : decidingHop(hops))
  return {
    outcome,
    text: deciding ? printHop(deciding) : 'reaches',
    uncertainties: doubtful.map(reasonOf),
    objects: hops.flatMap(({ objects }) => objects),
  }
}

/** A hop that passes has a doubt only about its backend. */
function printHop({ verdict, what }: Hop): string {
  return verdict === 'reaches' ? 'unknown: a conflicting rule may send it to another backend' : `${verdict}: ${what}`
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
