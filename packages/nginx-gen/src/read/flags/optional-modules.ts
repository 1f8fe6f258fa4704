// Describes the nginx modules that may or may not be installed. The ingress controller uses this to report a ConfigMap
// key or an annotation that needs a missing module.

/**
 * The modules that settings and annotations can require. The controller uses Debian's nginx packages, which have no
 * suitable `opentelemetry` module, so that one is never available.
 */
export type OptionalModule = 'brotli' | 'modsecurity' | 'geoip2' | 'opentelemetry'

/** The paths of the installed ModSecurity rule files. `rules` is the base configuration. */
export interface ModsecurityFiles {
  readonly rules: string
  /** The OWASP core rule set, or `undefined` if it is not installed. */
  readonly coreRules: string | undefined
  /** The version of the core rule set, such as `3.3.7`, if it is known. */
  readonly coreRulesVersion?: string
}

/** The optional nginx modules that are installed, with the files that they need. */
export interface InstalledModules {
  readonly brotli: boolean
  readonly modsecurity: ModsecurityFiles | undefined
  /** The paths of the MaxMind databases. `undefined` if the module or any of the databases is missing. */
  readonly geoip2: readonly string[] | undefined
}

/** An installation without any optional module. */
export const noOptionalModules: InstalledModules = { brotli: false, modsecurity: undefined, geoip2: undefined }

/** Reports whether a module is installed. */
export function hasModule(installed: InstalledModules, module: OptionalModule): boolean {
  if (module === 'modsecurity') return installed.modsecurity !== undefined
  if (module === 'geoip2') return installed.geoip2 !== undefined
  return module === 'brotli' && installed.brotli
}

/** The message to report when a module is missing. */
export const missingModuleMessages: { readonly [M in OptionalModule]: string } = {
  brotli: 'the nginx module this needs is not available (libnginx-mod-http-brotli-filter)',
  modsecurity: 'the nginx module this needs is not available (libnginx-mod-http-modsecurity)',
  geoip2:
    'the nginx module this needs (libnginx-mod-http-geoip2) or a database of --maxmind-edition-ids is not available',
  opentelemetry: 'the nginx module this needs is not available',
}
