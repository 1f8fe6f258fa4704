// Finds the Corefile of CoreDNS, and the files mounted next to it, among a cluster's ConfigMaps. It presents those
// files to the Corefile parser as a file system.

import type { PluginDefinition } from '@kubewire/dns-core'
import type { CorefileSurroundings } from '@kubewire/dns-core/corefile'
import { printCorefileProblem, type ServerPlans, serverPlans } from '@kubewire/dns-core/corefile'
import { mountedImports } from '@kubewire/dns-core/internal'
import {
  type ClusterSnapshot,
  type ConfigMap,
  type ObjectRef,
  type Problem,
  printRef,
  refOf,
} from '@kubewire/kube-model'

/** The text of a Corefile, and the name to use for it in messages. */
export interface Corefile {
  readonly text: string
  readonly fileName: string
  /** The definitions of any plugins that the Corefile uses and that are not built in. */
  readonly plugins?: readonly PluginDefinition<unknown>[] | undefined
}

/** File contents by absolute path. */
export type MountedFiles = { readonly [path: string]: string }

/** A Corefile with the files that it can import or read. */
export interface MountedCorefile extends Corefile {
  readonly files?: MountedFiles
}

/** The configuration of the cluster DNS. */
export interface ClusterCorefile {
  /** The user's Corefile, or that of the ConfigMap `kube-system/coredns` or its RKE2 equivalent, or kubeadm's. */
  readonly corefile: MountedCorefile
  /** The ConfigMap, if `corefile` comes from one. */
  readonly source: ObjectRef | undefined
  /** `corefile`, or kubeadm's if that of `source` cannot be run. */
  readonly runnable: MountedCorefile
  /** All mounted files, even if `corefile` lacks them because an import cannot be run. */
  readonly files: MountedFiles
  /** An error in the Corefile of `source` with which CoreDNS does not start. */
  readonly error?: string
  /** Says what is not simulated. */
  readonly note?: string
}

export function resolveCorefile(
  snapshot: ClusterSnapshot,
  given: Corefile | undefined,
  plugins: Corefile['plugins'] = given?.plugins,
): ClusterCorefile {
  const configMap = given ? undefined : corefileConfigMap(snapshot)
  const source = configMap && refOf(configMap, 'ConfigMap')
  const kubeadm = { text: kubeadmCorefile, fileName: defaultCorefileName }
  const declared = source && { text: configMap?.data?.['Corefile'] ?? '', fileName: printRef(source) }
  const files = mountedFiles(snapshot)
  const corefile: MountedCorefile = { files, ...(given ?? declared ?? kubeadm), plugins }
  const { failure, isInvalid } = planCorefile(corefile)
  if (failure === undefined) return { corefile, source, files, runnable: corefile }
  const alone = { ...corefile, files: {} }
  const hasFiles = Object.keys(corefile.files ?? {}).length > 0
  if (!isInvalid && hasFiles && planCorefile(alone).failure === undefined)
    return {
      corefile: alone,
      source,
      files,
      runnable: alone,
      note: `the Corefile's imports are ignored, since they cannot be run offline: ${failure}`,
    }
  if (source === undefined) return { corefile, source, files, runnable: corefile }
  const note = `kubeadm's Corefile is assumed, since the cluster's cannot be run offline: ${failure}`
  return { corefile, source, files, runnable: kubeadm, ...(isInvalid ? { error: failure } : { note }) }
}

interface PlannedCorefile extends ServerPlans {
  /** The imports and environment variables that were not available. */
  readonly missingInputs: Set<string>
  /** Lists the errors, if there are any. */
  readonly failure?: string
  /** True if an error is not due to an unsupported plugin, an unset variable or a missing import. */
  readonly isInvalid?: boolean
}

