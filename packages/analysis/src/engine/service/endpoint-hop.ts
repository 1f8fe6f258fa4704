// The `endpoint` step of `explain`, which handles the Pod or address that receives a connection. If it is an ingress
// controller, the path continues. Otherwise the step checks whether anything is likely to listen on the port.
//
// A hop's stage is `backend` for the receiving process, or `ingress` for the NetworkPolicies in front of it.

import { joinHostPort, type Labels, printRef, refOf } from '@kubewire/kube-model'
import { invalidField, missingObject, unsimulated, withNeeds } from '../../cluster/doubt-reason.ts'
import type { KnownPod } from '../../input/known-pods.ts'
import { declaredPorts, mentionsPort, probablyLacksPort } from '../../input/pod-ports.ts'
import { printLabels } from '../../input/selector-miss.ts'
import { runsSameProgram, splitSelectedPodsByPort } from '../../input/stray-pods.ts'
import { type Flow, policyRulesOf } from '../../policy/network-policy.ts'
import { printPeer } from '../clients/peers.ts'
import { withField } from '../edit.ts'
import { type ExplainContext, noteAssumption } from '../explain-context.ts'
import { type EngineHop, type Hop, type HopProblem, passingHop, unknownHop } from '../hop.ts'
import type { ServiceCall, StepInputs, StepPlan } from '../plan.ts'
import { planBeyondEndpoint } from '../web/controller-service.ts'
import { describeUnreadyPod } from './pod-state.ts'
import { findPortByNumber } from './service-addresses.ts'

/**
 * Handles the arrival at one Pod or address, after the NetworkPolicy checks. Returns hops or the steps to follow next,
 * and records a known final destination in `context.reachedBackends`. `call` is the connection to a Service that led
 * here, if there was one.
 */
export function runEndpointStep(context: ExplainContext, { flow, call }: StepInputs['endpoint']): StepPlan {
  const { to, port, protocol } = flow
  const pod = to.kind === 'pod' ? to.pod : undefined
  // A peer of kind `unseen` is a Pod that is not in the input.
  const unknownHops = to.kind === 'unseen' && call ? unseenPodPolicyHops(context, flow, call) : []
  // The further steps if the endpoint is a controller, or an empty plan for a DNS Pod. Undefined for a final backend.
  const onwardPlan = planBeyondEndpoint(context, pod, call?.endpointRole)
  if (onwardPlan !== undefined) return [...unknownHops, ...onwardPlan]
  if (pod === undefined && call === undefined)
    return [
      unknownHop('backend', {
        what: `no Service or Pod in the input has ${to.ip?.text ?? 'that name'}, so what answers on ${protocol} ${port} is not known`,
        reason: unsimulated('upstream'),
        fix: 'try the connection; if it is served by this cluster, add its manifests to the input',
      }),
    ]
  context.reachedBackends.push({
    ...(call && { service: refOf(call.service, 'Service') }),
    ...(pod && { workload: pod.ref }),
    port,
  })
  if (pod !== undefined) return [checkPodListens(context, pod, flow, call)]
  return unknownHops.length > 0
    ? unknownHops
    : [passingHop('backend', `the ready endpoint ${joinHostPort(to.ip?.text ?? '', port)}`)]
}

/** Returns an `unknown` hop if a NetworkPolicy may select an endpoint whose Pod is not in the input. */
function unseenPodPolicyHops(context: ExplainContext, { to }: Flow, { service }: ServiceCall): readonly Hop[] {
  const { namespace } = refOf(service)
  const policy = context.policies.all.find(
    (one) => one.metadata?.namespace === namespace && policyRulesOf(one, 'ingress'),
  )
  // `inputHasAll` is false if the input may lack some of the namespace's policies.
  const mayHaveUnreadPolicy = context.input.isCluster && !context.inputHasAll('NetworkPolicy', namespace)
  if (policy === undefined && !mayHaveUnreadPolicy) return []
  return [
    unknownHop('ingress', {
      what: `${policy ? printRef(refOf(policy)) : 'a NetworkPolicy'} may select ${printPeer(to)}, whose labels are not known`,
      object: policy && refOf(policy),
      reason: missingObject({ ...refOf(service), kind: 'Pod' }),
      fix: `it needs the Pods and policies of namespace ${namespace}`,
    }),
  ]
}

/**
 * Checks whether the Pod is likely to listen on the port. Manifests cannot prove that it does not, so the verdict is
 * never `fails`.
 */
function checkPodListens(context: ExplainContext, pod: KnownPod, flow: Flow, call: ServiceCall | undefined): Hop {
  const { from, port } = flow
  const name = printRef(pod.ref)
  const isUnreadyPod = pod.ref.kind === 'Pod' && !pod.isReady
  const bypassesReadiness = call === undefined || call.service.spec?.publishNotReadyAddresses
  if (isUnreadyPod && bypassesReadiness)
    return unknownHop('backend', {
      what: `${name} gets the connection but is not ready: ${describeUnreadyPod(pod.object)}`,
      object: pod.ref,
      field: 'status',
      reason: invalidField('status'),
      fix: 'see its events and logs',
    })
  const isSelf = from.kind === 'pod' && from.pod === pod && call === undefined
  if (isSelf && declaredPorts(pod).length === 0)
    return unknownHop('backend', {
      what: `the connection stays in ${name}, which declares no port`,
      object: pod.ref,
      reason: invalidField('ports'),
      fix: 'to call another Pod, use the name of its Service',
    })
  const loopbackFlag = isSelf ? undefined : loopbackArgument(pod, port)
  if (loopbackFlag !== undefined)
    return unknownHop('backend', {
      what: `${name} is started with ${loopbackFlag}, so it may listen on loopback only`,
      object: pod.ref,
      reason: invalidField('args'),
      fix: 'make it listen on 0.0.0.0',
    })
  return checkDeclaredPort(context, pod, flow, call)
}

