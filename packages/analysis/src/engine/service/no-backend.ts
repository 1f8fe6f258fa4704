// Explains why a Service port has no ready endpoint: a wrong selector, a workload without Pods, a Pod that is not
// ready, or a mismatched port name.

import { type ObjectRef, printRef, refOf, type Service, type ServicePort } from '@kubewire/kube-model'
import { notInInput } from '../../cluster/doubt.ts'
import { unsimulated, withNeeds } from '../../cluster/doubt-reason.ts'
import type { KnownPod } from '../../input/known-pods.ts'
import { declaredPorts, whyNoNamedPort } from '../../input/pod-ports.ts'
import { findSelectorNearMatch, printLabels } from '../../input/selector-miss.ts'
import { endpointSlicesOf, readyEndpoints } from '../../input/slices-of.ts'
import { type CandidateFix, withField } from '../edit.ts'
import type { ExplainContext } from '../explain-context.ts'
import { failingHop, type Hop, needing, unknownHop } from '../hop.ts'
import { describeUnreadyPod } from './pod-state.ts'

/**
 * Returns a failing hop that names the cause. The verdict is `unknown` instead if the cause depends on Pods or
 * EndpointSlices that the input may lack. The input is either manifest files or a live cluster (`isCluster`).
 */
export function explainNoReadyEndpoint(context: ExplainContext, service: Service, port?: ServicePort): Hop {
  const object = refOf(service, 'Service')
  const { namespace = 'default' } = object
  const { selector = {}, ports = [] } = service.spec ?? {}
  const unservedPort: UnservedPort = {
    context,
    service,
    port,
    object,
    namespace,
    what: `${printRef(object)} has no ready endpoint`,
    portField: `spec.ports[${port === undefined ? 0 : ports.indexOf(port)}]`,
  }
  if (Object.keys(selector).length === 0) return explainWithoutSelector(unservedPort)
  if (areSlicesUnreadable(unservedPort) && !context.inputHasAll('Pod', namespace))
    return unknownEndpointsHop(unservedPort, 'EndpointSlice', 'neither its EndpointSlices nor its Pods can be read')
  // A `KnownPod` is a real Pod or the Pod template of a workload. Its `ref.kind` says which.
  const selected = context.pods.select(namespace, { matchLabels: selector })
  const readyPod = selected.find(({ isReady }) => isReady)
  if (readyPod !== undefined) return explainReadyPod(unservedPort, readyPod)
  return explainUnreadyPods(unservedPort, selected) ?? explainSelector(unservedPort, selected.length > 0)
}

/** The Service port to explain, with the values that the hops of all causes share. */
interface UnservedPort {
  readonly context: ExplainContext
  readonly service: Service
  readonly port: ServicePort | undefined
  readonly object: ObjectRef
  readonly namespace: string
  /** The summary of a failing hop. */
  readonly what: string
  /** The path of the port in the Service. */
  readonly portField: string
}

/** Returns an `unknown` hop for a Service whose endpoints cannot be determined without the objects of this `kind`. */
function unknownEndpointsHop(unservedPort: UnservedPort, kind: string, message: string): Hop {
  const { context, object } = unservedPort
  const hop = unknownHop('backend', {
    what: `the endpoints of ${printRef(object)} are not known`,
    object,
    field: kind === 'Pod' ? 'spec.selector' : '',
    message,
    ...notInInput(context.input, { ...object, kind }),
  })
  return needing(hop, printEndpointNeed(unservedPort))
}

/** Without a selector, an EndpointSlice is matched by the names of the Service and its port. */
function printEndpointNeed({ service, port, object, namespace }: UnservedPort): string {
  const { selector = {} } = service.spec ?? {}
  if (Object.keys(selector).length === 0)
    return `an EndpointSlice of ${printRef(object)} with a port named "${port?.name ?? ''}"`
  const labels = printLabels(Object.fromEntries(Object.entries(selector).sort()))
  return `Pods in ${namespace} with ${labels} and ${port?.protocol ?? 'TCP'} port ${port?.targetPort ?? port?.port}`
}

function areSlicesUnreadable({ context, namespace }: UnservedPort): boolean {
  return context.input.isCluster === true && !context.inputHasAll('EndpointSlice', namespace)
}

