// `kubewire explain --probe` tests a real connection from a client. This file decides whether its DNS lookup worked
// and, if not, why. The result is a hop, one step of the report.
//
// In `PathObservations`, `clientPath` holds the planned checks and the addresses that the name should resolve to.
// `lookupResult` is the result of a separate DNS lookup, and `exchanges` are the client's request and its redirects.

import { parseIp, printRef } from '@kubewire/kube-model'
import type { ExplainContext } from '../engine/explain-context.ts'
import { failingHop, type Hop, inconclusiveHop, passingHop } from '../engine/hop.ts'
import type { PathObservations } from './observe.ts'
import { isConnected, isSuccess } from './read-output.ts'

/** Returns the `dns` hop, or undefined if the destination is not a name or the observations are inconclusive. */
export function diagnoseDnsLookup(context: ExplainContext, observations: PathObservations): Hop | undefined {
  // `clusterIpReply` is the result of connecting directly to the Service's cluster IP, which needs no DNS lookup.
  const { clientPath, lookupResult, exchanges, clusterIpReply } = observations
  const name = clientPath.lookupCheck?.address
  if (name === undefined) return undefined
  const reply = exchanges[0]?.reply
  if (lookupResult?.outcome === 'found') return diagnoseAddresses(name, lookupResult.addresses, observations)
  // A connection that was accepted or refused proves that the name resolved.
  if (isConnected(reply) || reply?.outcome === 'refused') return passingHop('dns', `${name} resolves`)
  // `silent` is a lookup timeout, and `dropped` a connection timeout. Some tools report the first as the second, so
  // `dropped` counts as a lookup timeout if the cluster IP accepts connections.
  const isTimeout = lookupResult?.outcome === 'silent' || (reply?.outcome === 'dropped' && isConnected(clusterIpReply))
  const hasFailed = isTimeout || lookupResult?.outcome === 'missing' || reply?.outcome === 'unresolved'
  if (!hasFailed) return undefined
  // The client `here` is the machine that runs `kubewire`, rather than a Pod.
  if (clientPath.client === 'here')
    return failingHop('dns', {
      what: `${name} does not resolve on this machine`,
      fix: `add a DNS record${clientPath.controller?.publishedAddresses[0] ? ` for ${clientPath.controller.publishedAddresses[0]}` : ''}, or pass --resolve ${name}:${clientPath.lookupCheck?.port}:ADDRESS`,
    })
  return diagnoseFailedLookupInPod(context, observations, name, isTimeout)
}

/** Reports whether a name outside the cluster DNS resolves to none of its ingress controller's published addresses. */
export function resolvesAwayFromController({ clientPath, lookupResult }: PathObservations): boolean {
  const published = clientPath.controller?.publishedAddresses ?? []
  const isPublicName = clientPath.expectedAddresses.length === 0
  // A load balancer may publish a host name instead, which cannot be compared.
  const publishesIps = published.length > 0 && published.every((one) => parseIp(one))
  return (
    isPublicName &&
    publishesIps &&
    lookupResult?.outcome === 'found' &&
    !lookupResult.addresses.some((one) => published.includes(one))
  )
}

/** Returns the hop for a successful lookup, by comparing the addresses that it found with the expected ones. */
function diagnoseAddresses(name: string, addresses: readonly string[], observations: PathObservations): Hop {
  const { clientPath, exchanges } = observations
  const what = `${name} resolves to ${addresses.slice(0, 3).join(', ')}`
  const reply = exchanges.at(-1)?.reply
  const expected = [...clientPath.expectedAddresses, ...(clientPath.service?.spec?.clusterIPs ?? [])]
  const isExpected = addresses.some((address) => expected.includes(address))
  if (clientPath.expectedAddresses.length > 0 && !isExpected) {
    const finding = {
      what: `${what}, not to ${clientPath.expectedAddresses[0]}`,
      object: clientPath.client === 'here' ? undefined : clientPath.client?.ref,
      fix: "check the client's /etc/hosts and search list, and the cluster's DNS",
    }
    const hasRequestFailed = reply !== undefined && !isSuccess(reply)
    return hasRequestFailed ? failingHop('dns', finding) : inconclusiveHop('dns', finding)
  }
  // A CDN or NAT may be in front of the controller, so a different address is a failure only if the connection to it
  // fails.
  if (resolvesAwayFromController(observations) && reply !== undefined && !isConnected(reply))
    return failingHop('dns', {
      what: `${what}, where nothing answers; ${clientPath.controller?.name} has ${clientPath.controller?.publishedAddresses.join(', ')}`,
      fix: 'point the name at the controller',
    })
  return passingHop('dns', what)
}

/** Explains why a Pod could not resolve `name`: another name server, a wrong search list, or else the cluster DNS. */
function diagnoseFailedLookupInPod(
  context: ExplainContext,
  { clientPath, lookupResult, clusterIpReply }: PathObservations,
  name: string,
  isTimeout: boolean,
): Hop {
  const { nameservers = [], searchDomains = [] } = lookupResult ?? {}
  const object = clientPath.client === 'here' ? undefined : clientPath.client?.ref
  const servers = `nameserver ${nameservers.join(', ') || 'unknown'}`
  const what = isTimeout
    ? `the lookup of ${name} gets no answer from ${servers}`
    : `${name} does not resolve with ${servers}`
  const dnsIp = context.snapshot.services.get('kube-dns', 'kube-system')?.spec?.clusterIP
  // A link-local name server is NodeLocal DNSCache, which counts as the cluster DNS.
  const usesOtherServer = nameservers.some((one) => one !== dnsIp && !one.startsWith('169.254.'))
  // Addresses are predicted only for a name that the cluster DNS should resolve.
  const isClusterName = clientPath.expectedAddresses.length > 0
  if (isClusterName && dnsIp !== undefined && usesOtherServer)
    return failingHop('dns', {
      what: `${what}; the cluster's DNS is ${dnsIp}`,
      object,
      field: 'spec.dnsPolicy',
      fix: "correct the Pod's dnsPolicy and dnsConfig, or the kubelet's clusterDNS",
    })
  // A short name such as `tea.shop` resolves only through a search domain such as `svc.cluster.local` in resolv.conf.
  const needsSearchList = isClusterName && !name.includes('.svc.')
  const lacksClusterDomains = !searchDomains.some((domain) => domain.startsWith('svc.'))
  if (!isTimeout && needsSearchList && lacksClusterDomains)
    return failingHop('dns', {
      what: `${what}, since the search list (${searchDomains.join(' ') || 'empty'}) lacks the cluster's domains`,
      object,
      field: 'spec.dnsConfig',
      fix: "use the Service's full name, or correct the search list",
    })
  return failingHop('dns', {
    what: `${what}${isConnected(clusterIpReply) ? ", although the Service's address accepts connections" : ''}`,
    object: { kind: 'Service', namespace: 'kube-system', name: 'kube-dns' },
    fix:
      isClusterName || isTimeout
        ? `the cause is beyond what was seen: check the logs of the DNS Pods, and that port 53 is open from ${object ? printRef(object) : 'the client'}`
        : "check the name, and the resolvers to which the cluster's DNS forwards",
  })
}