/** Matches variables, the placeholders of templates, and transports that only CoreDNS has. */
const unsupportedSyntax =
  /\{[$%]|[$%]\{|\$\(?[A-Z]|\b__[A-Z]|<[A-Z_]+>|\b[A-Z]+_[A-Z_]+\b|\bUPSTREAMNAMESERVER\b|\{\{|\b(?:grpc|quic|https3):\/\//

/** Parses and validates a Corefile. */
export function planCorefile({ text, fileName, plugins, files = {} }: MountedCorefile): PlannedCorefile {
  const missingInputs = new Set<string>()
  const surroundings = createParserEnvironment(files, missingInputs)
  const plans = { ...serverPlans(text, { fileName, root: '', defaultPort: 53, surroundings, plugins }), missingInputs }
  const errors = plans.problems.filter(({ severity }) => severity === 'error')
  if (errors.length === 0) return plans
  const messages = errors.map((one) => `${one.position ? '' : `${fileName}: `}${printCorefileProblem(one)}`)
  if (plugins === undefined && errors.some(({ reason }) => reason === 'NoSuchPlugin'))
    messages.push('if it is a plugin of your own, the dns commands load its file with --extension')
  if (/\r(?!\n)/.test(text)) messages.push('its lines end with CR alone, which CoreDNS does not take as a line break')
  const lines = [text, ...Object.values(files)].flatMap((one) => one.replaceAll(/#.*/g, '').split('\n'))
  const isUnsupported = ({ code, reason, object, position }: Problem): boolean => {
    if (code === 'DNS_UNKNOWN_DIRECTIVE' && reason !== 'Misspelt') return true
    const line = position && (files[position.file] ?? text).split('\n')[position.line - 1]
    if (line?.trim().startsWith('import ')) return true
    // An error in a plugin's arguments is excused only by that plugin's own lines.
    const suspects =
      object.kind === 'plugin' ? linesOfPlugin(lines, object.name) : lines.filter((one) => !one.includes('"'))
    return suspects.some((one) => unsupportedSyntax.test(one))
  }
  return { ...plans, failure: messages.join('; '), isInvalid: !errors.every(isUnsupported) }
}

/** Returns the lines of a plugin's directives, with those of their blocks. */
function linesOfPlugin(lines: readonly string[], name: string): readonly string[] {
  let isInBlock = false
  return lines.filter((line) => {
    const words = line.trim().split(/\s+/)
    if (!isInBlock && !words.includes(name)) return false
    isInBlock = isInBlock ? !words.includes('}') : words.at(-1) === '{'
    return true
  })
}

/** Returns the cluster domain: the first zone of a `kubernetes` plugin, preferably `cluster.local.`. */
export function clusterZoneOf({ text }: Corefile): string {
  const zones = [...text.matchAll(/^\s*kubernetes\s+([a-z][\w.-]*)/gm)].map(([, zone = '']) =>
    zone.replace(/\.?$/, '.'),
  )
  return zones.includes('cluster.local.') ? 'cluster.local.' : (zones[0] ?? 'cluster.local.')
}

/** The `fileName` of the default Corefile that is used if the input has none. */
export const defaultCorefileName = 'the default kubeadm Corefile'

function corefileConfigMap({ configMaps }: ClusterSnapshot): ConfigMap | undefined {
  return ['coredns', 'rke2-coredns-rke2-coredns']
    .map((name) => configMaps.get(name, 'kube-system'))
    .find((one) => one?.data?.['Corefile'] !== undefined)
}

/**
 * Returns the files that CoreDNS would find under /etc/coredns: the other keys of the Corefile's ConfigMap, and those
 * of `coredns-custom` in `custom/`, where AKS and k3s mount them.
 */
function mountedFiles(snapshot: ClusterSnapshot): MountedFiles {
  const { Corefile: _, ...siblingFiles } = corefileConfigMap(snapshot)?.data ?? {}
  const custom = Object.entries(snapshot.configMaps.get('coredns-custom', 'kube-system')?.data ?? {})
  const entries = [...Object.entries(siblingFiles), ...custom.map(([key, text]) => [`custom/${key}`, text])]
  return Object.fromEntries(entries.sort().map(([path, text]) => [`/etc/coredns/${path}`, String(text)]))
}

/**
 * Returns the file system and environment for the Corefile parser. Imports are read from `files`, and no environment
 * variable is set. Each missing import, and each variable that the parser looks up, is recorded in `missingInputs`.
 */
export function createParserEnvironment(
  files: MountedFiles,
  missingInputs: Set<string> = new Set(),
): CorefileSurroundings {
  const imports = mountedImports(files)
  const read: CorefileSurroundings['files']['read'] = (pattern, importingFile) => {
    const matchingFiles = imports.read(pattern, importingFile)
    if (matchingFiles.length === 0) missingInputs.add(`import ${pattern}`)
    return matchingFiles
  }
  const environment = (name: string): undefined => {
    missingInputs.add(`variable ${name}`)
  }
  return { files: { read }, environment }
}

// Based on the Corefile that kubeadm installs. `forward` never sends a query, because the analysis has no network.
export const kubeadmCorefile: string = `.:53 {
    errors
    kubernetes cluster.local in-addr.arpa ip6.arpa {
        pods insecure
        fallthrough in-addr.arpa ip6.arpa
        ttl 30
    }
    forward . /etc/resolv.conf
    cache 30
    loadbalance
}
`
