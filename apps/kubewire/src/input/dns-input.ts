// Loads the Corefile and any user-written plugins (`--extension`) for the commands that simulate DNS, and starts an
// in-process DNS server that needs no network. The server answers from a snapshot: the Kubernetes objects that the
// command read from manifests or from a cluster.

import { type Corefile, type Input, InputError } from '@kubewire/analysis'
import { type ClusterDns, createClusterDns, resolveCluster } from '@kubewire/analysis/internal'
import { describeImportError, importDefault, withLoadDeadline } from '@kubewire/daemon-kit/internal'
import { createPlugins } from '@kubewire/dns-core'
import type { Output } from '../output/output.ts'
import { readFileOrStdin } from './read-text.ts'

/** The flags of every dns command. */
export const dnsFlags = {
  corefile: {
    kind: 'string',
    default: '',
    help: "the Corefile; default: ConfigMap kube-system/coredns, or else kubeadm's Corefile",
  },
} as const

/**
 * The flag that loads additional plugins. Loading executes the file, so its path comes only from the command line and
 * never from the manifests.
 */
export const pluginFlags = {
  extension: {
    kind: 'string',
    default: '',
    help: 'an ES module that defines additional DNS plugins, as for coredns-ts',
  },
} as const

type DnsFlagValues = { readonly corefile: string; readonly extension: string }

/**
 * Reads the Corefile, and starts its plugins on the objects of the snapshot.
 *
 * @throws InputError when the Corefile is invalid; the message lists every problem
 */
export async function startDnsSimulation(input: Input, values: DnsFlagValues, output: Output): Promise<ClusterDns> {
  return createClusterDns(input.snapshot, await readCorefileWithPlugins(input, values, output))
}

/**
 * Returns the Corefile together with the plugins of `--extension`. The Corefile is the file of `--corefile`, or else
 * the snapshot's ConfigMap kube-system/coredns, or else kubeadm's default.
 */
export async function readCorefileWithPlugins(input: Input, values: DnsFlagValues, output: Output): Promise<Corefile> {
  const settings = { corefile: await readCorefileFlag(values, output), dnsPlugins: await loadPlugins(values) }
  return resolveCluster(input, settings).dns().corefile
}

/**
 * Loads the plugins of `--extension`. Returns `undefined` without that flag.
 *
 * @throws InputError when the module cannot be loaded
 */
export async function loadPlugins({ extension }: Pick<DnsFlagValues, 'extension'>): Promise<Corefile['plugins']> {
  if (extension === '') return undefined
  try {
    return createPlugins(await withLoadDeadline(() => importDefault(extension, /* version */ '')))
  } catch (cause) {
    throw new InputError(`failed to load the extension ${extension}: ${await describeImportError(extension, cause)}`)
  }
}

/** Reads the file of `--corefile`. Returns `undefined` without that flag. */
export async function readCorefileFlag(
  { corefile }: { readonly corefile: string },
  output: Output,
): Promise<Corefile | undefined> {
  return corefile === '' ? undefined : { text: await readFileOrStdin(corefile, output), fileName: corefile }
}
