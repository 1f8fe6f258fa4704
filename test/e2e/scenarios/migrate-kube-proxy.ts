// docs/migrate-kube-proxy.md, executed under traffic.

import assert from 'node:assert/strict'
import { followGuide } from '../guide.ts'
import { imageOf } from '../images/sources.ts'
import { upgradeWithKubeadm } from '../kubeadm.ts'
import { expectProxies, withOneProxyPerNode } from '../proxy-census.ts'
import { underPodTraffic } from '../traffic.ts'
import type { Workstation } from '../workstation.ts'
import type { Scenario } from './scenario.ts'
import { replaceBackends } from './steps.ts'

const watched =
  (steps: Scenario['run']): Scenario['run'] =>
  (shell) =>
    underPodTraffic(shell, () => withOneProxyPerNode(shell, () => steps(shell)))

export const migrateKubeProxy: readonly Scenario[] = [
  { name: 'guide: kube-proxy, by changing the image', addons: 'originals', run: watched(byImage) },
  { name: 'guide: kube-proxy, with the chart', addons: 'originals', run: watched(byChart) },
]

async function byImage(shell: Workstation): Promise<void> {
  const step = followGuide(shell, 'kube-proxy')
  await step('Check compatibility')
  await step('Change the image on one node')
  await expectProxies(shell, 'kube-proxy', 'kube-proxy-ts')
  await step('Change the image on all nodes')
  await expectProxies(shell, 'kube-proxy-ts')
  await upgradeWithKubeadm(shell, () => step('Prepare for cluster upgrades'))
  assert.equal(await kubeadmProxy(shell, '.spec.template.spec.containers[0].image'), imageOf('kube-proxy-ts'))
  await expectProxies(shell, 'kube-proxy-ts')
  await replaceBackends(shell)
  await step('Roll back the image')
  await expectProxies(shell, 'kube-proxy')
  await replaceBackends(shell)
}

async function byChart(shell: Workstation): Promise<void> {
  const step = followGuide(shell, 'kube-proxy')
  await step('Install the chart')
  await expectProxies(shell, 'kube-proxy')
  await step('Move one node')
  await expectProxies(shell, 'kube-proxy', 'kube-proxy-ts')
  await step('Roll back one node')
  await expectProxies(shell, 'kube-proxy')
  await step('Move one node')
  await expectProxies(shell, 'kube-proxy', 'kube-proxy-ts')
  await step('Move all nodes')
  await expectProxies(shell, 'kube-proxy-ts')
  await upgradeWithKubeadm(shell, () => step('Prepare for cluster upgrades'))
  assert.equal(await kubeadmProxy(shell, '.spec.template.spec.nodeSelector.kubewire'), 'never')
  await step('Upgrade kube-proxy-ts', 'next')
  await shell.settledPods('-n kube-system -l k8s-app=kube-proxy-ts', imageOf('kube-proxy-ts', 'next'))
  await replaceBackends(shell)
  await step('Roll back to kube-proxy')
  await expectProxies(shell, 'kube-proxy')
}

function kubeadmProxy(shell: Workstation, field: string): Promise<string> {
  return shell.sh(`kubectl -n kube-system get daemonset kube-proxy -o jsonpath='{${field}}'`)
}
