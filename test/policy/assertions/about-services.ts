// Connections to every address of each Service, and the assertions that a user could write about what they found.

import { demoNetwork } from '../../../apps/kubewire/src/up/plan.ts'
import type { Assertion } from './evaluate.ts'

const addressOfClient = {
  client: demoNetwork.clientPodIps[0],
  outside: demoNetwork.externalClientAddresses[0].replace(/\/.*/, ''),
}

/** Returns the connections to port 80 of a Service, by each way in which it might be exposed. */
export function connectionsTo(service) {
  const { metadata, spec, status } = service
  const { nodePort } = spec.ports[0]
  const connection = (way, client, host, port = 80) => ({ service, way, client, host, port, path: '/', headers: {} })
  return [
    connection('name', 'client', `${metadata.name}.${metadata.namespace}.svc.cluster.local`),
    ...(spec.externalIPs ?? []).map((ip) => connection('external IP', 'outside', ip)),
    ...(status?.loadBalancer.ingress ?? []).map(({ ip }) => connection('LoadBalancer', 'outside', ip)),
    ...(nodePort ? [connection('NodePort', 'outside', demoNetwork.apiAddress, nodePort)] : []),
  ]
}

/** `found` has the endpoints that answered, and `address` is what the client connected to. */
export function aboutServiceConnection({
  service: { metadata, spec },
  way,
  client,
  host,
  port,
  found,
  address,
}): readonly Assertion[] {
  const endpoints = found.filter((one) => one !== 'fails')
  const reaches = endpoints.length > 0
  const from = client === 'client' ? 'pod/tea/toolbox' : addressOfClient.outside
  const name = `svc/${metadata.namespace}/${metadata.name}`
  const flow = {
    from: { kind: client === 'client' ? 'pod' : 'external', ip: addressOfClient[client] },
    to: { ip: address, port, protocol: 'TCP' },
  }
  const assertions = []
  if (way === 'name')
    assertions.push(
      { matcher: 'toAnswer', args: [`${host}. A`, name], isTrue: address === spec.clusterIP },
      { key: 'queries', item: { q: `${host}. A`, expect: { rcode: 'NXDOMAIN' } }, isTrue: address === undefined },
    )
  // The demo has one node, so it cannot show that another node would have accepted the connection.
  if (reaches || client === 'client' || (spec.externalTrafficPolicy !== 'Local' && way !== 'NodePort'))
    assertions.push({ explain: [`${host}:${port}`, `--from=${from}`], isTrue: reaches })
  if (reaches) {
    assertions.push(
      { matcher: 'toDeliver', args: [from, `${address}:${port}`, endpoints.join(' ')], isTrue: true },
      ...['reject', 'drop'].map((verdict) => ({ key: 'flows', item: { ...flow, expect: { verdict } }, isTrue: false })),
      { matcher: 'toIsolate', args: [from, name], isTrue: false },
      { key: 'isolated', item: { from, to: name }, isTrue: false },
    )
  }
  // The name of a LoadBalancer Service does not stand for its node ports.
  if (reaches && (way !== 'NodePort' || spec.type === 'NodePort'))
    assertions.push(
      { matcher: 'toReach', args: [from, `${name}:80`], isTrue: true },
      { key: 'connections', item: { from, to: `${name}:80`, expect: { verdict: 'fails' } }, isTrue: false },
    )
  return assertions.map((assertion) => ({ ...assertion, evidence: { way, found, spec } }))
}