/** Explains a Service without a selector, for which Kubernetes creates no EndpointSlices. */
function explainWithoutSelector(unservedPort: UnservedPort): Hop {
  const { context, service, port, object, namespace, what, portField } = unservedPort
  const slices = endpointSlicesOf(context.snapshot, service)
  if (slices.length === 0 && !context.inputHasAll('EndpointSlice', namespace))
    return unknownEndpointsHop(
      unservedPort,
      'EndpointSlice',
      'it has no selector, and its EndpointSlices are not in the input',
    )
  // A DNS query has no port.
  if (port === undefined && readyEndpoints(slices).length > 0)
    return failingHop('backend', {
      what: `${printRef(object)} has ready endpoints, but DNS gives no address for them`,
      object,
      fix: 'check the addressType of its EndpointSlices, and the Corefile',
    })
  return readyEndpoints(slices).length > 0
    ? failingHop('backend', {
        what,
        object,
        field: `${portField}.name`,
        message: `no EndpointSlice has a port named "${port?.name ?? ''}"`,
        fix: 'give the port the same name in both',
      })
    : failingHop('backend', {
        what,
        object,
        field: 'spec.selector',
        message: 'it has no selector and no ready endpoint in an EndpointSlice',
        fix: 'add a selector or an EndpointSlice',
      })
}

/** Explains why a selected, ready Pod is not an endpoint: usually it lacks the named target port. */
function explainReadyPod(unservedPort: UnservedPort, readyPod: KnownPod): Hop {
  const { service, port, object, what, portField } = unservedPort
  const portsOfProtocol = declaredPorts(readyPod).filter(({ protocol }) => protocol === (port?.protocol ?? 'TCP'))
  const names = portsOfProtocol.flatMap(({ name }) => name ?? [])
  if (typeof port?.targetPort === 'string' && !names.includes(port.targetPort)) {
    const { targetPort, protocol = 'TCP' } = port
    let fix = "use the port's number, or name the container's port"
    if (names.length > 0) fix = `use one of its port names (${names.join(', ')}) or a number`
    else if (declaredPorts(readyPod).some(({ name }) => name === targetPort))
      fix = `declare the container's port with protocol: ${protocol}, or use its number`
    return failingHop('backend', {
      what,
      object,
      field: `${portField}.targetPort`,
      message: `${printRef(readyPod.ref)} ${whyNoNamedPort(readyPod, targetPort, protocol)}`,
      fix,
      // `explain` applies each of `candidateFixes` in memory, to verify the fix before it suggests it.
      candidateFixes: (names.length === 1 ? names : []).map((name) => ({
        instruction: `use its port name ${name}, or a number`,
        changedObject: withField(service, `${portField}.targetPort`, name),
      })),
    })
  }
  if (areSlicesUnreadable(unservedPort))
    return unknownEndpointsHop(unservedPort, 'EndpointSlice', 'its EndpointSlices cannot be read')
  // For a real Pod, the EndpointSlices disagree with it, for example because they are out of date. For a workload,
  // readiness was only assumed, so the missing endpoint is taken to mean that none of its Pods is ready.
  if (readyPod.ref.kind === 'Pod')
    return failingHop('backend', {
      what,
      object,
      message: `${printRef(readyPod.ref)} is ready and selected, but no EndpointSlice lists it for this port and address family`,
      fix: "check the EndpointSlice controller, and the Service's ipFamilies",
    })
  return failingHop('backend', {
    what,
    object: readyPod.ref,
    message: 'none of its Pods is ready',
    fix: `see kubectl describe ${kubectlTarget(readyPod)}`,
  })
}

/**
 * Explains selected Pods that are not ready, or a selected workload without Pods. Returns undefined for other causes.
 */
function explainUnreadyPods(
  { context, namespace, what }: UnservedPort,
  selected: readonly KnownPod[],
): Hop | undefined {
  const pod = selected.find(({ ref }) => ref.kind === 'Pod')
  if (pod !== undefined)
    return failingHop('backend', {
      what,
      object: pod.ref,
      field: 'status',
      message: `the Pod is not ready: ${describeUnreadyPod(pod.object)}`,
      fix: `see kubectl describe ${kubectlTarget(pod)}, and its logs`,
    })
  const [workload] = selected
  if (workload === undefined) return undefined
  if ((workload.object as { spec?: { replicas?: number } }).spec?.replicas === 0)
    return failingHop('backend', {
      what,
      object: workload.ref,
      field: 'spec.replicas',
      message: 'it is scaled to 0',
      fix: 'scale it up',
    })
  if (context.input.isCluster && context.inputHasAll('Pod', namespace))
    return failingHop('backend', {
      what,
      object: workload.ref,
      message: 'it has no Pod',
      fix: `see the events in kubectl describe ${kubectlTarget(workload)}`,
    })
  return undefined
}

