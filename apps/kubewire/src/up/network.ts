// Creates and removes the network of `kubewire up`: namespaces, veth links, routes and forwarding. The network
// namespace `node` routes between four others, each attached by a veth pair. `role` is the name of one of these four:
//
//   node --+-- pods      the mock Pods
//          +-- addons    the DNS server and nginx
//          +-- client    the Pod `toolbox`, a client inside the cluster
//          +-- outside   an external client
//
// `demoNetwork` has the cluster's addresses, and `demoVethLinks` those of the links. Address pairs are IPv4, then IPv6.

import { mkdir, rm, writeFile } from 'node:fs/promises'
import {
  createNetworkNamespace,
  inNetworkNamespace,
  ipAddressCommands,
  removeNetworkNamespace,
  runIpBatch,
  runOrThrow,
  splitCommand,
} from './netns.ts'
import { type DemoLayout, demoNetwork, demoVethLinks } from './plan.ts'

const addonPodIps = [demoNetwork.dnsPodIp, demoNetwork.ingressPodIp]

/** Creates the network. After an error, the caller must call `removeNetwork` to clean up. */
export async function createNetwork(layout: DemoLayout): Promise<void> {
  await writeResolvConf(layout)
  const { node, addons, client } = layout.networkNamespaces
  for (const namespace of Object.values(layout.networkNamespaces)) await createNetworkNamespace(namespace)
  for (const role of ['pods', 'addons', 'client', 'outside'] as const) await connectToNode(layout, role)
  await addNodeRoutes(layout)
  // The Pod IPs are assigned to the loopback devices. The node's routes lead to them.
  await runIpBatch(client, ipAddressCommands('replace', demoNetwork.clientPodIps, 'lo'))
  await runIpBatch(addons, ipAddressCommands('replace', addonPodIps, 'lo'))
  for (const role of ['pods', 'addons', 'client'] as const) await addDefaultRoutes(layout, role)
  await configureOutside(layout)
  await runOrThrow(...splitCommand(inNetworkNamespace(node, 'sh', '-c', enableForwardingScript)))
}

/** Removes whatever exists of the network that `createNetwork` creates. */
export async function removeNetwork(layout: DemoLayout): Promise<void> {
  for (const namespace of Object.values(layout.networkNamespaces)) {
    await removeNetworkNamespace(namespace)
    await rm(`/etc/netns/${namespace}`, { recursive: true, force: true })
  }
}

// Turns on IP forwarding, as on a real node. The final `true` tolerates a kernel without IPv6. Reverse path filtering
// (`rp_filter`) is left unchanged, because the demo's routes are symmetric.
const enableForwardingScript =
  'echo 1 > /proc/sys/net/ipv4/ip_forward; echo 1 > /proc/sys/net/ipv6/conf/all/forwarding 2>/dev/null; true'

/** Connects the network namespace `role` to that of the node with a veth pair. */
async function connectToNode(layout: DemoLayout, role: keyof typeof demoVethLinks): Promise<void> {
  const { nodeDevice, nodeAddresses, peerDevice, peerAddresses } = demoVethLinks[role]
  const { node } = layout.networkNamespaces
  const peer = layout.networkNamespaces[role]
  await runOrThrow(
    'ip',
    `link add ${nodeDevice} netns ${node} type veth peer name ${peerDevice} netns ${peer}`.split(' '),
  )
  await runIpBatch(node, [...ipAddressCommands('replace', nodeAddresses, nodeDevice), `link set ${nodeDevice} up`])
  await runIpBatch(peer, [...ipAddressCommands('replace', peerAddresses, peerDevice), `link set ${peerDevice} up`])
}

async function addNodeRoutes(layout: DemoLayout): Promise<void> {
  const [outside4, outside6] = demoNetwork.externalClientAddresses
  await runIpBatch(layout.networkNamespaces.node, [
    ...demoNetwork.podNetworks.map((network) => `route add ${network} via ${nextHop('pods', network)}`),
    ...addonPodIps.map((address) => `route add ${address} via ${nextHop('addons', address)}`),
    ...demoNetwork.clientPodIps.map((address) => `route add ${address} via ${nextHop('client', address)}`),
    `route add ${demoNetwork.externalClientSecondIp} via ${withoutPrefixLength(outside4)}`,
    // The node needs a default route, because a packet to a Service address must be routable before kube-proxy's rules
    // rewrite its destination.
    `route add default via ${withoutPrefixLength(outside4)}`,
    `route add default via ${withoutPrefixLength(outside6)}`,
  ])
}

/**
 * The preferred source addresses (IPv4, then IPv6) of the default routes. They make the connections of nginx and
 * `toolbox` come from their Pod IPs. Where none is given, the kernel chooses.
 */
const sourceAddresses = { pods: [], addons: [demoNetwork.ingressPodIp], client: demoNetwork.clientPodIps }

/** Routes all traffic from the network namespace `role` through the node. */
async function addDefaultRoutes(layout: DemoLayout, role: keyof typeof sourceAddresses): Promise<void> {
  const [source4, source6] = sourceAddresses[role]
  const src = (source: string | undefined): string => (source === undefined ? '' : ` src ${source}`)
  const [via4, via6] = demoVethLinks[role].nodeAddresses
  await runIpBatch(layout.networkNamespaces[role], [
    `route add default via ${withoutPrefixLength(via4)}${src(source4)}`,
    `route add default via ${withoutPrefixLength(via6)}${src(source6)}`,
  ])
}

/** Gives the external client its extra address, and routes to the load balancer addresses through the node. */
async function configureOutside(layout: DemoLayout): Promise<void> {
  const nodeIp = withoutPrefixLength(demoNetwork.nodeAddresses[0])
  await runIpBatch(layout.networkNamespaces.outside, [
    ...ipAddressCommands('replace', [demoNetwork.externalClientSecondIp], 'lo'),
    ...demoNetwork.loadBalancerNetworks.map((network) => `route add ${network} via ${nodeIp}`),
  ])
}

// Writes a resolv.conf for each namespace. `ip netns exec` mounts /etc/netns/NAME/resolv.conf over the host's.
async function writeResolvConf(layout: DemoLayout): Promise<void> {
  const withSearchDomains = `nameserver ${demoNetwork.dnsServiceIp}\nsearch shop.svc.cluster.local svc.cluster.local cluster.local\noptions ndots:5\n`
  const withoutSearch = `nameserver ${demoNetwork.dnsServiceIp}\n`
  const texts = { client: withSearchDomains, pods: withoutSearch, addons: withoutSearch, node: '', outside: '' }
  for (const [role, text] of Object.entries(texts)) {
    const directory = `/etc/netns/${layout.networkNamespaces[role as keyof typeof texts]}`
    await mkdir(directory, { recursive: true })
    await writeFile(`${directory}/resolv.conf`, text)
  }
}

function nextHop(role: keyof typeof demoVethLinks, destination: string): string {
  const [ipv4, ipv6] = demoVethLinks[role].peerAddresses
  return withoutPrefixLength(destination.includes(':') ? ipv6 : ipv4)
}

function withoutPrefixLength(address: string): string {
  return address.replace(/\/.*$/, '')
}
