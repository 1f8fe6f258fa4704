// The state that the web UI's analysis keeps for one version of the input.

import type { Input, ProxySettings } from '@kubewire/analysis'
import type { ClusterDns } from '@kubewire/analysis/internal'
import type { Ruleset } from '@kubewire/iptables-gen'
import type { Translation } from '@kubewire/nginx-gen'
import type { ClusterDocument, DocumentFlags } from '../cluster-document.ts'
import type { ObjectIndex } from '../path/object-index.ts'

/** One version of the input, and the models of it that the traces share. Each function caches its result. */
export interface EngineContext {
  /** The JSON that the UI server sent: the Kubernetes objects, and the flags of `kubewire ui`. */
  readonly document: ClusterDocument
  /** The same objects for the analysis library. Its `snapshot` indexes them by kind, and includes assumed ones. */
  readonly input: Input
  /** Finds the objects that own an IP address. */
  readonly objectIndex: () => ObjectIndex
  readonly dns: () => ClusterDns
  /** The ingress controller's model of nginx (`value`), and the problems that it found. */
  readonly ingressTranslation: () => Translation
  /** The iptables rules that have been built so far, by IP family and node. */
  readonly rulesetCache: Map<string, Ruleset>
}

/** Returns the settings of the simulated kube-proxy on a node. */
export function proxySettingsOf(flags: DocumentFlags, node: string): ProxySettings {
  return { clusterCidrs: flags['cluster-cidr'], masqueradeAll: flags['masquerade-all'], node }
}
