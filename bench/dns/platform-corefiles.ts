// The default Corefiles of four platforms and two with more plugins, with ports and an upstream of the benchmark's own.

/** Where a server listens and what it talks to. */
export interface Wiring {
  /** DNS, health, ready and metrics. */
  readonly ports: readonly number[]
  readonly kubeconfig: string
  readonly upstream: string
  readonly hostsFile: string
}

export type Platform = 'kubeadm' | 'EKS' | 'k3s' | 'OpenShift' | 'autopath' | 'k8s_gateway'

/** The text of a platform's Corefile. */
export function platformCorefile(platform: Platform, { ports, kubeconfig, upstream, hostsFile }: Wiring): string {
  const [dns, health, ready, metrics] = ports
  const block = (head: string, ...lines: string[]): string => `${head} {\n${lines.join('\n')}\n}`
  const kubernetes = (...more: string[]): string =>
    block(
      'kubernetes cluster.local in-addr.arpa ip6.arpa',
      `kubeconfig ${kubeconfig}`,
      platform === 'autopath' ? 'pods verified' : 'pods insecure',
      'fallthrough in-addr.arpa ip6.arpa',
      ...more,
    )
  const usual = [kubernetes(), `forward . ${upstream}`, 'cache 30', 'loop', 'loadbalance']
  const kubeadm = [
    kubernetes('ttl 30'),
    block(`forward . ${upstream}`, 'max_concurrent 1000'),
    block('cache 30', 'disable success cluster.local', 'disable denial cluster.local'),
    'loop',
    'loadbalance',
  ]
  const own = {
    kubeadm,
    k8s_gateway: [...kubeadm, 'k8s_gateway example.org'],
    EKS: usual,
    autopath: [...usual, 'autopath @kubernetes'],
    k3s: [...usual, block(`hosts ${hostsFile}`, 'ttl 60', 'reload 15s', 'fallthrough')],
    OpenShift: [
      'bufsize 1232',
      block('log .', 'class error'),
      kubernetes(),
      block(`forward . ${upstream}`, 'policy sequential'),
      block('cache 900', 'denial 9984 30'),
    ],
  }[platform]
  const endpoints = [block(`health :${health}`, 'lameduck 5s'), `ready :${ready}`, `prometheus :${metrics}`]
  return block(`.:${dns}`, 'errors', 'reload', ...endpoints, ...own)
}