/**
 * Explains a selector that matches no Pod, and suggests the labels of a Pod that it nearly matches.
 *
 * @param selectsWorkload - whether the selector matches the Pod template of a workload, although it matches no Pod
 */
function explainSelector(unservedPort: UnservedPort, selectsWorkload: boolean): Hop {
  const { context, service, object, namespace, what } = unservedPort
  const { selector = {} } = service.spec ?? {}
  // The workload that comes closest to matching the selector, with a corrected selector if there is one.
  const nearMatch = findSelectorNearMatch(context.pods, service)
  const message = `the selector ${printLabels(selector)} matches no Pod${nearMatch ? `; ${nearMatch.description}` : ''}`
  const correctedSelector = nearMatch?.correctedSelector
  // A near match in the same namespace without a corrected selector means that the differing label is probably set at
  // run time, such as a database's `role`.
  const isSetAtRunTime =
    nearMatch !== undefined && correctedSelector === undefined && nearMatch.pod.namespace === namespace
  // A label that is set at run time shows only on a real Pod object. Without one, the result is unknown.
  const hasRealPods =
    context.input.isCluster || (nearMatch?.pod.ref.kind === 'Pod' && context.inputHasAll('Pod', namespace))
  if (isSetAtRunTime && !hasRealPods)
    return unknownHop('backend', {
      what: `the endpoints of ${printRef(object)} are not known`,
      object,
      field: 'spec.selector',
      message: `${message}, but such labels are often set at run time`,
      reason: withNeeds(unsimulated('label that is set at run time'), printEndpointNeed(unservedPort)),
      fix: 'ask a cluster',
    })
  // The failure is certain if the input has all Pods, or if the near match is clearly the intended workload.
  if (context.inputHasAll('Pod', namespace) || (nearMatch?.isSelectorWrong && !selectsWorkload)) {
    const { fix, candidateFixes } = selectorFix(service, nearMatch, isSetAtRunTime)
    return failingHop('backend', { what, object, field: 'spec.selector', message, fix, candidateFixes })
  }
  // The Pods cannot be read, but the cluster's EndpointSlices show that there is no ready endpoint.
  if (context.input.isCluster && endpointSlicesOf(context.snapshot, service).length > 0)
    return failingHop('backend', {
      what,
      object,
      field: 'spec.selector',
      fix: `to see why, ${notInInput(context.input, { kind: 'Pod', namespace }).fix}`,
    })
  return unknownEndpointsHop(unservedPort, 'Pod', `${message}; an operator or another repository may create its Pods`)
}

/** Chooses the fix for a selector that matches no Pod. `nearMatch` is the workload that comes closest to matching. */
function selectorFix(
  service: Service,
  nearMatch: ReturnType<typeof findSelectorNearMatch>,
  isSetAtRunTime: boolean,
): { readonly fix: string; readonly candidateFixes: readonly CandidateFix[] } {
  if (isSetAtRunTime) return { fix: 'check what sets that label at run time', candidateFixes: [] }
  const fix = 'correct the selector, or deploy the Pods'
  if (nearMatch?.correctedSelector === undefined) return { fix, candidateFixes: [] }
  const { pod, correctedSelector } = nearMatch
  // An empty corrected selector would match every Pod, so suggest labelling the workload instead.
  if (Object.keys(correctedSelector).length === 0) {
    const { selector = {} } = service.spec ?? {}
    return { fix: `label ${printRef(pod.ref)} with ${printLabels(selector)}`, candidateFixes: [] }
  }
  const instruction = `select ${printLabels(correctedSelector)}`
  const changedObject = withField(service, 'spec.selector', correctedSelector)
  return { fix, candidateFixes: [{ instruction, changedObject }] }
}

/** Returns the kubectl arguments that name a Pod or workload, such as `deployment tea -n shop`. */
function kubectlTarget({ ref }: KnownPod): string {
  return `${ref.kind.toLowerCase()} ${ref.name} -n ${ref.namespace}`
}
