// Compares the results of a simulated packet with those that a test expects, for the matcher `toDeliver`, and prints
// the details of its failure message. A result is a text: the `ip:port` of an endpoint, `dropped`, `rejected` or
// `untouched` (accepted without DNAT).

import {
  type ClusterSnapshot,
  type Explanation,
  joinHostPort,
  type Problem,
  printExplanation,
  printProblem,
  printRef,
  quoteFound,
} from '@kubewire/kube-model'
import { parseConnectionEnd, resolveConnectionEnd } from '@kubewire/kube-model/internal'
import type { Outcome } from '../simulate/trace.ts'
import type { TestInput } from './resolve-address.ts'

/** Reports whether an actual result satisfies one expected result. */
type ResultPredicate = (result: string) => boolean

/** Returns where a path ends: `ip:port`, `untouched`, `rejected` or `dropped`. */
export function describeOutcome({ verdict, packet }: Outcome): string {
  if (verdict !== 'accept') return verdict === 'drop' ? 'dropped' : 'rejected'
  return packet.isDnat ? joinHostPort(packet.destination.text, packet.destinationPort ?? 0) : 'untouched'
}

/** Parses one expected result. It may also be a workload, such as `deploy/shop/api:8080`. */
export function parseExpectedResult(token: string, input: TestInput): ResultPredicate {
  if (['untouched', 'rejected', 'dropped'].includes(token)) return (result) => result === token
  const resolved = resolveConnectionEnd(token, input)
  const isAddress = /^[^/]+:\d+$/.test(token)
  if (resolved.pods === undefined && !isAddress)
    throw new Error(
      `expected untouched, rejected, dropped, ADDRESS:PORT or a workload such as deploy/shop/api:8080, found ${quoteFound(token)}`,
    )
  const { ip, port } = parseConnectionEnd(resolved.expandedText, resolved.snapshot)
  // `ip` is only one address of a workload. Any address of any of its Pods satisfies the expectation.
  const podIps = (resolved.pods ?? []).flatMap(({ status }) => status?.podIPs ?? [])
  const addresses = [ip.text, ...podIps.map((podIp) => podIp.ip)]
  return (result) => {
    const [, address, portText] = /^\[?(.*?)\]?:(\d+)$/.exec(result) ?? []
    if (address === undefined || !addresses.includes(address)) return false
    return port === undefined || port === Number(portText)
  }
}

/** Reports whether every actual result is expected, and every expected result occurs. */
export function areResultsAsExpected(actual: readonly string[], expected: readonly ResultPredicate[]): boolean {
  const areAllExpected = actual.every((result) => expected.some((matches) => matches(result)))
  const areAllFound = expected.every((matches) => actual.some(matches))
  return areAllExpected && areAllFound
}

/**
 * Prints a short excerpt of the trace for a failure message: the last two rules that were generated for a Service, and
 * the warning (`CLI_NO_PODS`) for each Service on the path whose selector matches no Pods.
 */
export function printServiceSteps(explanation: Explanation, problems: readonly Problem[]): string {
  const steps = serviceSteps(explanation)
  const tracedServices = new Set(steps.flatMap(({ origin = [] }) => origin.map(printRef)))
  return [
    ...steps.slice(-2).map((step) => printExplanation({ ...step, steps: [] }, 1)),
    ...problems
      .filter(({ code, object }) => code === 'CLI_NO_PODS' && tracedServices.has(printRef(object)))
      .map((problem) => `  ${printProblem(problem)}\n`),
  ].join('')
}

// Appends the Pod's name to an `ip:port` result, if an EndpointSlice names one.
export function withPodName(result: string, { endpointSlices }: ClusterSnapshot): string {
  const address = result.replace(/^\[|\]?:\d+$/g, '')
  const allEndpoints = [...endpointSlices].flatMap(({ endpoints = [] }) => endpoints)
  const { name, namespace } = allEndpoints.find(({ addresses }) => addresses?.includes(address))?.targetRef ?? {}
  return name === undefined ? result : `${result} (pod/${namespace}/${name})`
}

/** Returns the steps, at any depth, that have an `origin`: the Service that the step's rule was generated for. */
function serviceSteps(step: Explanation): readonly Explanation[] {
  return [...(step.origin?.length ? [step] : []), ...(step.steps ?? []).flatMap(serviceSteps)]
}
