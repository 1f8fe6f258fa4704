import { expect, it } from 'vitest'
import { planIpSetCleanup, planIpvsCleanup } from './cleanup.ts'

it('deletes IPv4 and IPv6 virtual servers, except excluded and firewall-mark ones', () => {
  const saved = `-A -t 10.96.0.1:443 -s rr
-a -t 10.96.0.1:443 -r 192.0.2.10:6443 -m -w 1
-A -u [fd00::a]:53 -s rr -p 10800
-A --sctp-service 192.0.2.11:30080 -s rr
-A -t 198.51.100.7:6443 -s rr
-A -f 7 -s wlc
`
  expect(planIpvsCleanup(saved, ['198.51.100.0/24'])).toBe(
    '-D -t 10.96.0.1:443\n-D -u [fd00::a]:53\n-D --sctp-service 192.0.2.11:30080\n',
  )
})

it('destroys only the ipsets of IPVS mode', () => {
  expect(
    planIpSetCleanup('KUBE-CLUSTER-IP\ncali40all-ipam-pools\nKUBE-SRC-ABCD\nKUBE-6-LOAD-BALANCER-SOURCE-CID\n'),
  ).toBe('destroy KUBE-CLUSTER-IP\ndestroy KUBE-6-LOAD-BALANCER-SOURCE-CID\n')
})
