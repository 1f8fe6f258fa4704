// The `backend` step of `explain`: resolves the Service and port that an Ingress, a route or a `tcp-services` or
// `udp-services` ConfigMap refers to. In such a reference, `owner` is the referring object, and `field` is the path of
// the reference within it.

import { keyOf, printRef, type ServicePort } from '@kubewire/kube-model'
import { printObjectRef } from '../../input/environments.ts'
import { similarServices } from '../../input/similar-services.ts'
import { type CandidateFix, withField } from '../edit.ts'
import { type ExplainContext, missingObjectHop } from '../explain-context.ts'
import { type EngineHop, failingHop, type Hop, needing } from '../hop.ts'
import { nextStep, type StepInputs, type StepPlan } from '../plan.ts'
import type { BackendReference } from './web-request.ts'

/**
 * Continues from the controller to the referenced Service port. If the Service or port is missing, returns a hop that
 * reports this, and suggests a similar one if there is any.
 */
export function backendHop(context: ExplainContext, { from, reference }: StepInputs['backend']): StepPlan {
  const { service: ref, port, protocol = 'TCP' } = reference
  const service = context.snapshot.services.get(ref.name, ref.namespace)
  if (service === undefined) return [missingServiceHop(context, reference)]
  const ports = (service.spec?.ports ?? []).filter((one) => (one.protocol ?? 'TCP') === protocol)
  const servicePort = ports.find((one) => (typeof port === 'string' ? one.name : one.port) === port)
  // An ExternalName Service does not need to list its ports.
  if (servicePort === undefined && service.spec?.type !== 'ExternalName')
    return [missingPortHop(context, reference, ports)]
  return [nextStep('service', { from, service, port: servicePort?.port ?? Number(port), protocol, via: 'endpoints' })]
}

export function printBackendNeed({
  service,
  port,
  protocol = 'TCP',
}: Omit<BackendReference, 'owner' | 'field'>): string {
  return `${printRef(service)} with ${protocol} port ${port}`
}

function missingServiceHop(context: ExplainContext, reference: BackendReference): EngineHop {
  const { owner, field, service: ref } = reference
  const similar = similarServices(context.snapshot.services, ref.name, ref.namespace)
  const inSameNamespace = similar.find(({ metadata }) => metadata?.namespace === ref.namespace)
  const closest = inSameNamespace ?? similar[0]
  let fix = 'correct the name, or create the Service'
  if (inSameNamespace) fix = `name ${inSameNamespace.metadata?.name}`
  else if (closest) fix = `move the ${owner.kind} to namespace ${closest.metadata?.namespace}, or create the Service`
  const candidateFixes = inSameNamespace
    ? backendReferenceEdits(context, reference, 'name', inSameNamespace.metadata?.name, fix)
    : []
  const hint = closest ? `; there is Service ${keyOf(closest)}` : ''
  const hop = missingObjectHop(context, 'service', ref, { object: owner, field, fix, candidateFixes }, hint)
  return { ...needing(hop, printBackendNeed(reference)), backend: { service: ref, port: reference.port } }
}

/** `ports` are the Service's ports that have the protocol of the reference. */
function missingPortHop(context: ExplainContext, reference: BackendReference, ports: readonly ServicePort[]): Hop {
  const { owner, field, service, port, protocol = 'TCP' } = reference
  const portList = ports.map((one) => (one.name ? `${one.port} (${one.name})` : one.port)).join(', ')
  const protocolPrefix = protocol === 'TCP' && ports.length > 0 ? '' : `${protocol} `
  // Suggest the ports whose `targetPort` the reference names by mistake, or the Service's only port.
  const likelyPorts = ports.filter(({ targetPort }) => targetPort === port || ports.length === 1)
  return failingHop('service', {
    what: `${printRef(service)} has no ${protocolPrefix}port ${port}${portList && `, only ${portList}`}`,
    object: owner,
    field,
    fix: "name one of the Service's ports, not its targetPort",
    candidateFixes: likelyPorts.flatMap(({ port: number }) => {
      // An Ingress writes `port: {number: 80}`, and a route writes `port: 80`.
      const value = owner.kind === 'Ingress' ? { number } : number
      return backendReferenceEdits(context, reference, 'port', value, `name the Service's port ${number}`)
    }),
  })
}

/**
 * Returns a candidate fix that sets `key` of the backend reference to `value`. Returns none for a ConfigMap entry,
 * which is a string without fields.
 */
function backendReferenceEdits(
  { input }: ExplainContext,
  { owner, field }: BackendReference,
  key: string,
  value: unknown,
  instruction: string,
): readonly CandidateFix[] {
  const object = input.objects.findLast((one) => printObjectRef(one) === printRef(owner))
  return object && field.startsWith('spec.')
    ? [{ instruction, changedObject: withField(object, `${field}.${key}`, value) }]
    : []
}
