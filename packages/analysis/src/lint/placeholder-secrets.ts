// Recognizes Secrets whose key material is filled in or decrypted before they are applied.

import { type Secret, snapshotOf } from '@kubewire/kube-model'
import type { Input } from '../input/input.ts'

const pemKeys = ['tls.crt', 'tls.key', 'ca.crt', 'ca.crl']

/** A variable, a template, an encrypted value, `<path:…>` or an ellipsis, alone or as the content of a PEM block. */
const placeholderValue = /^\s*(?:-----BEGIN [A-Z0-9 ]+-----\s*)?(?:\$|\{[{%]|ENC\[|<[^>]*>\s*(?:$|-)|\.\.\.)/

/** Omits such Secrets, so that they count as defined elsewhere, like those that SOPS has encrypted. */
export function withoutPlaceholderSecrets(input: Input): Input {
  const kept = [...input.snapshot.secrets].filter((secret) => !hasPlaceholder(secret))
  if (kept.length === input.snapshot.secrets.size) return input
  return { ...input, snapshot: { ...input.snapshot, secrets: snapshotOf(kept).secrets } }
}

function hasPlaceholder({ data }: Secret): boolean {
  return pemKeys.some((key) => placeholderValue.test(decodeIfBase64(data?.[key] ?? '')))
}

function decodeIfBase64(value: string): string {
  try {
    return atob(value)
  } catch {
    return value
  }
}
