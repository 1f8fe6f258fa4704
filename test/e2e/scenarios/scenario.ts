// A scenario starts with kubeadm's add-ons and manifests/shop.yaml, and without Helm releases or an ingress controller.

import type { Addons } from '../addons.ts'
import type { Workstation } from '../workstation.ts'

export interface Scenario {
  readonly name: string
  /** The images in kubeadm's kube-proxy DaemonSet and CoreDNS Deployment at the start. */
  readonly addons: Addons['images']
  /** Also runs on dual-stack and IPv6-only clusters. */
  readonly isForEveryFamily?: true
  run(shell: Workstation): Promise<void>
}
