// The guides' upgrade and rollback steps, starting from the charts and images of the first release and of the latest.

import { versionedReleases } from '../../packages/released-files.ts'
import { dnsAddon } from '../addons.ts'
import { followGuide } from '../guide.ts'
import { daemonImage, daemons, imageOf, registry, releasedCheckout } from '../images/sources.ts'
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

const [firstRelease = '', ...laterReleases] = versionedReleases()

export const upgrades: readonly Scenario[] = [
  upgradeFrom('first', firstRelease),
  upgradeFrom('latest', laterReleases.at(-1) ?? firstRelease),
]

function upgradeFrom(which: string, release: string): Scenario {
  return {
    name: `guide: upgrade all three from the ${which} release, and roll back`,
    addons: 'originals',
    async run(shell) {
      const url = await installRelease(shell, release)
      await underOutsideTraffic(shell, url, () =>
        underPodTraffic(shell, () => withOneProxyPerNode(shell, () => upgradeAndRollBack(shell, release))),
      )
    },
  }
}

async function upgradeAndRollBack(shell: Workstation, release: string): Promise<void> {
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
    await shell.settledPods(`-n ${namespace} -l app.kubernetes.io/instance=${daemon}`, imageOf(daemon, release))
  }
}

/** Resolves to the URL of the ingress. */
async function installRelease(shell: Workstation, release: string): Promise<string> {
  const checkout = await releasedCheckout(release)
  for (const daemon of daemons) await shell.cluster.loadImage(daemonImage(daemon, checkout), [imageOf(daemon, release)])
  const install = (daemon: string, values: object): Promise<string> =>
    shell.sh(
      `helm install ${daemon} '${checkout}/deploy/${daemon}/chart' -n kube-system --wait -f -`,
      JSON.stringify({ image: { repository: `${registry}/${daemon}`, tag: release }, ...values }),
    )

  await shell.sh(`kubectl -n kube-system patch daemonset kube-proxy --patch 'spec: { template: { spec: { nodeSelector: { kubewire: never } } } }'
    kubectl -n kube-system delete pods -l k8s-app=kube-proxy --ignore-not-found`)
  // The first release cannot read kubeadm's ConfigMap.
  await install('kube-proxy-ts', {
    apiServer: {
      host: await shell.sh("kubectl get endpointslice kubernetes -o jsonpath='{.endpoints[0].addresses[0]}'"),
    },
    config: { clusterCIDR: '10.244.0.0/16', conntrack: { maxPerCore: 0 } },
  })
  await expectProxies(shell, 'kube-proxy-ts')

  await install('coredns-ts', { k8sAppLabelOverride: 'kube-dns' })
  await shell.sh('kubectl -n kube-system scale deployment coredns --replicas 0')
  await shell.settledPods(dnsAddon.pods, imageOf('coredns-ts', release))

  // The first release's preStop hook does not wait for the proxies, and its selector ignores nameOverride.
  const extraArgs = release === firstRelease ? { 'shutdown-grace-period': 5 } : {}
  const controller = { image: { tag: release }, extraArgs }
  return installIngressChart(
    shell,
    'ingress-ts',
    { nameOverride: 'edge', controller },
    `'${checkout}/deploy/ingress-ts/chart'`,
  )
}
