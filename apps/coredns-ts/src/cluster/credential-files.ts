// Reads the credential files of an API server connection, so that shared-clusters.ts can detect that they have changed.
// A connection reads them only once, so a Corefile reload must reconnect to pick up a change.

import { readFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import type { ClusterAccess } from '@kubewire/dns-core'

/** Returns the contents of the kubeconfig and the files that it names, or else of the files of the `tls` option. */
export function readCredentialFiles({ kubeconfig, tls }: ClusterAccess): readonly string[] {
  if (kubeconfig === undefined) return Object.values(tls ?? {}).map(readTextOrEmpty)
  const text = readTextOrEmpty(kubeconfig.file)
  // Find the certificate and key paths that the kubeconfig refers to, in YAML or JSON.
  const files = text.match(/(?<=(?:certificate-authority|client-certificate|client-key)"?: *["']?)[^\s"',}]+/g) ?? []
  return [text, ...files.map((file) => readTextOrEmpty(resolve(dirname(kubeconfig.file), file)))]
}

function readTextOrEmpty(path: string): string {
  try {
    // The text is only compared, and latin1 preserves every byte.
    return readFileSync(path, 'latin1')
  } catch {
    // The attempt to connect reports the unreadable file.
    return ''
  }
}
