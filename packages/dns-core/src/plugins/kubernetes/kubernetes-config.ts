// Parses the `kubernetes` directive for kubernetes.ts, and rejects invalid settings with the messages of CoreDNS
// (plugin/kubernetes/setup.go). `input.fail` rejects the Corefile, and `input.failPlain` does so without a file
// position. Neither throws, so parsing continues. The `parse…OrError` functions return a number or an error message.

import { parseSelector, type Selector } from '@kubewire/kube-model'
import { anyArguments, noArguments, oneArgument, oneOrMoreArguments } from '../../chain/arity.ts'
import type { ConfigureInput, PropertySpec } from '../../chain/plugin-definition.ts'
import type { Directive } from '../../corefile/directive.ts'
import { importedServiceLabel } from '../../kube/cluster-objects.ts'
import type { ClusterAccess, WatchRequest, WatchScope } from '../../kube/cluster-view.ts'
import { isReverseName, type PodMode, type ZoneOptions } from '../../kube/zone-options.ts'
import type { Name } from '../../message/name.ts'
import {
  fallthroughZones,
  goSyntaxError,
  parseDurationOrError,
  parseIntegerOrError,
  plainInteger,
  zoneList,
  zonesOrBlock,
} from '../shared/zone-arguments.ts'

/** The settings of the `kubernetes` directive. */
export interface KubernetesConfig {
  readonly options: ZoneOptions
  readonly fallthrough: readonly Name[]
  /** The cluster to connect to, and the objects to watch in it. */
  readonly watch: WatchRequest
  /** False with `noendpoints`. */
  readonly hasEndpoints: boolean
}

/** The properties allowed in the directive's block. `min` and `max` limit the number of arguments of each. */
export const kubernetesProperties: { readonly [name: string]: PropertySpec } = {
  endpoint: { ...oneOrMoreArguments, syntax: 'URL', summary: 'URL of the API server when no kubeconfig is given.' },
  tls: { min: 3, max: 3, syntax: 'CERT KEY CACERT', summary: 'Client certificate for `endpoint`.' },
  kubeconfig: {
    min: 1,
    max: 2,
    syntax: 'FILE [CONTEXT]',
    summary: 'Kubeconfig file and context; overrides `endpoint`.',
  },
  apiserver_qps: { ...oneArgument, syntax: 'N', summary: 'Requests per second to the API server.' },
  apiserver_burst: { ...oneArgument, syntax: 'N', summary: 'Burst of requests to the API server.' },
  apiserver_max_inflight: { ...oneArgument, syntax: 'N', summary: 'Maximum concurrent requests to the API server.' },
  namespaces: { ...oneOrMoreArguments, syntax: 'NS...', summary: 'Exposes only these namespaces.' },
  namespace_labels: {
    ...oneOrMoreArguments,
    syntax: 'EXPR',
    summary: 'Exposes only namespaces that match this label selector.',
  },
  labels: { ...oneOrMoreArguments, syntax: 'EXPR', summary: 'Exposes only objects that match this label selector.' },
  pods: {
    ...oneArgument,
    syntax: 'disabled|insecure|verified',
    summary: 'How IP-based Pod names are answered, default disabled.',
  },
  endpoint_pod_names: { ...noArguments, syntax: '', summary: 'Uses the Pod name for endpoints without a hostname.' },
  // `ttl` and `startup_timeout` accept extra arguments, but only the first is used.
  ttl: { min: 1, max: 99, syntax: 'N', summary: 'TTL of records in seconds, 0 to 3600, default 5.' },
  noendpoints: {
    ...noArguments,
    syntax: '',
    summary: 'Does not watch EndpointSlices; endpoint and headless names return NXDOMAIN.',
  },
  fallthrough: {
    ...anyArguments,
    syntax: '[ZONES...]',
    summary: 'Names that do not exist go to the next plugin.',
  },
  ignore: {
    ...anyArguments,
    syntax: 'empty_service',
    summary: 'Returns NXDOMAIN for Services without ready endpoints.',
  },
  multicluster: { ...anyArguments, syntax: 'ZONES...', summary: 'Zones that serve ServiceImports.' },
  zonal: { ...noArguments, syntax: '', summary: 'Names for endpoints of one topology zone.' },
  startup_timeout: {
    min: 1,
    max: 99,
    syntax: 'D',
    summary: 'How long startup waits for the initial sync with the API server.',
  },
}

