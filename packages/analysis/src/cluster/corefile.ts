// Finds the Corefile of CoreDNS, and the files mounted next to it, among a cluster's ConfigMaps. It presents those
// files to the Corefile parser as a file system. Used wherever the cluster's DNS is simulated.

import type { PluginDefinition } from '@kubewire/dns-core'
import type { CorefileSurroundings } from '@kubewire/dns-core/corefile'
import { type ClusterSnapshot, type ConfigMap, keyOf } from '@kubewire/kube-model'

/** The text of a Corefile, and the name to use for it in messages. */
export interface Corefile {
  readonly text: string
  readonly fileName: string
  /** The definitions of any plugins that the Corefile uses and that are not built in. */
  readonly plugins?: readonly PluginDefinition<unknown>[] | undefined
}

/** File contents by absolute path. */
export type MountedFiles = { readonly [path: string]: string }

/**
 * Returns the Corefile from the ConfigMap `kube-system/coredns` or its RKE2 equivalent, or kubeadm's default if there
 * is neither.
 */
export function corefileOf(snapshot: ClusterSnapshot): Corefile {
  const configMap = corefileConfigMap(snapshot)
  return configMap
    ? { text: configMap.data?.['Corefile'] ?? '', fileName: `ConfigMap ${keyOf(configMap)}` }
    : { text: kubeadmCorefile, fileName: defaultCorefileName }
}

/** The `fileName` of the default Corefile that is used if the input has none. */
export const defaultCorefileName = 'the default kubeadm Corefile'

function corefileConfigMap({ configMaps }: ClusterSnapshot): ConfigMap | undefined {
  return ['coredns', 'rke2-coredns-rke2-coredns']
    .map((name) => configMaps.get(name, 'kube-system'))
    .find((one) => one?.data?.['Corefile'] !== undefined)
}

/**
 * Returns the files that CoreDNS would find under /etc/coredns: the other keys of the Corefile's ConfigMap, and those
 * of `coredns-custom` in `custom/`, where AKS and k3s mount them.
 */
export function mountedFiles(snapshot: ClusterSnapshot): MountedFiles {
  const { Corefile: _, ...siblingFiles } = corefileConfigMap(snapshot)?.data ?? {}
  const custom = Object.entries(snapshot.configMaps.get('coredns-custom', 'kube-system')?.data ?? {})
  const entries = [...Object.entries(siblingFiles), ...custom.map(([key, text]) => [`custom/${key}`, text])]
  return Object.fromEntries(entries.sort().map(([path, text]) => [`/etc/coredns/${path}`, String(text)]))
}

/**
 * Returns the file system and environment for the Corefile parser. Imports are read from `files`, and no environment
 * variable is set. Each missing import, and each variable that the parser looks up, is recorded in `missingInputs`.
 */
export function createParserEnvironment(
  files: MountedFiles,
  missingInputs: Set<string> = new Set(),
): CorefileSurroundings {
  const read: CorefileSurroundings['files']['read'] = (pattern, importingFile) => {
    const directory = Object.hasOwn(files, importingFile) ? importingFile.replace(/[^/]*$/, '') : '/etc/coredns/'
    const path = pattern.startsWith('/') ? pattern : directory + pattern.replace(/^\.\//, '')
    // Converts the import's glob to a regex. Only the first `?` and the first `*` are converted to wildcards.
    const escaped = path.replaceAll(/[^\w*?]/g, '\\$&')
    const glob = new RegExp(`^${escaped.replace('?', '[^/]').replace('*', '[^/]*')}$`)
    const matchingFiles = Object.entries(files).flatMap(([file, text]) => (glob.test(file) ? { file, text } : []))
    if (matchingFiles.length === 0) missingInputs.add(`import ${pattern}`)
    return matchingFiles
  }
  const environment = (name: string): undefined => {
    missingInputs.add(`variable ${name}`)
  }
  return { files: { read }, environment }
}

// Based on the Corefile that kubeadm installs. `forward` never sends a query, because the analysis has no network.
const kubeadmCorefile = `.:53 {
    errors
    kubernetes cluster.local in-addr.arpa ip6.arpa {
        pods insecure
        fallthrough in-addr.arpa ip6.arpa
        ttl 30
    }
    forward . /etc/resolv.conf
    cache 30
    loadbalance
}
`
