// Detects at startup which optional nginx modules are usable (Brotli, ModSecurity, GeoIP2), and finds their rule files
// and databases, in the locations of the ingress-nginx image or of Debian's packages.

import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { InstalledModules } from '@kubewire/nginx-gen'
import { imageModsecurity } from '@kubewire/nginx-gen/internal'

// The candidates for ModSecurity's base configuration, and for the file that loads the OWASP Core Rule Set. The first
// existing path is used. `imageModsecurity` has the paths of the ingress-nginx image.
const ruleFiles = [imageModsecurity.rules, '/etc/nginx/modsecurity.conf']
const coreRuleFiles = [imageModsecurity.coreRules, '/usr/share/modsecurity-crs/owasp-crs.load']

/** The directory of the MaxMind databases in the ingress-nginx image. */
export const geoip2Directory = '/etc/ingress-controller/geoip'

/**
 * Returns the optional modules that are usable: the module is installed, and so are the files that it needs.
 * ModSecurity needs its base configuration, but not the Core Rule Set.
 *
 * @param editions - the databases of `--maxmind-edition-ids`. COMPAT: GeoIP2 is used only if all exist (maxmind.go
 * GeoLite2DBExists)
 * @param exists - reports whether an absolute path exists
 */
export function detectInstalledModules(
  modulesDir: string,
  editions: readonly string[],
  exists: (path: string) => boolean = existsSync,
): InstalledModules {
  const has = (name: string): boolean => exists(join(modulesDir, `ngx_http_${name}_module.so`))
  const rules = has('modsecurity') ? ruleFiles.find(exists) : undefined
  const databases = editions.map((edition) => join(geoip2Directory, `${edition}.mmdb`))
  const hasDatabases = databases.length > 0 && databases.every(exists)
  const coreRules = coreRuleFiles.find(exists)
  return {
    brotli: has('brotli_filter'),
    modsecurity:
      rules === undefined ? undefined : { rules, coreRules, ...(coreRules && readCoreRulesVersion(coreRules)) },
    geoip2: has('geoip2') && hasDatabases ? databases : undefined,
  }
}

/**
 * Reads the version of the OWASP Core Rule Set from the `rules/` directory next to the file `coreRules`. Returns `{}`
 * if the version is not found.
 */
export function readCoreRulesVersion(coreRules: string): { readonly coreRulesVersion?: string } {
  const file = join(dirname(coreRules), 'rules/REQUEST-901-INITIALIZATION.conf')
  const text = existsSync(file) ? readFileSync(file, 'utf8') : ''
  const coreRulesVersion = /^SecComponentSignature "OWASP_CRS\/([^"]+)"/m.exec(text)?.[1]
  return coreRulesVersion === undefined ? {} : { coreRulesVersion }
}
