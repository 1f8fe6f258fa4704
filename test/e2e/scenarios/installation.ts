// docs/installation.md, executed on a cluster that has neither DNS nor a service proxy. On the built-in cluster this
// rehearses a release and a rebuild: the nodes pull what the release script pushed, and no image value is set.

import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { KubeObject } from '@kubewire/kube-model'
import { buildImage, saveImage, withArchitecture } from '../../../tools/image/build-image.ts'
import { stageChart } from '../../../tools/release/stage-chart.mjs'
import { inEachFamily } from '../cluster/addresses.ts'
import { guideSections } from '../guide.ts'
import { daemonImage, daemons, registry } from '../images/sources.ts'
import { checksIgnoredBy, upgradeWithKubeadm } from '../kubeadm.ts'
import { loopbackRegistry, withLoopbackRegistry } from '../loopback-registry.ts'
import { repository } from '../programs.ts'
import { expectProxies } from '../proxy-census.ts'
import { say } from '../results.ts'
import type { Workstation } from '../workstation.ts'
import { expectIngressInEveryFamily, expectServicesInEveryFamily } from './every-family.ts'
import type { Scenario } from './scenario.ts'
import { ingressUrl } from './steps.ts'

const sections = guideSections('installation')
const { version } = JSON.parse(readFileSync(join(repository, 'apps/kubewire/package.json'), 'utf8'))
const [ownArchitecture, otherArchitecture] = process.arch === 'arm64' ? ['arm64', 'amd64'] : ['amd64', 'arm64']
const addons = '-n kube-system daemonset/kube-proxy deployment/coredns service/kube-dns'

export const installation: Scenario = {
  name: 'guide: installation with Helm',
  addons: 'kubewire',
  isForEveryFamily: true,
  async run(shell) {
    const saved = await shell.get<{ items: readonly KubeObject[] }>(addons)
    try {
      await (shell.cluster.networkOf === undefined ? installStagedCharts(shell) : rehearseRelease(shell))
    } finally {
      const items = saved.items.map((one) => ({ ...one, metadata: { ...one.metadata, resourceVersion: '' } }))
      await shell.sh(`helm uninstall -n kube-system kube-proxy-ts coredns-ts --ignore-not-found
        kubectl -n kube-system delete pods -l 'k8s-app in (kube-proxy-ts, kube-dns)' --ignore-not-found`)
      await shell.sh('kubectl create -f -', JSON.stringify({ ...saved, items }))
    }
  },
}

/** On kind, the images are loaded already, and the charts are directories. */
async function installStagedCharts(shell: Workstation): Promise<void> {
  for (const daemon of daemons)
    stageChart(daemon, join(shell.directory, 'charts'), { registry, tag: 'current', chartVersion: version })
  await install(shell, `REGISTRY=${registry}; helm() { command helm "\${@#oci://$REGISTRY/}"; }`)
}

