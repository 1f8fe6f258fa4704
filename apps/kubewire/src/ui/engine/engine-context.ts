// The state that the web UI's analysis keeps for one version of the input.

import type { Input, ProxySettings } from '@kubewire/analysis'
import type { Position } from '@kubewire/kube-model'
import type { ClusterDocument, DocumentFlags } from '../cluster-document.ts'
import type { ObjectIndex } from '../path/object-index.ts'

/** Finds the file and line of a field. `object` is a reference such as `Service shop/tea`. */
export type FindPosition = (object: string, field: string) => Promise<Position | undefined>

/** One version of the input. */
export interface EngineContext {
  /** The JSON that the UI server sent: the Kubernetes objects, and the flags of `kubewire ui`. */
  readonly document: ClusterDocument
  /** The objects that `-n` and `-l` select. Its `snapshot` indexes them by kind, and includes assumed ones. */
  readonly input: Input
  /** All objects, because a connection can cross namespaces. */
  readonly wholeInput: Input
  /** Finds the objects that own an IP address. */
  readonly objectIndex: () => ObjectIndex
  readonly findPosition: FindPosition
}

/** Returns the settings of the simulated kube-proxy on a node. */
export function proxySettingsOf(flags: DocumentFlags, node: string): ProxySettings {
  return { clusterCidrs: flags['cluster-cidr'], masqueradeAll: flags['masquerade-all'], node }
}
