// Determines for `diff` whether a client's connection reaches a backend (an `AccessAnswer`), either from the steps that
// `explain` followed or from the endpoints of a Service port.

import { refOf, type Service } from '@kubewire/kube-model'
import { printNeeds } from '../../cluster/doubt-reason.ts'
import { decidingHop, type EngineHop, type Hop, hopsOfAllBranches, verdictOf } from '../../engine/hop.ts'
import type { Input } from '../../input/input.ts'
import { endpointSlicesOf, usableEndpoints } from '../../input/slices-of.ts'
import type { AccessAnswer } from './answer.ts'

const outcomeByVerdict = { reaches: 'admitted', partly: 'partly', unknown: 'unknown', fails: 'not-admitted' } as const

/**
 * Converts the hops of a connection (the steps that `explain` followed) into the answer that `diff` compares. Its
 * `uncertainties` are the needs of all its doubts and assumptions.
 *
 * @param oldHops - given for the new side, whose text then describes an uncertainty that the change adds
 */
export function answerFromHops(hops: readonly Hop[], oldHops?: readonly Hop[]): AccessAnswer {
  const outcome = outcomeByVerdict[verdictOf(hops)]
  const old = oldHops && hopsOfAllBranches(oldHops)
  // An assumption is not new if the old path did not get that far, as when a Gateway or workload joins the files.
  const isComparable = ({ doubt, premise }: EngineHop): boolean =>
    doubt !== undefined || (old?.some((hop) => hop.premise?.subject === premise?.subject) ?? true)
  const uncertain = (outcome === 'not-admitted' ? [] : hopsOfAllBranches(hops)).filter(
    (hop) => uncertaintiesOf(hop).length > 0 && isComparable(hop),
  )
  const oldUncertainties = old?.flatMap(uncertaintiesOf)
  const isGained = (need: string): boolean => oldUncertainties?.includes(need) === false
  const gained = uncertain.find((hop) => uncertaintiesOf(hop).some(isGained))
  const deciding =
    gained ?? (outcome === 'unknown' ? hops.findLast(({ verdict }) => verdict === 'unknown') : decidingHop(hops))
  const isSelfExplanatory = gained === undefined || (gained.doubt && !old?.some(({ what }) => what === gained.what))
  const needs = isSelfExplanatory ? '' : `; it now needs ${uncertaintiesOf(gained).find(isGained)}`
  return {
    outcome,
    text: (deciding ? printHop(deciding) : 'reaches') + needs,
    uncertainties: uncertain.flatMap(uncertaintiesOf),
    objects: hops.flatMap(({ objects }) => objects),
  }
}

function uncertaintiesOf({ doubt, premise }: EngineHop): readonly string[] {
  return [...(doubt ? [printNeeds(doubt)] : []), ...(premise?.assumed ?? [])]
}

/** A hop that passes has a doubt only about its backend. */
function printHop({ verdict, what, doubt }: EngineHop): string {
  if (verdict !== 'reaches') return `${verdict}: ${what}`
  return doubt ? 'unknown: a conflicting rule may send it to another backend' : `assumed: ${what}`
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
