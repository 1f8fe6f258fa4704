// Finds the kube-proxy configurations that use IPVS mode, and lists what changes when the nodes switch to iptables or
// nftables mode.

import { parseConfiguration, withDefaults } from '@kubewire/iptables-gen/config'
import { listIpvsMigrationNotes, loopbackNodePortWarnings } from '@kubewire/iptables-gen/internal'
import { type ConfigMap, type KubeObject, type ObjectRef, type Problem, printRef } from '@kubewire/kube-model'
import { markdownRow } from '../report/escape.ts'

/**
 * One consequence of leaving IPVS mode. The field names are shared with the ingress-nginx entries of the audit
 * (`AuditEntry`), so that both fit in one JSON report.
 */
export interface IpvsEntry {
  readonly kind: 'ipvs'
  /** The affected field of the KubeProxyConfiguration. */
  readonly name: string
  readonly object: ObjectRef
  /** The support status in Kubewire, which has no IPVS mode. */
  readonly here: 'changed'
  /** What changes. */
  readonly detail: string
  /** The action that the operator should take. */
  readonly elsewhere: string
}

/** The text of one KubeProxyConfiguration, and where it was found. */
export interface ProxyConfigurationText {
  readonly object: ObjectRef
  readonly text: string
}

/** The proxy mode that replaces IPVS. */
type TargetMode = 'iptables' | 'nftables'

/** Extracts the KubeProxyConfiguration documents from a YAML or JSON text, such as kubeadm's configuration. */
export function proxyConfigurationsInText(text: string, object: ObjectRef): readonly ProxyConfigurationText[] {
  // Matches `kind` in YAML or JSON. The lookbehind skips escaped JSON inside a string.
  const kindPattern = /^kind: *["']?KubeProxyConfiguration\b|(?<!\\)"kind": *"KubeProxyConfiguration"/m
  return text.split(/^---.*$/m).flatMap((document) => (kindPattern.test(document) ? [{ object, text: document }] : []))
}

/** Extracts the KubeProxyConfiguration documents from the ConfigMaps among `objects`. */
export function proxyConfigurationsInObjects(objects: readonly KubeObject[]): readonly ProxyConfigurationText[] {
  return objects.filter((object): object is ConfigMap => object.kind === 'ConfigMap').flatMap(configurationsInConfigMap)
}

function configurationsInConfigMap({ metadata = {}, data }: ConfigMap): readonly ProxyConfigurationText[] {
  const { name = '', namespace } = metadata
  return Object.entries(data ?? {}).flatMap(([key, value]) => {
    const text = String(value)
    const object = { kind: 'ConfigMap', name, ...(namespace && { namespace }) }
    const configurations = proxyConfigurationsInText(text, object)
    // kubeadm stores the configuration under this name and key. Accept it even without a `kind`, so that the parser
    // reports the missing field.
    const isKubeadmKey = name === 'kube-proxy' && key === 'config.conf'
    return configurations.length === 0 && isKubeadmKey ? [{ object, text }] : configurations
  })
}

/**
 * Lists what changes when each IPVS configuration switches to `targetMode`. `problems` has the errors and warnings of
 * all configurations, whatever their mode.
 */
export function auditIpvs(
  configurations: readonly ProxyConfigurationText[],
  targetMode: TargetMode,
): { readonly entries: readonly IpvsEntry[]; readonly problems: readonly Problem[] } {
  const parsed = configurations.map(({ object, text }) => ({ object, ...parseConfiguration(text, printRef(object)) }))
  return {
    entries: parsed.flatMap((configuration) => migrationEntries(configuration, targetMode)),
    problems: parsed.flatMap((configuration) => configurationProblems(configuration, targetMode)),
  }
}

/** A parsed KubeProxyConfiguration, and where it was found. `values` has its fields by name. */
type ParsedProxyConfiguration = ReturnType<typeof parseConfiguration> & { readonly object: ObjectRef }

/** Returns what changes for one configuration, or nothing if it does not use IPVS mode. */
function migrationEntries({ object, values }: ParsedProxyConfiguration, targetMode: TargetMode): readonly IpvsEntry[] {
  if (values?.get('mode') !== 'ipvs') return []
  const modeChange = {
    field: 'mode',
    change: `The mode becomes ${targetMode}. Connections that are open through IPVS break.`,
    action: 'Drain each node before it switches.',
  }
  // Defaults depend on the mode, so apply them twice: to the configuration with the new mode, and to the IPVS one.
  const afterSwitch = new Map([...values, ['mode', targetMode]])
  const changes = listIpvsMigrationNotes(withDefaults(afterSwitch), withDefaults(values))
  return [modeChange, ...changes].map(
    ({ field, change, action }): IpvsEntry => ({
      kind: 'ipvs',
      name: field,
      object,
      here: 'changed',
      detail: change,
      elsewhere: action,
    }),
  )
}

function configurationProblems(
  { object, values, problems }: ParsedProxyConfiguration,
  targetMode: TargetMode,
): readonly Problem[] {
  const parseProblems = problems.map((problem) => ({ ...problem, object }))
  if (values === undefined) return parseProblems
  // The warning about NodePorts on loopback applies only to nftables mode, so check the configuration as it will be
  // after the switch.
  const afterSwitch = values.get('mode') === 'ipvs' ? new Map([...values, ['mode', targetMode]]) : values
  return [...parseProblems, ...loopbackNodePortWarnings(withDefaults(afterSwitch), object)]
}

/** Prints one Markdown table of changes for each configuration. */
export function printIpvsAudit(entries: readonly IpvsEntry[]): string {
  return [...Map.groupBy(entries, ({ object }) => printRef(object))]
    .map(([objectName, objectEntries]) =>
      [
        '# Leaving IPVS mode',
        '',
        markdownRow([`field of ${objectName}`, 'what changes', 'what to do']),
        '| --- | --- | --- |',
        ...objectEntries.map(({ name, detail, elsewhere: action }) => markdownRow([name, detail, action])),
        '',
      ].join('\n'),
    )
    .join('\n')
}
