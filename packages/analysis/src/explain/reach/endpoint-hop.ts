import { joinHostPort, printRef, refOf } from '@kubewire/kube-model'
import { declaredPorts, type KnownPod, lacksPort } from '../../input/pod-index.ts'
import { type Flow, rulesOf } from '../../policy/network-policy.ts'
import { andThen, type Hop, passes, unknown } from './hop.ts'
import { stateOf } from './no-backend.ts'
import { policyHops } from './policy-hop.ts'
import { nameOf, type Scene } from './scene.ts'
import type { ServiceCall } from './service-endpoints.ts'

/** The policies and the port of one Pod or address. */
export function callEndpoint(
  scene: Scene,
  flow: Flow,
  call?: Pick<ServiceCall, 'service' | 'port' | 'onward' | 'via'>,
): readonly Hop[] {
  const { from, to, port, protocol } = flow
  // A Pod cannot block itself. Through a Service, plugins differ.
  const isSelf = from.kind === 'pod' && to.kind === 'pod' && from.pod === to.pod
  const policies =
    isSelf && (call === undefined || call.service.spec?.clusterIP === 'None') ? [] : policyHops(scene, flow, call?.port)
  return andThen(policies, () => {
    if (to.kind === 'pod') return call?.onward?.(to.pod) ?? [podHop(scene, to.pod, flow, call)]
    const namespace = call?.service.metadata?.namespace
    const mayBePod = to.kind === 'unseen' && namespace !== undefined
    const policy = mayBePod
      ? scene.policies.all.find((one) => one.metadata?.namespace === namespace && rulesOf(one, 'ingress'))
      : undefined
    if (policy !== undefined || (mayBePod && scene.input.isCluster && !scene.knows('NetworkPolicy', namespace))) {
      const what = `${policy ? printRef(refOf(policy)) : 'a NetworkPolicy'} may select ${nameOf(to)}, whose labels are not known`
      return [
        unknown('ingress', {
          what,
          object: policy && refOf(policy),
          fix: `it needs the Pods and policies of namespace ${namespace}`,
        }),
      ]
    }
    if (call !== undefined)
      return (
        call.onward?.(undefined) ?? [passes('backend', `the ready endpoint ${joinHostPort(to.ip?.text ?? '', port)}`)]
      )
    const what = `no Service or Pod in the input has ${to.ip?.text ?? 'that name'}, so what answers on ${protocol} ${port} is not known`
    return [
      unknown('backend', {
        what,
        fix: 'try the connection; if it is served by this cluster, add its manifests to the input',
      }),
    ]
  })
}

function podHop(
  scene: Scene,
  pod: KnownPod,
  { port, protocol }: Flow,
  call: Pick<ServiceCall, 'service' | 'port'> | undefined,
): Hop {
  const name = printRef(pod.ref)
  if (!pod.isReady && pod.ref.kind === 'Pod' && (call === undefined || call.service.spec?.publishNotReadyAddresses))
    return unknown('backend', {
      what: `${name} gets the connection but is not ready: ${stateOf(pod.object)}`,
      object: pod.ref,
      field: 'status',
      fix: 'see its events and logs',
    })
  if (!lacksPort(pod, port)) {
    if (!declaredPorts(pod).some((one) => one.port === port))
      scene.notes.add(`${name} does not declare port ${port}; it is assumed to listen there`)
    return passes('backend', `${name}, ${protocol} port ${port}`, [pod.ref])
  }
  const declared = [...new Set(declaredPorts(pod).map((one) => one.port))].join(', ')
  const at = call?.service.spec?.ports?.findIndex((one) => one.port === call.port) ?? -1
  return unknown('backend', {
    what: `the connection goes to port ${port} of ${name}, which declares only ${declared}`,
    ...(call && at >= 0
      ? { object: refOf(call.service, 'Service'), field: `spec.ports[${at}].targetPort` }
      : { object: pod.ref }),
    fix: `unless the process also listens on ${port}, use ${declared}; if it does, declare the port`,
  })
}
