// The addresses of a test cluster in each IP family. The Pod and Service ranges are kind's defaults.

export type IpFamily = 'IPv4' | 'IPv6'

/** The values of `--ip-family`, as kind spells them. The first family is the cluster's primary one. */
export const familyChoices: Readonly<Record<string, readonly IpFamily[]>> = {
  ipv4: ['IPv4'],
  ipv6: ['IPv6'],
  dual: ['IPv4', 'IPv6'],
}

/** Nodes are named `node-1`, `node-2` and so on. */
const numberOf = (node: string): number => Number(node.split('-')[1])

export const addresses = {
  IPv4: {
    hub: '172.30.0.1',
    lanBits: 24,
    everything: '0.0.0.0/0',
    node: (node: string): string => `172.30.0.${10 + numberOf(node)}`,
    pods: '10.244.0.0/16',
    podsOf: (node: string): string => `10.244.${numberOf(node)}.0/24`,
    services: '10.96.0.0/16',
    dns: '10.96.0.10',
    web: '10.96.0.80',
  },
  IPv6: {
    hub: 'fd00:30::1',
    lanBits: 64,
    everything: '::/0',
    node: (node: string): string => `fd00:30::${10 + numberOf(node)}`,
    pods: 'fd00:10:244::/56',
    podsOf: (node: string): string => `fd00:10:244:${numberOf(node)}::/64`,
    services: 'fd00:10:96::/112',
    dns: 'fd00:10:96::a',
    web: 'fd00:10:96::80',
  },
} as const
export type Addresses = (typeof addresses)[IpFamily]

export function primaryAddresses(families: readonly IpFamily[]): Addresses {
  return addresses[families[0] ?? 'IPv4']
}

/** One value for each family, with commas, as Kubernetes' flags take them. */
export function inEachFamily(families: readonly IpFamily[], pick: (addresses: Addresses) => string): string {
  return families.map((family) => pick(addresses[family])).join(',')
}

export function familyOf(address: string): IpFamily {
  return address.includes(':') ? 'IPv6' : 'IPv4'
}

/** An address as the host of a URL. */
export function urlHost(address: string): string {
  return address.includes(':') ? `[${address}]` : address
}
