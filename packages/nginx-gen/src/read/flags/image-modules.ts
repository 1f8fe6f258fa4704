// Describes the optional nginx modules in the container image of ingress-ts, this project's Ingress controller. Tools
// that render nginx.conf from manifests cannot inspect a real nginx, so they assume these modules.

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
 * Returns the modules of the ingress-ts image that any ConfigMap or Ingress enables, so that the rendered configuration
 * loads no others. The controller's ConfigMap name and annotation prefix are not known here, so all of them count.
 * GeoIP2 is never included, because the image has no MaxMind database.
 */
export function imageModules({ configMaps, ingresses }: ClusterSnapshot): InstalledModules {
  const isOn = (text: string | undefined): boolean => flag.parse(String(text).trim()) === true
  const isEnabledInConfigMap = (key: string): boolean => [...configMaps].some(({ data }) => isOn(data?.[key]))
  const hasModsecurityAnnotation = [...ingresses].some(({ metadata }) =>
    Object.entries(metadata?.annotations ?? {}).some(
      ([key, text]) => key.endsWith('/enable-modsecurity') && isOn(text),
    ),
  )
  return {
    brotli: isEnabledInConfigMap('enable-brotli'),
    modsecurity: hasModsecurityAnnotation || isEnabledInConfigMap('enable-modsecurity') ? imageModsecurity : undefined,
    geoip2: undefined,
  }
}
