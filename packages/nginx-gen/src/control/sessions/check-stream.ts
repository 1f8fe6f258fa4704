// Checks an open TCP or UDP session against the stream listeners, the stream ConfigMaps and SSL passthrough.

import { type ObjectRef, printRef } from '@kubewire/kube-model'
import { coveringHostnames } from '@kubewire/kube-model/gateway'
import { rangesOf } from '../../generate/nginx-conf/gateway-streams.ts'
import { checkAddress } from '../../read/annotations/admission.ts'
import { hostPattern, matchesHost } from '../../read/claims/name-pattern.ts'
import type { GatewayStream } from '../../read/model/gateway.ts'
import type { StreamOrigin, StreamSession } from '../../read/model/session.ts'
import type { Refusal } from './refusal.ts'
import type { SessionRules } from './session-rules.ts'

type Listener = Omit<GatewayStream, 'localPort'>

/** Why a stream would now be refused. */
export function checkStream(session: StreamSession, rules: SessionRules): Refusal | undefined {
  const { origin, protocol, port } = session
  if (origin === undefined) {
    const isListed = rules.streams.stream.some((one) => one.protocol === protocol && one.port === port)
    return isListed ? undefined : { cause: 'gone', object: undefined }
  }
  const { object } = origin
  const host = session.host.toLowerCase().replace(/\.$/, '')
  if (object.kind === 'Ingress') return passesThrough(object, host, rules) ? undefined : { cause: 'gone', object }
  const names = coveringHostnames(host)
  const listener = findListeners(session, rules).find(({ hosts }) =>
    hosts.some(({ hostname, route }) => names.includes(hostname) && route && printRef(route) === printRef(object)),
  )
  if (listener === undefined) return { cause: 'gone', object }
  if (rules.frame.gateway?.denied !== undefined) return { cause: 'denied', object: undefined }
  if (checkAddress({ ...rangesOf(listener, rules.frame), blocked: [] }, session.client) === 'denied')
    return { cause: 'address', object: listener.gateway }
  return checkGrant(origin, rules)
}

function passesThrough(ingress: ObjectRef, host: string, rules: SessionRules): boolean {
  return rules
    .serversOf(ingress)
    .some((server) => server.passthrough !== undefined && matchesHost(hostPattern(server.host), host))
}

/** On the shared address, several Gateways may pass names through. */
function findListeners({ protocol, port }: StreamSession, { frame, streams }: SessionRules): readonly Listener[] {
  const isUdp = protocol === 'UDP'
  const own = streams.gateway?.streams?.filter((one) => one.localPort === port && (one.protocol === 'UDP') === isUdp)
  const passed = frame.gateway?.passthrough?.filter((one) => (one.own?.localPort ?? frame.options.httpsPort) === port)
  return [...(own ?? []), ...(passed ?? [])]
}

/** The first hop of passthrough does not know which backend the second one chose, so all of them must lack their grant. */
function checkGrant({ object, service }: StreamOrigin, rules: SessionRules): Refusal | undefined {
  if (service !== undefined) return rules.permits(object, service) ? undefined : { cause: 'grant', object: service }
  const targets = rules.route(object)?.rules.flatMap((rule) => rule.targets) ?? []
  const isUngranted = targets.length > 0 && targets.every(({ lacksGrant }) => lacksGrant)
  return isUngranted ? { cause: 'gone', object } : undefined
}
