// Queries the names of Services in the cluster DNS of both sides of a diff.

import { type Listener, queryOf, rrType } from '@kubewire/dns-core'
import { rcodeName } from '@kubewire/dns-core/internal'
import { deepEqual, refOf, type Service, snapshotOf, sortedObjects } from '@kubewire/kube-model'
import { clusterZoneOf } from '../../cluster/corefile.ts'
import { createClusterDns, withServiceNamespaces } from '../../cluster/dns-server.ts'
import { samplePodAddress } from '../../cluster/networks.ts'
import type { SimulatedCluster } from '../../cluster/resolve-cluster.ts'
import type { AccessAnswer } from './answer.ts'

interface LostName {
  readonly service: Service
  readonly name: string
  readonly oldAnswer: AccessAnswer
  readonly newAnswer: AccessAnswer
}

/** Every cluster has this Service, so it stands for the others in a repository that has only the Corefile. */
const apiServerService: Service = {
  kind: 'Service',
  metadata: { namespace: 'default', name: 'kubernetes' },
  spec: { clusterIP: '10.96.0.1', clusterIPs: ['10.96.0.1'], ports: [{ port: 443 }] },
}

/** Returns the Services of both sides whose name has an address only on the old side. */
export function findLostNames(before: SimulatedCluster, after: SimulatedCluster): readonly LostName[] {
  // The kubernetes plugin can select objects by label, so with a declared Corefile any change may lose a name.
  const isUnchanged = deepEqual(before.dns().runnable, after.dns().runnable) && !after.doubts.dnsOutage()
  if (isUnchanged && !after.dns().runnable.text.includes('labels')) return []
  const kept = sortedObjects(after.input.snapshot.services).filter(
    ({ metadata, spec }) =>
      spec?.type !== 'ExternalName' && before.input.snapshot.services.get(metadata?.name ?? '', metadata?.namespace),
  )
  const services = kept.length > 0 ? kept : [apiServerService]
  const oldZone = clusterZoneOf(before.dns().runnable)
  // The domain of the default Corefile is a guess, so a difference from it is no change.
  const newZone = before.dns().source && after.dns().source ? oldZone : clusterZoneOf(after.dns().runnable)
  const [oldAnswers, newAnswers] = [queryServices(before, services, oldZone), queryServices(after, services, newZone)]
  return services.flatMap((service, index) => {
    const [oldAnswer, newAnswer] = [oldAnswers[index], newAnswers[index]]
    const isLost = oldAnswer?.outcome === 'admitted' && newAnswer?.outcome === 'not-admitted'
    return isLost ? { service, name: nameOf(service, oldZone), oldAnswer, newAnswer } : []
  })
}

const nameOf = ({ metadata }: Service, zone: string): string => `${metadata?.name}.${metadata?.namespace}.svc.${zone}`

function queryServices(
  { input, dns, networks, doubts }: SimulatedCluster,
  services: readonly Service[],
  zone: string,
): readonly AccessAnswer[] {
  const { runnable, source } = dns()
  const outage = doubts.dnsOutage()
  if (outage)
    return services.map((service) => ({
      outcome: 'not-admitted',
      text: `gets no reply: ${outage.what}`,
      objects: [outage.object ?? [], refOf(service, 'Service')].flat(),
    }))
  const snapshot = { ...input.snapshot, services: snapshotOf([apiServerService, ...input.snapshot.services]).services }
  const { server } = createClusterDns(withServiceNamespaces(snapshot), runnable)
  try {
    const listeners = server.listeners.filter(({ scheme }) => scheme === 'dns')
    const listener = listeners.find(({ port }) => port === 53) ?? listeners[0]
    const configMaps = source ? [source, { ...source, name: 'coredns-custom' }] : []
    return services.map((service) => ({
      ...queryAddress(listener, nameOf(service, zone), samplePodAddress(networks())),
      objects: [...configMaps, refOf(service, 'Service')],
    }))
  } finally {
    server.close()
  }
}

function queryAddress(listener: Listener | undefined, name: string, address: string): AccessAnswer {
  const failure = (text: string): AccessAnswer => ({ outcome: 'not-admitted', text })
  for (const type of [rrType.A, rrType.AAAA]) {
    const answer = listener?.answer(queryOf(name, type, { client: { address, port: 53_000 } }))
    if (answer instanceof Promise) return failure('is forwarded to an upstream resolver')
    if (answer?.kind !== 'reply') return failure('gets no reply')
    if (answer.reply.answer.length > 0) return { outcome: 'admitted', text: 'resolves' }
    if (answer.reply.rcode !== 0) return failure(`gets ${rcodeName(answer.reply.rcode)}`)
  }
  return failure('has no address')
}
