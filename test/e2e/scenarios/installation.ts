// docs/installation.md, executed on a cluster that has neither DNS nor a service proxy.

import type { KubeObject } from '@kubewire/kube-model'
import { inEachFamily } from '../cluster/addresses.ts'
import { guideSections } from '../guide.ts'
import { registry } from '../images/sources.ts'
import { expectProxies } from '../proxy-census.ts'
import type { Workstation } from '../workstation.ts'
import { expectIngressInEveryFamily, expectServicesInEveryFamily } from './every-family.ts'
import type { Scenario } from './scenario.ts'
import { ingressUrl } from './steps.ts'

const addons = '-n kube-system daemonset/kube-proxy deployment/coredns service/kube-dns'

export const installation: Scenario = {
  name: 'guide: installation with Helm',
  addons: 'kubewire',
  isForEveryFamily: true,
  async run(shell) {
    const saved = await shell.get<{ items: readonly KubeObject[] }>(addons)
    try {
      await install(shell)
    } finally {
      const items = saved.items.map((one) => ({ ...one, metadata: { ...one.metadata, resourceVersion: '' } }))
      await shell.sh(`helm uninstall -n kube-system kube-proxy-ts coredns-ts --ignore-not-found
        kubectl -n kube-system delete pods -l 'k8s-app in (kube-proxy-ts, kube-dns)' --ignore-not-found`)
      await shell.sh('kubectl create -f -', JSON.stringify({ ...saved, items }))
    }
  },
}

async function install(shell: Workstation): Promise<void> {
  const dnsAddress = await shell.sh("kubectl -n kube-system get service kube-dns -o jsonpath='{.spec.clusterIP}'")
  await shell.sh(`kubectl delete ${addons} --cascade=foreground`)
  const { nodes, families } = shell.cluster
  for (const node of nodes)
    for (const family of families)
      await shell.onNode(node, `${family === 'IPv4' ? 'iptables' : 'ip6tables'} -t nat -F KUBE-SERVICES`)

  // The test cluster has no load balancer, so the last command gets the flags that the page gives for that and for IPv6.
  const ipv6 = families[0] === 'IPv6' ? "--set 'controller.service.ipFamilies={IPv6}'" : ''
  await shell.sh(`REGISTRY=${registry} TAG=current DNS_ADDRESS=${dnsAddress} POD_CIDR=${inEachFamily(families, ({ pods }) => pods)}
    API_SERVER=$(kubectl get endpointslice kubernetes -o jsonpath='{.endpoints[0].addresses[0]}')
    ${guideSections('installation').get('Install with Helm')?.trimEnd()} --set controller.service.type=NodePort ${ipv6}`)

  await expectProxies(shell, 'kube-proxy-ts')
  await expectServicesInEveryFamily(shell)
  await ingressUrl(shell, 'ingress-ts')
  await expectIngressInEveryFamily(shell, 'ingress-ts')
}
