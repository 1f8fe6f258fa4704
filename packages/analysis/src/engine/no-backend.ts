// Explains why a Service port has no ready endpoint: a wrong selector, a workload without Pods, a Pod that is not
// ready, or a mismatched port name. Used by `explain` and `--probe`.

import { type KubeObject, type ObjectRef, printRef, refOf, type Service, type ServicePort } from '@kubewire/kube-model'
import { completenessAdvice } from '../input/completeness.ts'
import { declaredPorts, type KnownPod, whyNoNamedPort } from '../input/pod-index.ts'
import { printLabels, selectorMiss } from '../input/selector-miss.ts'
import { readyEndpoints, slicesOf } from '../input/slices-of.ts'
import { withField } from './edit.ts'
import type { ExplainContext } from './explain-context.ts'
import { fails, type Hop, unknown } from './hop.ts'

/**
 * Returns a failing hop (one step of the connection, with its verdict) that names the cause. The verdict is `unknown`
 * instead if the cause depends on Pods or EndpointSlices that the input may lack. The input is either manifest files or
 * a live cluster (`isCluster`), and `context.hasAll` tells whether it has all objects of a kind in a namespace.
 */
export function whyNoBackend(context: ExplainContext, service: Service, port?: ServicePort): Hop {
  const object = refOf(service, 'Service')
  const { namespace = 'default' } = object
  const { selector = {}, ports = [] } = service.spec ?? {}
  const unserved: UnservedPort = {
    context,
    service,
    port,
    object,
    namespace,
    what: `${printRef(object)} has no ready endpoint`,
    portField: `spec.ports[${port === undefined ? 0 : ports.indexOf(port)}]`,
  }
  if (Object.keys(selector).length === 0) return explainWithoutSelector(unserved)
  if (areSlicesUnreadable(unserved) && !context.hasAll('Pod', namespace))
    return unknownEndpointsHop(unserved, 'EndpointSlice', 'neither its EndpointSlices nor its Pods can be read')
  // A `KnownPod` is a real Pod or the Pod template of a workload. Its `ref.kind` says which.
  const selected = context.pods.select(namespace, { matchLabels: selector })
  const readyPod = selected.find(({ isReady }) => isReady)
  if (readyPod !== undefined) return explainReadyPod(unserved, readyPod)
  return explainUnreadyPods(unserved, selected) ?? explainSelector(unserved, selected.length > 0)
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
function unknownEndpointsHop({ context, object, namespace }: UnservedPort, kind: string, message: string): Hop {
  return unknown('backend', {
    what: `the endpoints of ${printRef(object)} are not known`,
    object,
    field: kind === 'Pod' ? 'spec.selector' : '',
    message,
    fix: completenessAdvice(context.input, kind, namespace),
  })
}

function areSlicesUnreadable({ context, namespace }: UnservedPort): boolean {
  return context.input.isCluster === true && !context.hasAll('EndpointSlice', namespace)
}

/** Explains a Service without a selector, for which Kubernetes creates no EndpointSlices. */
function explainWithoutSelector(unserved: UnservedPort): Hop {
  const { context, service, port, object, namespace, what, portField } = unserved
  const slices = slicesOf(context.snapshot, service)
  if (slices.length === 0 && !context.hasAll('EndpointSlice', namespace))
    return unknownEndpointsHop(
      unserved,
      'EndpointSlice',
      'it has no selector, and its EndpointSlices are not in the input',
    )
  return readyEndpoints(slices).length > 0
    ? fails('backend', {
        what,
        object,
        field: `${portField}.name`,
        message: `no EndpointSlice has a port named "${port?.name ?? ''}"`,
        fix: 'give the port the same name in both',
      })
    : fails('backend', {
        what,
        object,
        field: 'spec.selector',
        message: 'it has no selector and no ready endpoint in an EndpointSlice',
        fix: 'add a selector or an EndpointSlice',
      })
}

/** Explains why a selected, ready Pod is not an endpoint: usually it lacks the named target port. */
function explainReadyPod(unserved: UnservedPort, readyPod: KnownPod): Hop {
  const { service, port, object, what, portField } = unserved
  const portsOfProtocol = declaredPorts(readyPod).filter(({ protocol }) => protocol === (port?.protocol ?? 'TCP'))
  const names = portsOfProtocol.flatMap(({ name }) => name ?? [])
  if (typeof port?.targetPort === 'string' && !names.includes(port.targetPort)) {
    const { targetPort, protocol = 'TCP' } = port
    let fix = "use the port's number, or name the container's port"
    if (names.length > 0) fix = `use one of its port names (${names.join(', ')}) or a number`
    else if (declaredPorts(readyPod).some(({ name }) => name === targetPort))
      fix = `declare the container's port with protocol: ${protocol}, or use its number`
    return fails('backend', {
      what,
      object,
      field: `${portField}.targetPort`,
      message: `${printRef(readyPod.ref)} ${whyNoNamedPort(readyPod, targetPort, protocol)}`,
      fix,
      // `explain` applies each of `edits` in memory, to verify the fix before it suggests it.
      edits: (names.length === 1 ? names : []).map((name) => ({
        text: `use its port name ${name}, or a number`,
        object: withField(service, `${portField}.targetPort`, name),
      })),
    })
  }
  if (areSlicesUnreadable(unserved))
    return unknownEndpointsHop(unserved, 'EndpointSlice', 'its EndpointSlices cannot be read')
  // For a real Pod, the EndpointSlices disagree with it, for example because they are out of date. For a workload,
  // readiness was only assumed, so the missing endpoint is taken to mean that none of its Pods is ready.
  if (readyPod.ref.kind === 'Pod')
    return fails('backend', {
      what,
      object,
      message: `${printRef(readyPod.ref)} is ready and selected, but no EndpointSlice lists it for this port and address family`,
      fix: "check the EndpointSlice controller, and the Service's ipFamilies",
    })
  return fails('backend', {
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
    return fails('backend', {
      what,
      object: pod.ref,
      field: 'status',
      message: `the Pod is not ready: ${stateOf(pod.object)}`,
      fix: `see kubectl describe ${kubectlTarget(pod)}, and its logs`,
    })
  const [workload] = selected
  if (workload === undefined) return undefined
  if ((workload.object as { spec?: { replicas?: number } }).spec?.replicas === 0)
    return fails('backend', {
      what,
      object: workload.ref,
      field: 'spec.replicas',
      message: 'it is scaled to 0',
      fix: 'scale it up',
    })
  if (context.input.isCluster && context.hasAll('Pod', namespace))
    return fails('backend', {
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
function explainSelector(unserved: UnservedPort, selectsWorkload: boolean): Hop {
  const { context, service, object, namespace, what } = unserved
  const { selector = {} } = service.spec ?? {}
  // The workload that comes closest to matching the selector, with a corrected selector if there is one.
  const nearMatch = selectorMiss(context.pods, service)
  const message = `the selector ${printLabels(selector)} matches no Pod${nearMatch ? `; ${nearMatch.text}` : ''}`
  const corrected = nearMatch?.selector
  // An empty corrected selector would match every Pod, so suggest labelling the workload instead.
  const isUnlabelled = corrected !== undefined && Object.keys(corrected).length === 0
  const edits =
    corrected === undefined || isUnlabelled
      ? []
      : [{ text: `select ${printLabels(corrected)}`, object: withField(service, 'spec.selector', corrected) }]
  // A near match in the same namespace without a corrected selector means that the differing label is probably set at
  // run time, such as a database's `role`.
  const isSetAtRunTime = nearMatch !== undefined && corrected === undefined && nearMatch.pod.namespace === namespace
  // A label that is set at run time shows only on a real Pod object. Without one, the result is unknown.
  const hasRealPods = context.input.isCluster || (nearMatch?.pod.ref.kind === 'Pod' && context.hasAll('Pod', namespace))
  if (isSetAtRunTime && !hasRealPods)
    return unknown('backend', {
      what: `the endpoints of ${printRef(object)} are not known`,
      object,
      field: 'spec.selector',
      message: `${message}, but such labels are often set at run time`,
      fix: 'ask a cluster',
    })
  // The failure is certain if the input has all Pods, or if the near match is clearly the intended workload.
  if (context.hasAll('Pod', namespace) || (nearMatch?.isCertain && !selectsWorkload)) {
    let fix = 'correct the selector, or deploy the Pods'
    if (nearMatch && isUnlabelled) fix = `label ${printRef(nearMatch.pod.ref)} with ${printLabels(selector)}`
    else if (isSetAtRunTime) fix = 'check what sets that label at run time'
    return fails('backend', { what, object, field: 'spec.selector', message, fix, edits })
  }
  // The Pods cannot be read, but the cluster's EndpointSlices show that there is no ready endpoint.
  if (context.input.isCluster && slicesOf(context.snapshot, service).length > 0)
    return fails('backend', {
      what,
      object,
      field: 'spec.selector',
      fix: `to see why, ${completenessAdvice(context.input, 'Pod', namespace)}`,
    })
  return unknownEndpointsHop(unserved, 'Pod', `${message}; an operator or another repository may create its Pods`)
}

/** Returns the kubectl arguments that name a Pod or workload, such as `deployment tea -n shop`. */
function kubectlTarget({ ref }: KnownPod): string {
  return `${ref.kind.toLowerCase()} ${ref.name} -n ${ref.namespace}`
}

interface PodStatus {
  readonly phase?: string
  readonly conditions?: readonly {
    readonly type?: string
    readonly status?: string
    readonly reason?: string
    readonly message?: string
  }[]
  readonly initContainerStatuses?: PodStatus['containerStatuses']
  readonly containerStatuses?: readonly {
    readonly name?: string
    readonly ready?: boolean
    readonly state?: {
      readonly running?: object
      readonly waiting?: { readonly reason?: string }
      readonly terminated?: { readonly reason?: string }
    }
  }[]
}

/** Describes why a Pod is not ready, in terms similar to kubectl's. */
export function stateOf(pod: KubeObject): string {
  if (pod.metadata?.deletionTimestamp !== undefined) return 'it is terminating'
  const {
    phase = 'Pending',
    conditions = [],
    initContainerStatuses = [],
    containerStatuses = [],
  } = (pod as { status?: PodStatus }).status ?? {}
  const { name, state } = [...initContainerStatuses, ...containerStatuses].find(({ ready }) => ready !== true) ?? {}
  const reason = state?.waiting?.reason ?? state?.terminated?.reason
  if (reason !== undefined) return `container ${name} is in ${reason}`
  if (state?.running !== undefined) return `container ${name} is running, but its readiness probe does not pass`
  const failed = conditions.find(({ status }) => status === 'False')
  return [`its phase is ${phase}`, failed?.reason, failed?.message].filter(Boolean).join(': ')
}
