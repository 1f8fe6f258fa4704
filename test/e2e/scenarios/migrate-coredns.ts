// docs/migrate-coredns.md, executed under traffic.

import assert from 'node:assert/strict'
import { dnsAddon, originalImage } from '../addons.ts'
import { followGuide } from '../guide.ts'
import { imageOf } from '../images/sources.ts'
import { checksIgnoredBy, upgradeWithKubeadm } from '../kubeadm.ts'
import { underPodTraffic } from '../traffic.ts'
import type { Workstation } from '../workstation.ts'
import type { Scenario } from './scenario.ts'

export const migrateCoreDns: readonly Scenario[] = [
  {
    name: 'guide: CoreDNS, by changing the image',
    addons: 'originals',
    run: (shell) => underPodTraffic(shell, () => byImage(shell)),
  },
  {
    name: 'guide: CoreDNS, with the chart',
    addons: 'originals',
    run: (shell) => underPodTraffic(shell, () => byChart(shell)),
  },
]

async function byImage(shell: Workstation): Promise<void> {
  const step = followGuide(shell, 'coredns')
  await step('Check compatibility')
  await step('Change the image')
  await shell.settledPods(dnsAddon.pods, imageOf('coredns-ts'))
  await upgradeWithKubeadm(shell, () => step('Prepare for cluster upgrades'), checksIgnoredBy('migrate-coredns'))
  await shell.settledPods(dnsAddon.pods, imageOf('coredns-ts'))
  await step('Roll back the image')
  await shell.settledPods(dnsAddon.pods, await originalImage(shell, dnsAddon))
}

async function byChart(shell: Workstation): Promise<void> {
  const step = followGuide(shell, 'coredns')
  await step('Install the chart')
  await step('Scale CoreDNS down')
  await shell.settledPods(dnsAddon.pods, imageOf('coredns-ts'))
  await upgradeWithKubeadm(shell, () => step('Prepare for cluster upgrades'))
  await shell.settledPods(dnsAddon.pods, imageOf('coredns-ts'))
  const relabel =
    'helm upgrade coredns-ts deploy/coredns-ts/chart -n kube-system --reuse-values --set k8sAppLabelOverride=other'
  await assert.rejects(shell.sh(relabel), /the selector of Deployment coredns-ts cannot change/)
  await step('Upgrade coredns-ts', 'next')
  await shell.settledPods(dnsAddon.pods, imageOf('coredns-ts', 'next'))
  await step('Roll back to CoreDNS')
  await shell.settledPods(dnsAddon.pods, await originalImage(shell, dnsAddon))
}
