// Converts a parsed configuration back to the KubeProxyConfiguration file format, for kube-proxy's `--write-config-to`
// flag and `/configz` endpoint. The output follows the formatting of upstream kube-proxy, which is written in Go.

import { printGoDuration } from '@kubewire/kube-model'
import { stringify } from 'yaml'
import type { ProxyConfiguration } from './defaults.ts'
import { configFields, type FieldValue } from './fields.ts'

/**
 * Returns the configuration as a nested object. For example, 30,000 milliseconds at the path `iptables.syncPeriod`
 * become `{ iptables: { syncPeriod: '30s' } }`.
 */
export function configurationData(configuration: ProxyConfiguration): { readonly [name: string]: unknown } {
  const root: Record<string, unknown> = {
    apiVersion: 'kubeproxy.config.k8s.io/v1alpha1',
    kind: 'KubeProxyConfiguration',
  }
  for (const field of configFields) {
    const value = configuration.values.get(field.path) ?? null
    // kube-proxy omits a few fields when they are empty.
    if (isOmitted(field.path, value)) continue
    const parts = field.path.split('.')
    let section = root
    for (const part of parts.slice(0, -1)) {
      section[part] ??= {}
      section = section[part] as Record<string, unknown>
    }
    section[parts.at(-1) ?? ''] = field.kind === 'duration' ? printGoDuration(Number(value)) : value
  }
  return root
}

/** Prints the configuration as YAML, with sorted keys as kube-proxy writes it. */
export function printConfiguration(configuration: ProxyConfiguration): string {
  const text = stringify(configurationData(configuration), {
    // Kubernetes parses YAML 1.1, so quote the strings that this version reads as a boolean, number or date.
    compat: 'yaml-1.1',
    sortMapEntries: true,
    indentSeq: false,
    singleQuote: true,
  })
  // kube-proxy uses single quotes for a string with special characters, but double quotes for one that would otherwise
  // parse as another type. So change the quotes of values such as '', '0' and 'true'.
  return text.replaceAll(/: '(|[-+]?[0-9][0-9.]*|true|false|yes|no|on|off|null|~)'$/gim, ': "$1"')
}

function isOmitted(path: string, value: FieldValue): boolean {
  if (path === 'featureGates') return Object.keys(value ?? {}).length === 0
  if (path === 'logging.vmodule') return value === null
  return path === 'windowsRunAsService' && value === false
}
