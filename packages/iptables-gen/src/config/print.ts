// Converts a configuration back to the KubeProxyConfiguration file format, for `--write-config-to`, `/configz` and
// comparisons.

import { printGoDuration } from '@kubewire/kube-model'
import { stringify } from 'yaml'
import type { ProxyConfiguration } from './defaults.ts'
import { type FieldValue, fields } from './fields.ts'

/** Returns the fields as a nested object, with durations in Go's format. */
export function configurationData(configuration: ProxyConfiguration): { readonly [name: string]: unknown } {
  const root: Record<string, unknown> = {
    apiVersion: 'kubeproxy.config.k8s.io/v1alpha1',
    kind: 'KubeProxyConfiguration',
  }
  for (const field of fields) {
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
    // Quotes what Kubernetes' YAML 1.1 would read as a boolean, number or date.
    compat: 'yaml-1.1',
    sortMapEntries: true,
    indentSeq: false,
    singleQuote: true,
  })
  // Go's YAML printer uses single quotes for special characters, but double quotes for a string that would parse as
  // another type.
  return text.replaceAll(/: '(|[-+]?[0-9][0-9.]*|true|false|yes|no|on|off|null|~)'$/gim, ': "$1"')
}

function isOmitted(path: string, value: FieldValue): boolean {
  if (path === 'featureGates') return Object.keys(value ?? {}).length === 0
  if (path === 'logging.vmodule') return value === null
  return path === 'windowsRunAsService' && value === false
}
