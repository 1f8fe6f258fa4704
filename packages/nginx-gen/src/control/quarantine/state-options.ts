// The inputs, other than Kubernetes objects, that a running controller needs to render nginx's configuration: options,
// paths, the user's extension, the default certificate, and an interface for checking regexes.

import type { ConfigPaths } from '../../generate/nginx-conf/paths.ts'
import type { ResolveName } from '../../generate/shared-memory/backends.ts'
import type { Extension } from '../../read/extension.ts'
import type { ControllerOptions } from '../../read/flags/controller-options.ts'
import type { Model } from '../../read/model/model.ts'
import type { NamedFile } from '../../read/model/tls.ts'

/** A user's module that extends the controller, for example with annotations, and the file it was loaded from. */
export interface NamedExtension extends Extension {
  readonly file: string
}

/** The options and file paths for rendering the controller's configuration. */
export interface StateRendererOptions {
  readonly options: Partial<ControllerOptions>
  readonly paths: Partial<ConfigPaths>
  /**
   * How nginx learns the Ingress hosts. With `data`, Lua looks them up in a routing table in shared memory, so that
   * they can change without a reload. With `static`, each host gets a server block in nginx.conf.
   */
  readonly routes: 'data' | 'static'
  /** The directory for the files that nginx.conf refers to, such as the default certificate. */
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
 * Returns the name and content of the default certificate's file. It contains the certificate configured in `model`
 * (the translated cluster objects), or else `fallback`. The `id` of a configured certificate depends on its content, so
 * a new certificate gets a new file name, which changes nginx.conf and causes a reload.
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
