// What a running controller renders with, besides the cluster.

import type { ConfigPaths } from '../../generate/nginx-conf/paths.ts'
import type { ResolveName } from '../../generate/shared-memory/backends.ts'
import type { Extension } from '../../read/extension.ts'
import type { ControllerOptions } from '../../read/flags/controller-options.ts'
import type { Model } from '../../read/model/model.ts'
import type { NamedFile } from '../../read/model/tls.ts'

/** An extension and the file it is from. */
export interface NamedExtension extends Extension {
  readonly file: string
}

/** What a renderer needs. */
export interface StateRendererOptions {
  readonly options: Partial<ControllerOptions>
  readonly paths: Partial<ConfigPaths>
  /** Whether hosts are data for the router, or servers of the text. */
  readonly routes: 'data' | 'static'
  readonly filesDir: string
  /** PEM of certificate and key that is served where no other is configured; nothing is rendered from it. */
  readonly fallbackCertificate: string | Promise<string>
  /** Addresses of external names. */
  readonly resolve: ResolveName
}

/** The file of the default certificate. It is named by its content, so another certificate needs a reload. */
export function defaultCertificateFile(model: Model, fallback: string | Promise<string>): NamedFile {
  const { defaultCertificate } = model.tls
  if (defaultCertificate === undefined) return { name: 'default-own.pem', content: fallback, isSecret: true }
  const { id, certificate, key } = defaultCertificate
  return { name: `default-${id}.pem`, content: `${certificate.trim()}\n${key.trim()}\n`, isSecret: true }
}

/** The regex library of a running nginx. */
export interface PatternCompiler {
  /** The patterns that do not compile, each with the error. */
  refusedPatterns(patterns: readonly string[]): Promise<ReadonlyMap<string, string>>
}
