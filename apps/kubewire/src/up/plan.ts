// The names, networks, addresses and ports of the demo cluster of `kubewire up`. The cluster consists of five network
// namespaces. `node` has kube-proxy's rules, and a veth link to each of the other four, listed with the link's subnet:
//
// - outside (192.0.2.0/24): an external client with two source addresses
// - pods (10.244.255.0/30): the mock Pods
// - client (10.244.255.4/30): the Pod `toolbox`, a client inside the cluster
// - addons (10.244.255.8/30): the DNS server and nginx

/** The names and paths of one demo. Demos with different names can run at the same time. */
export interface DemoLayout {
  /** The prefix of the network namespaces, such as `kubewire` in `kubewire-node`. */
  readonly name: string
  readonly networkNamespaces: { readonly [K in DemoNetworkNamespace]: string }
  /** The directory for the demo's configuration, certificates, logs and kubeconfig. */
  readonly stateDirectory: string
}

/** The network namespaces. `addons` is separate from `pods`, so that a mock Pod can listen on port 53 or 80 too. */
export type DemoNetworkNamespace = 'node' | 'pods' | 'addons' | 'client' | 'outside'

/** Returns the layout for the demo called `name`, which consists of letters, digits and dashes. */
export function buildDemoLayout(name: string): DemoLayout {
  const namespaceName = (part: DemoNetworkNamespace): string => `${name}-${part}`
  return {
    name,
    networkNamespaces: {
      node: namespaceName('node'),
      pods: namespaceName('pods'),
      addons: namespaceName('addons'),
      client: namespaceName('client'),
      outside: namespaceName('outside'),
    },
    stateDirectory: `/run/kubewire/${name}`,
  }
}

/** The addresses of the node, the clients and the add-ons. They match the objects of `examples/shop`. */
export const demoNetwork = {
  nodeName: 'node-1',
  nodeAddresses: ['192.0.2.11/24', '2001:db8::11/64'],
  /** The external client's addresses. */
  externalClientAddresses: ['192.0.2.99/24', '2001:db8::99/64'],
  /** A further address of the external client. It is in another network, to test rules that filter by source. */
  externalClientSecondIp: '198.51.100.7',
  /** The addresses of the Pod `toolbox` of `examples/shop`. */
  clientPodIps: ['10.244.1.200', 'fd00:10:244:1::200'],
  podNetworks: ['10.244.0.0/16', 'fd00:10:244::/48'],
  serviceNetworks: ['10.96.0.0/16', 'fd00:10:96::/112'],
  /** The load balancer addresses, which the `outside` namespace routes to the node. */
  loadBalancerNetworks: ['203.0.113.0/24'],
  dnsServiceIp: '10.96.0.10',
  dnsPodIp: '10.244.1.53',
  ingressPodIp: '10.244.1.80',
  ingressLoadBalancerIp: '203.0.113.10',
  /** The node address at which programs in the namespaces reach the API server. */
  apiAddress: '192.0.2.11',
  apiPort: 6443,
} as const

/** The veth link from the node to each other namespace, with the device names and addresses of both ends. */
export const demoVethLinks = {
  pods: {
    nodeDevice: 'to-pods',
    nodeAddresses: ['10.244.255.1/30', 'fd00:10:244:ff::1/126'],
    peerDevice: 'to-node',
    peerAddresses: ['10.244.255.2/30', 'fd00:10:244:ff::2/126'],
  },
  addons: {
    nodeDevice: 'to-addons',
    nodeAddresses: ['10.244.255.9/30', 'fd00:10:244:ff::9/126'],
    peerDevice: 'to-node',
    peerAddresses: ['10.244.255.10/30', 'fd00:10:244:ff::a/126'],
  },
  client: {
    nodeDevice: 'to-client',
    nodeAddresses: ['10.244.255.5/30', 'fd00:10:244:ff::5/126'],
    peerDevice: 'to-node',
    peerAddresses: ['10.244.255.6/30', 'fd00:10:244:ff::6/126'],
  },
  outside: {
    nodeDevice: 'to-outside',
    nodeAddresses: ['192.0.2.11/24', '2001:db8::11/64'],
    peerDevice: 'to-node',
    peerAddresses: ['192.0.2.99/24', '2001:db8::99/64'],
  },
} as const
