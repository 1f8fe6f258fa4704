// Lists the records of the CoreDNS plugin k8s_gateway, so that `diff` can compare them before and after a change. The
// plugin's zones cannot be enumerated, so a simulated DNS server is queried for the hostnames of Ingresses, Gateway API
// routes, Services and Nodes.

import { type DnsServer, queryOf, rrType } from '@kubewire/dns-core'
import { isUnder, printRecord } from '@kubewire/dns-core/internal'
import type { ClusterSnapshot } from '@kubewire/kube-model'
import { gatewayRoutesOf } from '../../input/gateway-input.ts'
import type { ObservedEffect } from '../report/effect.ts'

/**
 * Returns one effect (a name with its addresses, which `diff` compares) for each hostname in the plugin's zones. A
 * hostname without an address is included, because addresses come from `status`, which manifests lack.
 */
export function k8sGatewayEffects({ listeners }: DnsServer, snapshot: ClusterSnapshot): readonly ObservedEffect[] {
  const effects = new Map<string, ObservedEffect>()
  for (const listener of listeners) {
    const zones = listener.blocks
      .flatMap(({ plan }) => plan.plugins.filter(({ definition }) => definition.name === 'k8s_gateway'))
      .flatMap(({ config }) => (config as { readonly zones?: readonly string[] } | undefined)?.zones ?? [])
    for (const zone of zones)
      for (const hostname of declaredHostnames(snapshot)) {
        const isInZone = isUnder(zone, `${hostname}.`)
        // A name outside the zone, such as a Service's `name.namespace`, is tried with the zone appended, and is kept
        // only if it resolves.
        const subject = isInZone ? `${hostname}.` : `${hostname}.${zone}`
        const records = [rrType.A, rrType.AAAA].flatMap((type) => {
          // Only a forwarded query returns a promise, and offline nothing is forwarded.
          const answer = listener.answer(queryOf(subject, type))
          return answer instanceof Promise || answer.kind !== 'reply' ? [] : answer.reply.answer
        })
        // The columns of a printed record are name, TTL, class, type and data. The data is the address.
        const addresses = new Set(records.map((record) => printRecord(record, '\t').split('\t')[4]))
        const answer = [...addresses].sort().join(', ') || 'no address'
        if (isInZone || addresses.size > 0) effects.set(subject, { subject, question: 'k8s_gateway', answer })
      }
  }
  return [...effects.values()]
}

/** Returns the names that the objects may publish, in lower case and without a final dot. */
function declaredHostnames(snapshot: ClusterSnapshot): ReadonlySet<string> {
  const hostnames = [
    ...[...snapshot.ingresses].flatMap(({ spec }) => spec?.rules?.map(({ host }) => host) ?? []),
    ...gatewayRoutesOf(snapshot).flatMap(({ spec }) => spec?.hostnames ?? []),
    ...[...snapshot.services].flatMap(({ metadata: { name, namespace, annotations } = {} }) => [
      `${name}.${namespace}`,
      ...['coredns.io', 'external-dns.kubernetes.io', 'external-dns.alpha.kubernetes.io'].flatMap((prefix) =>
        annotations?.[`${prefix}/hostname`]?.split(','),
      ),
    ]),
    ...[...snapshot.nodes].flatMap(({ status }) => status?.addresses?.find(({ type }) => type === 'Hostname')?.address),
  ]
  const normalized = hostnames.map((hostname) => (hostname ?? '').trim().toLowerCase().replace(/\.$/, ''))
  return new Set(normalized.filter((hostname) => hostname !== ''))
}
