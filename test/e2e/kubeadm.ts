// The parts of `kubeadm upgrade` that look at DNS and the proxy, to the version that the cluster has already.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { urlHost } from './cluster/addresses.ts'
import { controlPlaneNode, pauseImage } from './cluster/node-files.ts'
import { repository } from './programs.ts'
import { say } from './results.ts'
import type { Workstation } from './workstation.ts'

const preamble = 'export KUBECONFIG=/shared/kubeconfig; version=$(kubeadm version -o short)'

/** The checks that a page tells users to ignore. */
export function checksIgnoredBy(page: string): string {
  const text = readFileSync(join(repository, `docs/${page}.md`), 'utf8')
  const checks = /--ignore-preflight-errors=([\w,]+)/.exec(text)?.[1]
  if (checks === undefined) throw new Error(`docs/${page}.md names no checks to ignore`)
  return checks
}

/**
 * Runs `prepare`, and then the upgrade's plan, preflight checks and add-on phases. The control plane is plain processes, so
 * kubeadm gets its configuration uploaded, and Pods that only show the version. Does nothing on kind.
 */
export async function upgradeWithKubeadm(
  shell: Workstation,
  prepare: () => Promise<unknown>,
  ignoredChecks = '',
): Promise<void> {
  if (shell.cluster.networkOf === undefined) return
  const onControlPlane = (script: string): Promise<string> => shell.onNode(controlPlaneNode, `${preamble}\n${script}`)
  const pause = await onControlPlane('kubeadm config images list --config /etc/kubeadm.yaml | grep /pause:')
  for (const node of shell.cluster.nodes)
    await shell.onNode(node, `ctr -n k8s.io images tag --force ${pauseImage} ${pause}`)
  const [address = ''] = await shell.nodeAddresses(controlPlaneNode)
  try {
    await onControlPlane(`for phase in 'kubeconfig kubelet' 'control-plane all' 'etcd local' "upload-config all --kubeconfig $KUBECONFIG"; do
        kubeadm init phase $phase --config /etc/kubeadm.yaml
      done
      kubectl annotate --overwrite node ${controlPlaneNode} kubeadm.alpha.kubernetes.io/cri-socket=unix:///run/containerd/containerd.sock
      for component in kube-apiserver kube-controller-manager kube-scheduler; do
        kubectl -n kube-system run $component --image kubeadm.test/$component:$version --image-pull-policy Never \
          --labels component=$component,tier=control-plane \
          --annotations 'kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint=${urlHost(address)}:6443' \
          --overrides '{ "spec": { "nodeName": "${controlPlaneNode}", "hostNetwork": true } }'
      done`)
    await prepare()
    say('  kubeadm upgrade')
    // CreateJob allows its Pod only 15 s, and the control plane's images do not exist here.
    const ignored = ['CreateJob', 'ImagePull', ignoredChecks].filter(Boolean).join(',')
    await onControlPlane(`kubeadm upgrade plan $version --kubeconfig $KUBECONFIG --ignore-preflight-errors=${ignored}
      printf '%s\\n' 'apiVersion: kubeadm.k8s.io/v1beta4' 'kind: UpgradeConfiguration' > /run/upgrade.yaml
      echo "apply: { kubernetesVersion: $version, forceUpgrade: true, imagePullPolicy: Never,
        ignorePreflightErrors: [${ignored}] }" >> /run/upgrade.yaml
      kubeadm upgrade apply phase preflight --kubeconfig $KUBECONFIG --config /run/upgrade.yaml
      kubeadm upgrade apply phase addon all --kubeconfig $KUBECONFIG --config /run/upgrade.yaml
      kubeadm upgrade node phase addon all --kubeconfig $KUBECONFIG`)
  } finally {
    await shell.sh('kubectl -n kube-system delete pods -l tier=control-plane')
  }
}
