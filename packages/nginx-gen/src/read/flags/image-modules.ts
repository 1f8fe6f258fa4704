// The optional nginx modules that offline tools assume: those of the ingress-ts image.

import type { ClusterSnapshot } from '@kubewire/kube-model'
import { imageCoreRulesVersion } from '../../language/values/core-rules.ts'
import { flag } from '../../language/values/values.ts'
import type { InstalledModules, ModsecurityFiles } from './optional-modules.ts'

/** Where the image has ModSecurity's rules. They are the paths of the ingress-nginx image. */
export const imageModsecurity: { readonly [key in keyof ModsecurityFiles]: string } = {
  rules: '/etc/nginx/modsecurity/modsecurity.conf',
  coreRules: '/etc/nginx/owasp-modsecurity-crs/nginx-modsecurity.conf',
  coreRulesVersion: imageCoreRulesVersion,
}

/** The image's modules that the objects turn on, so that a rendered configuration loads no other. It has no GeoIP2 database. */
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
