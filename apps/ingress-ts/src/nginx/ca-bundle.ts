// Checks a CA bundle before the TCP/UDP nginx gets it, because one that it cannot load fails its whole configuration.

import { X509Certificate } from 'node:crypto'
import { existsSync } from 'node:fs'
import type { ConfigFile } from '@kubewire/nginx-gen'

const results = new WeakMap<ConfigFile, boolean>()

/** Reports whether a path exists, or whether all PEM blocks of a generated file are certificates that OpenSSL parses. */
export function canLoadCaBundle(bundle: ConfigFile | string): boolean {
  if (typeof bundle === 'string') return existsSync(bundle)
  const result = results.get(bundle) ?? hasOnlyCertificates(bundle.content)
  results.set(bundle, result)
  return result
}

function hasOnlyCertificates(pem: string): boolean {
  const [, ...blocks] = `\n${pem}`.split(/\n\uFEFF?(?=-----BEGIN )/)
  try {
    return blocks.map((block) => new X509Certificate(block)).length > 0
  } catch {
    return false
  }
}
