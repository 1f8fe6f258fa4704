// What the scenarios need from a cluster, whoever created it. It starts with kubeadm's kube-proxy and CoreDNS.

import type { ImageSource } from '../../../tools/image/build-image.ts'
import type { IpFamily } from './addresses.ts'

export interface Cluster {
  readonly kubeconfig: string
  readonly nodes: readonly string[]
  /** The primary family first. */
  readonly families: readonly IpFamily[]
  /** Command prefix that runs a program outside the cluster, where it reaches the API server and the nodes. */
  readonly outside: readonly string[]
  /** Command prefix that runs a program as root on a node. */
  onNode(node: string): readonly string[]
  /** Command prefix that runs a program of this machine in a node's network. Only the built-in cluster has it. */
  networkOf?(node: string): readonly string[]
  /** Builds an image and imports it into every node under these names. */
  loadImage(source: ImageSource, references: readonly string[]): Promise<void>
}
