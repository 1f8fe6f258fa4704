// The guides' upgrade and rollback steps, starting from the previous release's charts and images.

import { dnsAddon } from '../addons.ts'
import { followGuide } from '../guide.ts'
import { daemonImage, daemons, imageOf, previousCheckout, registry } from '../images/sources.ts'
import { expectProxies, withOneProxyPerNode } from '../proxy-census.ts'
import { underOutsideTraffic, underPodTraffic } from '../traffic.ts'
import type { Workstation } from '../workstation.ts'
import type { Scenario } from './scenario.ts'
import { installIngressChart, replaceBackends } from './steps.ts'

const releases = [
  { daemon: 'kube-proxy-ts', guide: 'kube-proxy', namespace: 'kube-system' },
  { daemon: 'coredns-ts', guide: 'coredns', namespace: 'kube-system' },
  { daemon: 'ingress-ts', guide: 'ingress-nginx', namespace: 'ingress-ts' },
] as const

export const upgrade: Scenario = {
  name: 'guide: upgrade all three from the previous release, and roll back',
  addons: 'originals',
  async run(shell) {
    const url = await installPreviousRelease(shell)
    await underOutsideTraffic(shell, url, () =>
      underPodTraffic(shell, () => withOneProxyPerNode(shell, () => upgradeAndRollBack(shell))),
    )
  },
}

async function upgradeAndRollBack(shell: Workstation): Promise<void> {
  for (const { daemon, guide, namespace } of releases) {
    // --reuse-values renders the new templates without the new defaults.
    await shell.sh(`helm upgrade ${daemon} deploy/${daemon}/chart -n ${namespace} --reuse-values --dry-run=server`)
    await followGuide(shell, guide)(`Upgrade ${daemon}`)
    await shell.settledPods(`-n ${namespace} -l app.kubernetes.io/instance=${daemon}`, imageOf(daemon))
  }
  await replaceBackends(shell)
  // The proxy goes back last, as the guide says.
  for (const { daemon, guide, namespace } of releases.toReversed()) {
    await followGuide(shell, guide)('Roll back an upgrade')
    await shell.settledPods(`-n ${namespace} -l app.kubernetes.io/instance=${daemon}`, imageOf(daemon, 'previous'))
  }
}

/** Resolves to the URL of the ingress. */
async function installPreviousRelease(shell: Workstation): Promise<string> {
  const checkout = await previousCheckout()
  for (const daemon of daemons)
    await shell.cluster.loadImage(daemonImage(daemon, checkout), [imageOf(daemon, 'previous')])
  const install = (daemon: string, values: object): Promise<string> =>
    shell.sh(
      `helm install ${daemon} '${checkout}/deploy/${daemon}/chart' -n kube-system --wait -f -`,
      JSON.stringify({ image: { repository: `${registry}/${daemon}`, tag: 'previous' }, ...values }),
    )

  await shell.sh(`kubectl -n kube-system patch daemonset kube-proxy --patch 'spec: { template: { spec: { nodeSelector: { kubewire: never } } } }'
    kubectl -n kube-system delete pods -l k8s-app=kube-proxy --ignore-not-found`)
  // That release cannot read kubeadm's ConfigMap.
  await install('kube-proxy-ts', {
    apiServer: {
      host: await shell.sh("kubectl get endpointslice kubernetes -o jsonpath='{.endpoints[0].addresses[0]}'"),
    },
    config: { clusterCIDR: '10.244.0.0/16', conntrack: { maxPerCore: 0 } },
  })
  await expectProxies(shell, 'kube-proxy-ts')

  await install('coredns-ts', { k8sAppLabelOverride: 'kube-dns' })
  await shell.sh('kubectl -n kube-system scale deployment coredns --replicas 0')
  await shell.settledPods(dnsAddon.pods, imageOf('coredns-ts', 'previous'))

  // Its preStop hook does not wait for the proxies, and its selector ignores nameOverride.
  const controller = { image: { tag: 'previous' }, extraArgs: { 'shutdown-grace-period': 5 } }
  return installIngressChart(
    shell,
    'ingress-ts',
    { nameOverride: 'edge', controller },
    `'${checkout}/deploy/ingress-ts/chart'`,
  )
}
