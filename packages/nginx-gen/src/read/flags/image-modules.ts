// Describes the optional nginx modules of the ingress-ts image. Offline tools cannot inspect a real nginx, so they
// assume these.

import type { ClusterSnapshot } from '@kubewire/kube-model'
import { imageCoreRulesVersion } from '../../language/values/core-rules.ts'
import { flag } from '../../language/values/values.ts'
import type { InstalledModules, ModsecurityFiles } from './optional-modules.ts'

/** The ModSecurity rule files of the ingress-ts image. The paths are the same as in the ingress-nginx image. */
export const imageModsecurity: { readonly [key in keyof ModsecurityFiles]: string } = {
  rules: '/etc/nginx/modsecurity/modsecurity.conf',
  coreRules: '/etc/nginx/owasp-modsecurity-crs/nginx-modsecurity.conf',
  coreRulesVersion: imageCoreRulesVersion,
}

/**
 * Returns the modules of the ingress-ts image that the objects enable, so that the rendered configuration loads no
 * others. GeoIP2 is never included, because the image has no database.
 */
export function imageModules({ configMaps, ingresses }: ClusterSnapshot): InstalledModules {
  const isOn = (text: string | undefined): boolean => flag.parse(String(text).trim()) === true
  const isSet = (key: string): boolean => [...configMaps].some(({ data }) => isOn(data?.[key]))
  const isAnnotated = [...ingresses].some(({ metadata }) =>
    Object.entries(metadata?.annotations ?? {}).some(
      ([key, text]) => key.endsWith('/enable-modsecurity') && isOn(text),
    ),
  )
  return {
    brotli: isSet('enable-brotli'),
    modsecurity: isAnnotated || isSet('enable-modsecurity') ? imageModsecurity : undefined,
    geoip2: undefined,
  }
}