export function configureKubernetes(input: ConfigureInput): KubernetesConfig {
  const [directive] = input.directives
  if (directive === undefined) throw new Error('a plugin is configured only where its directive stands')
  const zones = zonesOrBlock(input, directive.args)
  if (zones.every(isReverseName)) input.failPlain('non-reverse zone name must be used')
  const lines = (name: string): Directive[] => (directive.block ?? []).filter((line) => line.name.text === name)
  const last = (name: string): Directive | undefined => lines(name).pop()
  const has = (name: string): boolean => lines(name).length > 0
  const podMode = podModeOf(input, last('pods'))
  const multiclusterZones = lines('multicluster').flatMap((line) => zoneList(line.args))
  checkCombinations(input, directive, zones, multiclusterZones)
  const options: ZoneOptions = {
    zones,
    namespaces: new Set(lines('namespaces').flatMap((line) => line.args.map((arg) => arg.text))),
    podMode,
    usesPodNames: has('endpoint_pod_names'),
    ttlSeconds: ttlOf(input, last('ttl')),
    ignoresEmptyServices: ignoresEmpty(input, lines('ignore')),
    multiclusterZones,
    hasZonalNames: has('zonal'),
  }
  const labels = selectorOf(input, last('labels'), 'label')
  const namespaceLabels = selectorOf(input, last('namespace_labels'), 'namespace_label')
  const hasEndpoints = !has('noendpoints')
  const kinds = watchedKinds({
    labels,
    namespaceLabels,
    podMode,
    hasEndpoints,
    isMulticluster: multiclusterZones.length > 0,
  })
  const startupTimeoutMs = startupTimeout(input, last('startup_timeout'))
  return {
    options,
    fallthrough: lines('fallthrough').flatMap((line) => fallthroughZones(line)),
    watch: { access: apiServerAccessOf(input, lines), kinds, startupTimeoutMs },
    hasEndpoints,
  }
}

function watchedKinds(settings: {
  readonly labels: string
  readonly namespaceLabels: string
  readonly podMode: PodMode
  readonly hasEndpoints: boolean
  readonly isMulticluster: boolean
}): WatchRequest['kinds'] {
  const scope = (labelSelector: string, fieldSelector = ''): WatchScope => ({ labelSelector, fieldSelector })
  const activePodSelector = 'status.phase!=Succeeded,status.phase!=Failed,status.phase!=Unknown'
  // `ImportedSlice` is not an API kind. It is a second watch of EndpointSlices, for those that back a ServiceImport.
  // They have the label `multicluster.kubernetes.io/service-name` (`importedServiceLabel`), with any value.
  const importedSliceSelector =
    settings.labels === '' ? importedServiceLabel : `${settings.labels},${importedServiceLabel}`
  return {
    Service: scope(settings.labels),
    Namespace: scope(settings.namespaceLabels),
    ...(settings.hasEndpoints ? { EndpointSlice: scope(settings.labels) } : {}),
    ...(settings.podMode === 'verified' ? { Pod: scope(settings.labels, activePodSelector) } : {}),
    // COMPAT: ServiceImports are filtered by applying the `namespace_labels` selector to their own labels.
    ...(settings.isMulticluster
      ? { ServiceImport: scope(settings.namespaceLabels), ImportedSlice: scope(importedSliceSelector) }
      : {}),
  }
}

function checkCombinations(
  input: ConfigureInput,
  directive: Directive,
  zones: readonly Name[],
  multiclusterZones: readonly Name[],
): void {
  const has = (name: string): boolean => (directive.block ?? []).some((line) => line.name.text === name)
  if (has('namespaces') && has('namespace_labels')) {
    input.fail('namespaces and namespace_labels cannot both be set', directive.end)
  }
  if (has('zonal') && has('noendpoints')) {
    input.fail('zonal requires the endpoint cache; remove noendpoints', directive.end)
  }
  for (const zone of multiclusterZones) {
    if (zones.includes(zone)) continue
    input.fail(
      `is not authoritative for the multicluster zone ${zone} (authoritative zones: [${zones.join(' ')}])`,
      directive.end,
    )
  }
}

function podModeOf(input: ConfigureInput, line: Directive | undefined): PodMode {
  const text = line?.args[0]?.text
  if (text === undefined) return 'disabled'
  if (text === 'disabled' || text === 'insecure' || text === 'verified') return text
  input.failPlain(`wrong value for pods: ${text},  must be one of: disabled, verified, insecure`)
  return 'disabled'
}