async function rehearseRelease(shell: Workstation): Promise<void> {
  const { cluster, directory } = shell
  const pushed = `${loopbackRegistry}/team`
  // The base images are stand-ins that cannot be pulled, so the script gets the images ready-made, as in the workflow.
  const preamble = `npm() { shift 3 && node '${repository}/tools/release.mjs' ${pushed} "\${@:2}" --from images --plain-http --unreleased; }
    helm() { command helm "$@" --plain-http; }
    export CONTAINERS_STORAGE_CONF=$PWD/storage.conf; REGISTRY=${pushed}`
  const storage = `[storage]\ndriver = "vfs"\ngraphroot = "${directory}/storage"\nrunroot = "${directory}/storage-run"\n`
  writeFileSync(join(directory, 'storage.conf'), storage)
  await saveImages(join(directory, 'images'))
  const expectImages = async (tag: string): Promise<void> => {
    for (const daemon of daemons) {
      await shell.settledPods(`-A -l app.kubernetes.io/instance=${daemon}`, `${pushed}/${daemon}:${tag}`)
      const manifest = (name: string): Promise<string> =>
        shell.sh(`skopeo inspect --raw --tls-verify=false docker://${pushed}/${daemon}:${name}`)
      assert.equal(await manifest(version.replace(/\.\d+$/, '')), await manifest(tag))
    }
  }

  const networks = [cluster.outside, ...cluster.nodes.map((node) => cluster.networkOf?.(node) ?? [])]
  await withLoopbackRegistry(directory, networks, async () => {
    say('  release')
    const release = `${preamble}\n${sections.get('Images')?.replace('amd64', ownArchitecture)}`
    await shell.sh(release)
    assert.match(await shell.sh(release), /coredns-ts:\S+ for \w+ \(was there already/)
    await install(shell, preamble)
    await expectImages(version)

    // The guide has the cluster created without the two add-ons.
    const skipAddons = `kubectl -n kube-system get configmap kubeadm-config -o yaml |
      sed -E 's/^( *(dns|proxy)): \\{\\}/\\1: { disabled: true }/' | kubectl replace -f -`
    await upgradeWithKubeadm(shell, () => shell.sh(skipAddons), checksIgnoredBy('installation'))
    assert.equal(
      await shell.sh('kubectl -n kube-system get daemonset/kube-proxy deployment/coredns --ignore-not-found'),
      '',
    )

    say('  rebuild')
    // The migration guides leave a tag in the values.
    await shell.sh(`${preamble}
      helm upgrade coredns-ts "oci://$REGISTRY/charts/coredns-ts" -n kube-system --reuse-values --set image.tag=${version}
      helm upgrade ingress-ts "oci://$REGISTRY/charts/ingress-ts" -n ingress-ts --reuse-values --set controller.image.tag=${version}`)
    // Without --arch, the rebuild pushes every archive. A later one must not drop an architecture.
    assert.match(
      await shell.sh(`${preamble}\n${sections.get('Get security fixes')}`),
      /coredns-ts:\S+ for amd64 and arm64/,
    )
    await assert.rejects(
      shell.sh(`${preamble}
        mkdir -p fewer/images && cd fewer && ln ../images/*-${ownArchitecture}.tar images
        npm run release -- "$REGISTRY" --rebuild`),
      /coredns-ts-\w+\.tar is missing/,
    )
    await expectImages(`${version}-r1`)
    await expectServicesInEveryFamily(shell)
    await ingressUrl(shell, 'ingress-ts')
  })
}

/** The smallest image also gets a copy that claims the other architecture, so that both ways to push are used. */
async function saveImages(directory: string): Promise<void> {
  mkdirSync(directory)
  for (const daemon of daemons) {
    const image = await buildImage(daemonImage(daemon))
    await saveImage(image, [`${daemon}:${ownArchitecture}`], join(directory, `${daemon}-${ownArchitecture}.tar`))
    if (daemon === 'coredns-ts')
      await saveImage(
        await withArchitecture(image, otherArchitecture),
        [`${daemon}:${otherArchitecture}`],
        join(directory, `${daemon}-${otherArchitecture}.tar`),
      )
  }
}

async function install(shell: Workstation, preamble: string): Promise<void> {
  const dnsAddress = await shell.sh("kubectl -n kube-system get service kube-dns -o jsonpath='{.spec.clusterIP}'")
  await shell.sh(`kubectl delete ${addons} --cascade=foreground`)
  const { nodes, families } = shell.cluster
  for (const node of nodes)
    for (const family of families)
      await shell.onNode(node, `${family === 'IPv4' ? 'iptables' : 'ip6tables'} -t nat -F KUBE-SERVICES`)

  // The test cluster has no load balancer, so the last command gets the flags that the page gives for that and for IPv6.
  const ipv6 = families[0] === 'IPv6' ? "--set 'controller.service.ipFamilies={IPv6}'" : ''
  await shell.sh(`${preamble}
    DNS_ADDRESS=${dnsAddress} POD_CIDR=${inEachFamily(families, ({ pods }) => pods)}
    API_SERVER=$(kubectl get endpointslice kubernetes -o jsonpath='{.endpoints[0].addresses[0]}')
    ${sections.get('Install with Helm')?.trimEnd()} --set controller.service.type=NodePort ${ipv6}`)

  await expectProxies(shell, 'kube-proxy-ts')
  await expectServicesInEveryFamily(shell)
  await ingressUrl(shell, 'ingress-ts')
  await expectIngressInEveryFamily(shell, 'ingress-ts')
}
