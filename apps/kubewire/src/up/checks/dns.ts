// The DNS checks that `kubewire up` runs against its demo cluster. The names and addresses come from the manifests in
// examples/shop. When the demo has network namespaces, a client Pod queries the DNS Service's cluster IP, so each check
// also exercises kube-proxy's rules. A check with `isInTour` is also printed after startup, as a command to try.

import { type DemoCheck, reduceToSortedLines } from './check.ts'
import { dnsCheck } from './dns-check.ts'

const zone = 'cluster.local'
const responseCodeOnly = { comparesResponseCode: true }

/**
 * The arguments of `dnsCheck` are a title, the question (of type A by default), the expected output of `dig +short`,
 * and options. With `responseCodeOnly`, the expected output is the response code instead. `reduceToSortedLines` sorts
 * the records before they are compared.
 */
export const dnsChecks: readonly DemoCheck[] = [
  dnsCheck('a Service resolves to its cluster IP', [`tea.shop.svc.${zone}`, 'A'], '10.96.10.1', { isInTour: true }),
  dnsCheck('a dual-stack Service has an IPv6 address too', [`coffee.shop.svc.${zone}`, 'AAAA'], 'fd00:10:96::1003'),
  dnsCheck(
    'a single-stack Service has no records of the other IP family',
    [`tea.shop.svc.${zone}`, 'AAAA'],
    'NOERROR',
    responseCodeOnly,
  ),
  dnsCheck(
    'a named port has an SRV record',
    [`_http._tcp.tea.shop.svc.${zone}`, 'SRV'],
    `0 100 80 tea.shop.svc.${zone}.`,
    {
      isInTour: true,
    },
  ),
  dnsCheck('a cluster IP has a PTR record', ['1.10.96.10.in-addr.arpa', 'PTR'], `tea.shop.svc.${zone}.`),
  dnsCheck(
    'an ExternalName resolves to an external name',
    [`supplier.shop.svc.${zone}`, 'A'],
    'supplier.example.org.\n203.0.113.200',
    {
      isInTour: true,
    },
  ),
  dnsCheck(
    'an ExternalName resolves to another Service',
    [`teahouse.shop.svc.${zone}`, 'A'],
    `tea.shop.svc.${zone}.\n10.96.10.1`,
  ),
  dnsCheck('a headless Service resolves to its ready endpoints', [`db.data.svc.${zone}`], '10.244.1.91\n10.244.2.91', {
    ...reduceToSortedLines,
    isInTour: true,
  }),
  dnsCheck('an endpoint of a headless Service has its own record', [`db-1.db.data.svc.${zone}`], '10.244.2.91'),
  dnsCheck('an endpoint that is not ready has no record', [`db-2.db.data.svc.${zone}`], 'NXDOMAIN', responseCodeOnly),
  dnsCheck(
    'publishNotReadyAddresses publishes endpoints that are not ready',
    [`db-2.db-peers.data.svc.${zone}`],
    '10.244.1.92',
  ),
  dnsCheck('a Service that does not exist is NXDOMAIN', [`nobody.shop.svc.${zone}`], 'NXDOMAIN', responseCodeOnly),
  dnsCheck('queries work over TCP', [`tea.shop.svc.${zone}`, 'A'], '10.96.10.1', { usesTcp: true }),
  dnsCheck('an IP-based Pod name resolves', [`10-244-1-200.shop.pod.${zone}`], '10.244.1.200'),
]
