// Types for TLS certificates, and for the files that nginx.conf refers to. They belong to the model: the data from
// which nginx's configuration is generated. The model keeps certificates apart from servers, so a renewal changes no
// server. If nginx runs with Lua, the new certificate reaches it through shared memory, without a reload.

import type { ObjectRef } from '@kubewire/kube-model'
import type { CertificateFacts } from '../../language/encoding/certificate.ts'

/** The certificate id that refers to the default certificate. */
export const defaultCertificateId = 'default'

/** A certificate with its key. Never put `certificate` or `key` in a log or report. */
export interface Certificate {
  /** A hash of the content. */
  readonly id: string
  readonly secret: ObjectRef
  /** The chain in PEM format, leaf first. */
  readonly certificate: string
  readonly key: string
  /** Fields parsed from the certificate, such as its DNS names and validity period. */
  readonly facts: CertificateFacts
}

/** All certificates in use. */
export interface TlsModel {
  /** `undefined` if none is configured or it is unusable. The controller then generates a self-signed one. */
  readonly defaultCertificate: Certificate | undefined
  /** The certificates, sorted by id. */
  readonly certificates: readonly Certificate[]
  /**
   * Maps each host or alias to a certificate id (`default` for the default one). A host that is not listed has no TLS.
   */
  readonly hosts: { readonly [host: string]: string }
}

/** A file that nginx.conf refers to. Its name contains a hash of its content, so a changed Secret gives a new name. */
export interface ConfigFile {
  /** A name such as `passwd-HASH`, `ca-HASH.pem` or `pair-HASH.pem`. It never contains user text. */
  readonly name: string
  readonly content: string
  /** The encoding of `content`. Default: UTF-8 text. */
  readonly encoding?: 'base64'
  /** Whether only nginx may read the file. */
  readonly isSecret: boolean
}

export const keyPairFileName = (certificateId: string): string => `pair-${certificateId}.pem`

/** Returns the file that contains a certificate chain and its key. */
export function keyPairFile({ id, certificate, key }: Certificate): ConfigFile {
  return { name: keyPairFileName(id), content: `${certificate.trim()}\n${key.trim()}\n`, isSecret: true }
}

/** A file for the controller to write to disk. It is like a `ConfigFile`, but its content may not be available yet. */
export interface NamedFile {
  readonly name: string
  /** A promise if the content is still being generated. It is awaited only if the file does not exist yet. */
  readonly content: string | Promise<string>
  readonly isSecret: boolean
  /** The encoding of `content`. Default: UTF-8 text. */
  readonly encoding?: 'base64'
}