function ttlOf(input: ConfigureInput, line: Directive | undefined): number {
  const token = line?.args[0]
  if (token === undefined) return 5
  // `plainInteger` reports a malformed number through `failPlain`, and then returns `undefined`.
  const ttl = plainInteger(input, token) ?? 5
  if (ttl < 0 || ttl > 3600) input.fail(`ttl must be in range [0, 3600]: ${ttl}`, token)
  return ttl
}

function ignoresEmpty(input: ConfigureInput, lines: readonly Directive[]): boolean {
  for (const { text } of lines.flatMap((line) => line.args.slice(0, 1))) {
    if (text !== 'empty_service') input.failPlain(`unable to parse ignore value: '${text}'`)
  }
  return lines.some((line) => line.args[0]?.text === 'empty_service')
}

function startupTimeout(input: ConfigureInput, line: Directive | undefined): number {
  const text = line?.args[0]?.text
  if (text === undefined) return 5000
  const parsed = parseDurationOrError(text)
  if (typeof parsed === 'string') input.failPlain(`failed to parse startup_timeout: ${text}, ${parsed}`)
  return typeof parsed === 'string' ? 5000 : parsed
}

/** Validates a label selector and returns its text, which is empty if the property is absent. */
function selectorOf(input: ConfigureInput, line: Directive | undefined, name: string): string {
  if (line === undefined) return ''
  const text = line.args.map((arg) => arg.text).join(' ')
  const prefix = `unable to parse ${name} selector value: '${text}': `
  const selector: Selector | undefined = parseSelector(text)
  // The API accepts `!=`, `<` and `>` in selectors, but CoreDNS rejects them.
  if (text.includes('!=')) input.failPlain(`${prefix}"!=" is not a valid label selector operator`)
  else if (/[<>]/.test(text))
    input.failPlain(`${prefix}"${text.includes('>') ? 'gt' : 'lt'}" isn't supported in label selectors`)
  else if (selector === undefined)
    input.failPlain(`${prefix}couldn't parse the selector string ${JSON.stringify(text)}`)
  return text
}

function apiServerAccessOf(input: ConfigureInput, lines: (name: string) => Directive[]): ClusterAccess {
  const argumentsOf = (name: string): string[] =>
    lines(name)
      .pop()
      ?.args.map((arg) => arg.text) ?? []
  const [file, context] = argumentsOf('kubeconfig')
  const [endpoint] = argumentsOf('endpoint')
  const [cert, key, ca] = argumentsOf('tls')
  const hasTls = cert !== undefined && key !== undefined && ca !== undefined
  return {
    ...(file === undefined ? {} : { kubeconfig: kubeconfigOf(file, context) }),
    ...(endpoint === undefined ? {} : { endpoint }),
    ...(hasTls ? { tls: { cert, key, ca } } : {}),
    qps: nonNegativeNumber(input, lines('apiserver_qps').pop(), 'apiserver_qps'),
    burst: nonNegativeInteger(input, lines('apiserver_burst').pop(), 'apiserver_burst'),
    maxInflight: nonNegativeInteger(input, lines('apiserver_max_inflight').pop(), 'apiserver_max_inflight'),
  }
}

function kubeconfigOf(file: string, context: string | undefined): NonNullable<ClusterAccess['kubeconfig']> {
  return context === undefined ? { file } : { file, context }
}

/** Returns a property's integer, or 0 if the property is absent. Errors are worded like those of Go's strconv.Atoi. */
function nonNegativeInteger(input: ConfigureInput, line: Directive | undefined, name: string): number {
  if (line === undefined) return 0
  const text = line.args[0]?.text ?? ''
  const value = parseIntegerOrError(text, 'Atoi')
  if (typeof value === 'string') input.fail(`invalid ${name} ${JSON.stringify(text)}: ${value}`, line.end)
  else if (value < 0) input.fail(`${name} must be >= 0`, line.end)
  return Number(value)
}

function nonNegativeNumber(input: ConfigureInput, line: Directive | undefined, name: string): number {
  const token = line?.args[0]
  if (line === undefined || token === undefined) return 0
  const value = Number(token.text)
  if (Number.isNaN(value) || token.text === '')
    input.fail(`invalid ${name} ${JSON.stringify(token.text)}: ${goSyntaxError('ParseFloat', token.text)}`, token)
  else if (value < 0) input.fail(`${name} must be >= 0`, line.end)
  return value
}
