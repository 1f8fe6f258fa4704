// The inputs other than the cluster from which a running controller renders nginx's configuration: options, paths, the
// extension and the default certificate. The pipeline and the deprecated `createStateRenderer` share them.

import type { ConfigPaths } from '../../generate/nginx-conf/paths.ts'
import type { ResolveName } from '../../generate/shared-memory/backends.ts'
import type { Extension } from '../../read/extension.ts'
import type { ControllerOptions } from '../../read/flags/controller-options.ts'
import type { Model } from '../../read/model/model.ts'
import type { NamedFile } from '../../read/model/tls.ts'

/** An extension with the path of the file that it was loaded from. */
export interface NamedExtension extends Extension {
  readonly file: string
}

/** The options and file paths for rendering the controller's configuration. */
export interface StateRendererOptions {
  readonly options: Partial<ControllerOptions>
  readonly paths: Partial<ConfigPaths>
  /**
   * `data` puts hosts into a routing table in shared memory, so that they change without a reload. `static` gives each
   * a server block.
   */
  readonly routes: 'data' | 'static'
  readonly filesDir: string
  /**
   * The certificate and key, as PEM, to serve if no default certificate is configured. It may be a promise, because the
   * content is not needed until its file is written.
   */
  readonly fallbackCertificate: string | Promise<string>
  /** Returns the addresses of an ExternalName Service's DNS name. */
  readonly resolve: ResolveName
}

/**
 * Returns the file of the default certificate. A configured certificate is named after its content, so changing it
 * changes nginx.conf and causes a reload.
 */
export function defaultCertificateFile(model: Model, fallback: string | Promise<string>): NamedFile {
  const { defaultCertificate } = model.tls
  if (defaultCertificate === undefined) return { name: 'default-own.pem', content: fallback, isSecret: true }
  const { id, certificate, key } = defaultCertificate
  return { name: `default-${id}.pem`, content: `${certificate.trim()}\n${key.trim()}\n`, isSecret: true }
}

/** Checks regexes with the regex library of a running nginx. */
export interface PatternCompiler {
  /** Returns the patterns that do not compile, each with its error message. */
  refusedPatterns(patterns: readonly string[]): Promise<ReadonlyMap<string, string>>
}
