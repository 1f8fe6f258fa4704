// The listings are shortened output of iptables-save 1.8.9 and nft 1.0.6.

import { expect, it } from 'vitest'
import { parseUdpFrontEnds } from './listed-front-ends.ts'

const iptables = `*filter
-A KUBE-SERVICES -d 10.96.0.12/32 -p udp -m comment --comment "shop/idle has no endpoints" -m udp --dport 53 -j REJECT
*nat
-A DOCKER -d 192.0.2.1/32 -p udp -m udp --dport 53 -j DNAT --to-destination 172.17.0.2
-A KUBE-NODEPORTS -p udp -m comment --comment "shop/dns:dns" -m udp --dport 30053 -j KUBE-EXT-A
-A KUBE-NODEPORTS -p tcp -m comment --comment "shop/web" -m tcp --dport 30080 -j KUBE-EXT-B
-A KUBE-SEP-A -p udp -m comment --comment "shop/dns:dns" -m udp -j DNAT --to-destination 10.244.1.5:5353
-A KUBE-SERVICES -d 10.96.0.10/32 -p udp -m comment --comment "shop/dns:dns cluster IP" -m udp --dport 53 -j KUBE-SVC-A
-A KUBE-SERVICES -d 10.96.0.80/32 -p tcp -m comment --comment "shop/web cluster IP" -m tcp --dport 80 -j KUBE-SVC-B
`
const ip6tables = `-A KUBE-NODEPORTS -p udp -m udp --dport 30053 -j KUBE-EXT-A
-A KUBE-SEP-A -p udp -m udp -j DNAT --to-destination [fd00:244::5]:5353
-A KUBE-SERVICES -d fd00:96::a/128 -p udp -m udp --dport 53 -j KUBE-SVC-A
`
const nftables = `table ip kube-proxy {
	map service-ips {
		elements = { 10.96.0.80 . tcp . 80 : goto service-B-shop/web/tcp/http,
			     10.96.0.10 . udp . 53 : goto service-A-shop/dns/udp/dns }
	}
	map service-nodeports {
		elements = { tcp . 30080 : goto external-B-shop/web/tcp/http,
			     udp . 30053 : goto external-A-shop/dns/udp/dns }
	}
	chain service-A-shop/dns/udp/dns {
		meta l4proto udp dnat to 10.244.1.5:5353
	}
}`
const flat = `table ip kube-proxy {
	map flat/endpoints-ips-udp {
		typeof ip daddr . udp dport . numgen random mod 2 : ip daddr . udp dport
		elements = { 10.96.0.10 . 53 . 10 : 10.244.1.5 . 5353 }
	}
	map flat/endpoints-ips-tcp {
		elements = { 10.96.0.80 . 80 . 0 : 10.244.1.8 . 8080 }
	}
	map flat/endpoints-nodeports-udp {
		typeof udp dport . numgen random mod 2 : ip daddr . udp dport
		elements = { 30054 . 0 : 10.244.1.6 . 5353,
			     30053 . 0 : 10.244.1.5 . 5353 }
	}
}`

it.each([
  ['iptables', iptables, ['10.96.0.10:53', 30_053], '10.244.1.5:5353'],
  ['ip6tables', ip6tables, ['[fd00:96::a]:53', 30_053], '[fd00:244::5]:5353'],
  ['nftables', nftables, ['10.96.0.10:53', 30_053], '10.244.1.5:5353'],
  ['the flat layout', flat, ['10.96.0.10:53', 30_054, 30_053], '10.244.1.5:5353'],
])('finds the UDP destinations in a listing of %s', (_name, listing, destinations, endpoint) => {
  const found = parseUdpFrontEnds(listing)
  expect([...found.keys()]).toEqual(destinations)
  expect(found.get(30_053)[0].servingEndpoints).toContain(endpoint)
})
