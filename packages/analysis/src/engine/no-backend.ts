// Explains why a Service port has no ready endpoint: a wrong selector, a workload without Pods, a Pod that is not
// ready, or a mismatched port name. Used by `explain` and `--probe`.

import { type KubeObject, type ObjectRef, printRef, refOf, type Service, type ServicePort } from '@kubewire/kube-model'
import { completenessAdvice } from '../input/completeness.ts'
import { declaredPorts, type KnownPod, whyNoNamedPort } from '../input/pod-index.ts'
import { findSelectorNearMatch, printLabels } from '../input/selector-miss.ts'
import { endpointSlicesOf, readyEndpoints } from '../input/slices-of.ts'
import { withField } from './edit.ts'
import type { ExplainContext } from './explain-context.ts'
import { failingHop, type Hop, unknownHop } from './hop.ts'

/**
 * Returns a failing hop (one step of the connection, with its verdict) that names the cause. The verdict is `unknownHop`
 * instead if the cause depends on Pods or EndpointSlices that the input may lack. The input is either manifest files or
 * a live cluster (`isCluster`), and `context.inputHasAll` tells whether it has all objects of a kind in a namespace.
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

/** Returns an `unknownHop` hop for a Service whose endpoints cannot be determined without the objects of this `kind`. */
function unknownEndpointsHop({ context, object, namespace }: UnservedPort, kind: string, message: string): Hop {
  return unknownHop('backend', {
    what: `the endpoints of ${printRef(object)} are not known`,
    object,
    field: kind === 'Pod' ? 'spec.selector' : '',
    message,
    fix: completenessAdvice(context.input, kind, namespace),
  })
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
  // An empty corrected selector would match every Pod, so suggest labelling the workload instead.
  const isUnlabelled = correctedSelector !== undefined && Object.keys(correctedSelector).length === 0
  const candidateFixes =
    correctedSelector === undefined || isUnlabelled
      ? []
      : [
          {
            instruction: `select ${printLabels(correctedSelector)}`,
            changedObject: withField(service, 'spec.selector', correctedSelector),
          },
        ]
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
      fix: 'ask a cluster',
    })
  // The failure is certain if the input has all Pods, or if the near match is clearly the intended workload.
  if (context.inputHasAll('Pod', namespace) || (nearMatch?.isSelectorWrong && !selectsWorkload)) {
    let fix = 'correct the selector, or deploy the Pods'
    if (nearMatch && isUnlabelled) fix = `label ${printRef(nearMatch.pod.ref)} with ${printLabels(selector)}`
    else if (isSetAtRunTime) fix = 'check what sets that label at run time'
    return failingHop('backend', { what, object, field: 'spec.selector', message, fix, candidateFixes })
  }
  // The Pods cannot be read, but the cluster's EndpointSlices show that there is no ready endpoint.
  if (context.input.isCluster && endpointSlicesOf(context.snapshot, service).length > 0)
    return failingHop('backend', {
      what,
      object,
      field: 'spec.selector',
      fix: `to see why, ${completenessAdvice(context.input, 'Pod', namespace)}`,
    })
  return unknownEndpointsHop(unservedPort, 'Pod', `${message}; an operator or another repository may create its Pods`)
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
export function describeUnreadyPod(pod: KubeObject): string {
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
