// Creates and removes the network of `kubewire up`: namespaces, veth links, routes and forwarding. The network
// namespace `node` routes between four others, each attached by a veth pair: `pods` (the mock Pods), `addons` (the DNS
// server and nginx), `client` (the Pod `toolbox`) and `outside` (an external client, with the extra address
// `outsideSecond`).
//
// `demoNetwork` has the cluster's addresses, and `demoLinks` those of the links. Address pairs are IPv4, then IPv6.
// `ipBatch` runs a list of `ip` commands in a namespace, and `addressLines` builds such commands to assign addresses.

import { mkdir, rm, writeFile } from 'node:fs/promises'
import { addressLines, createNamespace, inNamespace, ipBatch, mustRun, removeNamespace, splitCommand } from './netns.ts'
import { type DemoPlan, demoLinks, demoNetwork } from './plan.ts'

const addonPodIps = [demoNetwork.dnsPod, demoNetwork.ingressPod]

/** Creates the network. After an error, the caller must call `removeNetwork` to clean up. */
export async function createNetwork(plan: DemoPlan): Promise<void> {
  await writeResolvConf(plan)
  const { node, addons, client } = plan.namespaces
  for (const namespace of Object.values(plan.namespaces)) await createNamespace(namespace)
  for (const role of ['pods', 'addons', 'client', 'outside'] as const) await connect(plan, role)
  await addNodeRoutes(plan)
  // The Pod IPs are assigned to the loopback devices. The node's routes lead to them.
  await ipBatch(client, addressLines('replace', demoNetwork.client, 'lo'))
  await ipBatch(addons, addressLines('replace', addonPodIps, 'lo'))
  for (const role of ['pods', 'addons', 'client'] as const) await addDefaultRoutes(plan, role)
  await configureOutside(plan)
  await mustRun(...splitCommand(inNamespace(node, 'sh', '-c', enableForwardingScript)))
}

/** Removes whatever exists of the network that `createNetwork` creates. */
export async function removeNetwork(plan: DemoPlan): Promise<void> {
  for (const namespace of Object.values(plan.namespaces)) {
    await removeNamespace(namespace)
    await rm(`/etc/netns/${namespace}`, { recursive: true, force: true })
  }
}

// Turns on IP forwarding, as on a real node. The final `true` tolerates a kernel without IPv6. Reverse path filtering
// (`rp_filter`) is left unchanged, because the demo's routes are symmetric.
const enableForwardingScript =
  'echo 1 > /proc/sys/net/ipv4/ip_forward; echo 1 > /proc/sys/net/ipv6/conf/all/forwarding 2>/dev/null; true'

/** Connects the network namespace `role` to that of the node with a veth pair. */
async function connect(plan: DemoPlan, role: keyof typeof demoLinks): Promise<void> {
  const { nodeDevice, nodeAddresses, device, addresses } = demoLinks[role]
  const { node } = plan.namespaces
  const peer = plan.namespaces[role]
  await mustRun('ip', `link add ${nodeDevice} netns ${node} type veth peer name ${device} netns ${peer}`.split(' '))
  await ipBatch(node, [...addressLines('replace', nodeAddresses, nodeDevice), `link set ${nodeDevice} up`])
  await ipBatch(peer, [...addressLines('replace', addresses, device), `link set ${device} up`])
}

async function addNodeRoutes(plan: DemoPlan): Promise<void> {
  const [outside4, outside6] = demoNetwork.outside
  await ipBatch(plan.namespaces.node, [
    ...demoNetwork.podNetworks.map((network) => `route add ${network} via ${nextHop('pods', network)}`),
    ...addonPodIps.map((address) => `route add ${address} via ${nextHop('addons', address)}`),
    ...demoNetwork.client.map((address) => `route add ${address} via ${nextHop('client', address)}`),
    `route add ${demoNetwork.outsideSecond} via ${withoutPrefixLength(outside4)}`,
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
const sourceAddresses = { pods: [], addons: [demoNetwork.ingressPod], client: demoNetwork.client }

/** Routes all traffic from the network namespace `role` through the node. */
async function addDefaultRoutes(plan: DemoPlan, role: keyof typeof sourceAddresses): Promise<void> {
  const [source4, source6] = sourceAddresses[role]
  const src = (source: string | undefined): string => (source === undefined ? '' : ` src ${source}`)
  const [via4, via6] = demoLinks[role].nodeAddresses
  await ipBatch(plan.namespaces[role], [
    `route add default via ${withoutPrefixLength(via4)}${src(source4)}`,
    `route add default via ${withoutPrefixLength(via6)}${src(source6)}`,
  ])
}

/** Gives the external client its extra address, and routes to the load balancer addresses through the node. */
async function configureOutside(plan: DemoPlan): Promise<void> {
  const nodeIp = withoutPrefixLength(demoNetwork.node[0])
  await ipBatch(plan.namespaces.outside, [
    ...addressLines('replace', [demoNetwork.outsideSecond], 'lo'),
    ...demoNetwork.loadBalancers.map((network) => `route add ${network} via ${nodeIp}`),
  ])
}

// Writes a resolv.conf for each namespace. `ip netns exec` mounts /etc/netns/NAME/resolv.conf over the host's.
async function writeResolvConf(plan: DemoPlan): Promise<void> {
  const pod = `nameserver ${demoNetwork.dnsService}\nsearch shop.svc.cluster.local svc.cluster.local cluster.local\noptions ndots:5\n`
  const withoutSearch = `nameserver ${demoNetwork.dnsService}\n`
  const texts = { client: pod, pods: withoutSearch, addons: withoutSearch, node: '', outside: '' }
  for (const [role, text] of Object.entries(texts)) {
    const directory = `/etc/netns/${plan.namespaces[role as keyof typeof texts]}`
    await mkdir(directory, { recursive: true })
    await writeFile(`${directory}/resolv.conf`, text)
  }
}

function nextHop(role: keyof typeof demoLinks, destination: string): string {
  const [ipv4, ipv6] = demoLinks[role].addresses
  return withoutPrefixLength(destination.includes(':') ? ipv6 : ipv4)
}

function withoutPrefixLength(address: string): string {
  return address.replace(/\/.*$/, '')
}
