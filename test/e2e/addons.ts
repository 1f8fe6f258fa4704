// kubeadm's kube-proxy DaemonSet and CoreDNS Deployment, put back as kubeadm wrote them except for image and proxy mode.

import assert from 'node:assert/strict'
import type { V1ConfigMap, V1Deployment, V1DeploymentSpec } from '@kubernetes/client-node'
import { imageOf } from './images/sources.ts'
import { eventually } from './wait.ts'
import type { Workstation } from './workstation.ts'

export interface Addons {
  readonly images: 'originals' | 'kubewire'
  readonly mode: 'iptables' | 'nftables'
  /** kubewire in nftables mode only. */
  readonly isFlat?: boolean
}

export const proxyAddon = {
  workload: 'daemonset/kube-proxy',
  pods: '-n kube-system -l k8s-app=kube-proxy',
  daemon: 'kube-proxy-ts',
} as const
export const dnsAddon = {
  workload: 'deployment/coredns',
  pods: '-n kube-system -l k8s-app=kube-dns',
  daemon: 'coredns-ts',
} as const
type Addon = typeof proxyAddon | typeof dnsAddon

export async function useAddons(shell: Workstation, { images, mode, isFlat }: Addons): Promise<void> {
  const isNewMode = await setProxyMode(shell, mode)
  for (const addon of [proxyAddon, dnsAddon]) {
    const spec = await kubeadmSpec(shell, addon)
    const image = images === 'kubewire' ? imageOf(addon.daemon) : await originalImage(shell, addon)
    for (const container of spec.template.spec?.containers ?? []) container.image = image
    if (isFlat && addon === proxyAddon) spec.template.spec?.containers[0]?.command?.push('--nftables-layout=flat')
    const patch = JSON.stringify([{ op: 'replace', path: '/spec', value: spec }])
    await shell.sh(`kubectl -n kube-system patch ${addon.workload} --type json --patch "$(cat)"`, patch)
    if (isNewMode && addon === proxyAddon) await shell.sh(`kubectl delete pods ${addon.pods} --ignore-not-found`)
    await shell.sh(`kubectl -n kube-system rollout status ${addon.workload} --timeout 5m`)
    await shell.settledPods(addon.pods, image)
  }
  for (const node of shell.cluster.nodes) {
    const loopback = shell.cluster.families[0] === 'IPv6' ? '[::1]' : '127.0.0.1'
    const ask = `curl -fsS -o /dev/null 127.0.0.1:10256/healthz && curl -fsS '${loopback}:10249/proxyMode'`
    await eventually(async () => assert.equal(await shell.onNode(node, ask), mode))
    if (isFlat) await eventually(() => shell.onNode(node, 'nft list map ip kube-proxy flat/endpoints-ips-tcp'))
  }
}

export async function originalImage(shell: Workstation, addon: Addon): Promise<string> {
  return (await kubeadmSpec(shell, addon)).template.spec?.containers[0]?.image ?? ''
}

/** Saved in an annotation at first sight, so that a later run on the same cluster finds it too. */
async function kubeadmSpec(shell: Workstation, { workload }: Addon): Promise<V1DeploymentSpec> {
  const key = 'kubewire.test/kubeadm-spec'
  const { metadata, spec } = await shell.get<V1Deployment>(`-n kube-system ${workload}`)
  const saved = metadata?.annotations?.[key]
  if (saved === undefined)
    await shell.sh(`kubectl -n kube-system annotate ${workload} "${key}=$(cat)"`, JSON.stringify(spec))
  return JSON.parse(saved ?? JSON.stringify(spec)) as V1DeploymentSpec
}

/** Resolves to whether the mode changed. kubeadm's empty mode means iptables, and stays as it is. */
async function setProxyMode(shell: Workstation, mode: Addons['mode']): Promise<boolean> {
  const config = (await shell.get<V1ConfigMap>('-n kube-system configmap/kube-proxy')).data?.['config.conf'] ?? ''
  if ((/^mode: (\w+)/m.exec(config)?.[1] ?? 'iptables') === mode) return false
  const patch = { data: { 'config.conf': config.replace(/^mode: .*/m, `mode: ${mode}`) } }
  await shell.sh('kubectl -n kube-system patch configmap/kube-proxy --patch "$(cat)"', JSON.stringify(patch))
  return true
}