/**
 * Compares the connection's port with the ports that the Pod declares. The verdict is `unknown` if the Pod seems to
 * lack the port, or the Service seems to select the Pod by mistake.
 */
function checkDeclaredPort(
  context: ExplainContext,
  pod: KnownPod,
  { port, protocol }: Flow,
  call: ServiceCall | undefined,
): EngineHop {
  const name = printRef(pod.ref)
  const need = `a process on ${protocol} port ${port}`
  const selectorProblem = call && wideSelectorProblem(context, pod, port, call)
  // `probablyLacksPort` is true only if the Pod declares other application ports and its spec does not mention this
  // one. It is false for a Pod that declares no port.
  if (selectorProblem === undefined && !probablyLacksPort(pod, port)) {
    if (!declaredPorts(pod).some((one) => one.port === port))
      noteAssumption(
        context,
        'backend',
        [pod.ref],
        `${name} does not declare port ${port}; it is assumed to listen there`,
      )
    const premise = { subject: 'port', assumed: mentionsPort(pod, port) ? [] : [need] } as const
    return { ...passingHop('backend', `${name}, ${protocol} port ${port}`, [pod.ref]), premise }
  }
  const declared = [...new Set(declaredPorts(pod).map((one) => one.port))].join(', ')

  return unknownHop('backend', {
    what: `the connection goes to port ${port} of ${name}, which declares ${declared === '' ? 'no port' : `only ${declared}`}`,
    ...((call && targetPortField(call, protocol)) ?? { object: pod.ref }),
    // This differs from the assumption's need, so that `diff` reports an assumption that becomes a doubt.
    reason: withNeeds(invalidField(selectorProblem ? 'spec.selector' : 'targetPort'), `${need}, which is not declared`),
    fix: `unless the process also listens on ${port}, use ${declared}; if it does, declare the port`,
    // A selector that is too wide is the likelier cause, so it overrides the field and the fix.
    ...selectorProblem,
  })
}

/** Returns the `targetPort` field of the Service port that was called, if the Service has that port. */
function targetPortField(
  { service, port }: ServiceCall,
  protocol: string,
): Pick<HopProblem, 'object' | 'field'> | undefined {
  const servicePort = findPortByNumber(service, port, protocol)
  if (servicePort === undefined) return undefined
  return {
    object: refOf(service, 'Service'),
    field: `spec.ports[${service.spec?.ports?.indexOf(servicePort)}].targetPort`,
  }
}

/**
 * Attributes a missing port to the Service's selector if other selected Pods do have the port, and suggests narrower
 * selectors.
 */
function wideSelectorProblem(
  { pods }: ExplainContext,
  podWithoutPort: KnownPod,
  port: number,
  { service }: ServiceCall,
): Partial<HopProblem> | undefined {
  const { selector = {} } = service.spec ?? {}
  const { podsWithPort, podsWithoutPort } = splitSelectedPodsByPort(pods, service, port)
  const [first] = podsWithPort
  if (first === undefined || !podsWithoutPort.includes(podWithoutPort)) return undefined
  // Declaring ports is optional. A Pod that runs the same program without declaring any, such as a canary, is assumed
  // to listen like the others.
  if (
    !probablyLacksPort(podWithoutPort, port) &&
    podsWithPort.some((pod) => runsSameProgram(podWithoutPort, pod, port))
  )
    return undefined
  const narrowerSelectors: readonly Labels[] = Object.entries(first.labels)
    .filter(
      ([key, value]) =>
        podWithoutPort.labels[key] !== value && podsWithPort.every(({ labels }) => labels[key] === value),
    )
    // Skip labels that change with each rollout or replica.
    .filter(([key]) => !/hash|revision|pod-name|pod-index/.test(key))
    .map(([key, value]) => ({ ...selector, [key]: value }))
  return {
    field: 'spec.selector',
    message: `it selects ${printRef(podWithoutPort.ref)} as well as ${printRef(first.ref)}, which has port ${port}`,
    fix: `unless both listen on ${port}, select only ${printRef(first.ref)}`,
    candidateFixes: narrowerSelectors.map((labels) => ({
      instruction: `unless both listen on ${port}, select ${printLabels(labels)}`,
      changedObject: withField(service, 'spec.selector', labels),
    })),
  }
}

/**
 * Returns the command-line argument that binds the port to loopback, such as `--bind 127.0.0.1`. Searches the container
 * that declares the port, or the Pod's only container.
 */
function loopbackArgument({ spec: { containers = [] } }: KnownPod, port: number): string | undefined {
  const owners = containers.filter(
    ({ ports }) => containers.length === 1 || ports?.some((one) => one.containerPort === port),
  )
  const commandLine = owners.flatMap(({ command = [], args = [] }) => [command, args].flat()).join(' ')
  const flag = '--?(?:b|bind|bind[-_](?:ip|addr|address)|host|listen|listen[-_](?:addr|address)|addr|address|ip)'
  const loopback = '(?:127\\.0\\.0\\.1|localhost|\\[?::1\\]?)'
  return new RegExp(`(?<=^|\\s)${flag}[= ]${loopback}(?::${port})?(?=\\s|$)`).exec(commandLine)?.[0]
}
