// What the dns commands share: the Corefile, and a server over the objects that needs no network.

import { pathToFileURL } from 'node:url'
import { type Corefile, InputError } from '@kubewire/analysis'
import { type ClusterDns, corefileOf, startClusterDns } from '@kubewire/analysis/internal'
import { describeImportError } from '@kubewire/daemon-kit/internal'
import { createPlugins } from '@kubewire/dns-core'
import type { ClusterSnapshot } from '@kubewire/kube-model'
import type { Output } from '../output/output.ts'
import { readText } from './read-text.ts'

/** The flags of every dns command. */
export const dnsFlags = {
  corefile: {
    kind: 'string',
    default: '',
    help: "the Corefile; default: ConfigMap kube-system/coredns, or else kubeadm's Corefile",
  },
} as const

/** The flag that loads plugins. It runs the file, so it is never taken from the input. */
export const pluginFlags = {
  extension: {
    kind: 'string',
    default: '',
    help: 'an ES module that defines additional DNS plugins, as for coredns-ts',
  },
} as const

type DnsValues = { readonly corefile: string; readonly extension: string }

/**
 * Reads the Corefile and starts its plugins over the snapshot.
 *
 * @throws InputError when it cannot be used, with every problem
 */
export async function dnsInput(snapshot: ClusterSnapshot, values: DnsValues, output: Output): Promise<ClusterDns> {
  return startClusterDns(snapshot, await corefileFor(snapshot, values, output))
}

/** The Corefile of `--corefile` or of the snapshot, with the plugins of `--extension`. */
export async function corefileFor(snapshot: ClusterSnapshot, values: DnsValues, output: Output): Promise<Corefile> {
  return { ...((await readCorefile(values, output)) ?? corefileOf(snapshot)), plugins: await readPlugins(values) }
}

/**
 * The plugins of `--extension`, if it is given.
 *
 * @throws InputError when the module cannot be loaded
 */
export async function readPlugins({ extension }: Pick<DnsValues, 'extension'>): Promise<Corefile['plugins']> {
  if (extension === '') return undefined
  try {
    const module = (await import(pathToFileURL(extension).href)) as { readonly default?: unknown }
    return createPlugins(module.default)
  } catch (cause) {
    throw new InputError(`failed to load the extension ${extension}: ${await describeImportError(extension, cause)}`)
  }
}

/** The file of `--corefile`, if it is given. */
export async function readCorefile(
  { corefile }: { readonly corefile: string },
  output: Output,
): Promise<Corefile | undefined> {
  return corefile === '' ? undefined : { text: await readText(corefile, output), fileName: corefile }
}
