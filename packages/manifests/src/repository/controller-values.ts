// Reads from the values of an unrendered release of the ingress-nginx or ingress-ts chart how clients get to its
// controller. The two charts have the same keys and defaults.

import type { InternalSkipped } from '@kubewire/analysis/internal'
import type { Service } from '@kubewire/kube-model'
import { fieldsOf, isEmpty, stringsOf, textOf, type UnvalidatedFields } from '../fields.ts'
import type { Release } from '../gitops/release.ts'
import { mergeHelmValues } from '../gitops/release-values.ts'

export const ingressCharts = ['ingress-nginx', 'ingress-ts'] as const

/** The keys of the ConfigMap that say how nginx learns the client's address. */
const addressKeys = [
  'use-forwarded-headers',
  'enable-real-ip',
  'forwarded-for-header',
  'proxy-real-ip-cidr',
  'use-proxy-protocol',
]

const defaultClassKey = 'ingressclass.kubernetes.io/is-default-class'

const ownFlags = [
  'controller-class',
  'ingress-class',
  'ingress-class-by-name',
  'watch-ingress-without-class',
  'watch-namespace',
  'enable-ssl-passthrough',
]

/** Without its repository, a HelmRelease still names the chart, or else the OCIRepository. */
export function chartNameOf({ remoteChart, sourceDescription = '' }: Release): string {
  const source = remoteChart?.chart ?? sourceDescription.replace(/^ of \w+ /, '').split(' ')[0]
  return source?.split('/').at(-1) ?? ''
}

/**
 * Returns undefined for another chart, and `unreadable` if the values cannot be read or a patch may override them.
 *
 * @param valueTexts - its values files and inline values, in order; undefined if a file is missing
 */
export function readControllerValues(
  release: Release,
  valueTexts: readonly string[] | undefined,
): InternalSkipped['controller'] {
  const { helm, postRenderers = [], path, whyNotRenderable } = release
  const chart = ingressCharts.find((name) => chartNameOf(release) === name)
  if (chart === undefined) return undefined
  if (!helm || !valueTexts || path !== undefined || whyNotRenderable !== undefined) return 'unreadable'
  const values = mergeHelmValues([
    ...valueTexts,
    ...helm.set.map((pair) => layerOf(pair, (text) => (/^(?:true|false|null)$/.test(text) ? JSON.parse(text) : text))),
    ...helm.setString.map((pair) => layerOf(pair, String)),
  ])
  const isUnreadable = Object.entries(values).some(
    ([key, value]) => key === 'sops' || (key.startsWith('(values file') && !isEmpty(value)),
  )
  if (isUnreadable || stringsOf(postRenderers).some((text) => /\b(?:Service|ConfigMap)\b/.test(text)))
    return 'unreadable'
  const controller = fieldsOf(values['controller'])
  const resource = fieldsOf(controller['ingressClassResource'])
  const gateway = fieldsOf(values['gatewayAPI'])
  const namespace = textOf(values['namespaceOverride']) ?? helm.namespace ?? release.namespace ?? 'default'
  const chartName = textOf(values['nameOverride']) ?? chart
  const fullName =
    textOf(values['fullnameOverride']) ??
    (helm.release.includes(chartName) ? helm.release : `${helm.release}-${chartName}`)
  const name = `${fullName}-${textOf(controller['name']) ?? 'controller'}`
  return {
    chart,
    classNames: isOn(resource) ? [textOf(resource['name']) ?? 'nginx', ...stringsOf(resource['aliases'])] : [],
    isDefaultClass:
      isOn(resource) && (isSet(resource['default']) || textsOf(resource['annotations'])[defaultClassKey] === 'true'),
    sharesGateways: isSet(gateway['enabled']) && isEmpty(gateway['serviceType']),
    usesHostPorts: isSet(controller['hostNetwork']) || isSet(fieldsOf(controller['hostPort'])['enabled']),
    flags: flagsOf(controller, namespace),
    config: textsOf(controller['config'], addressKeys),
    allowList: (textOf(fieldsOf(controller['config'])['whitelist-source-range']) ?? '').split(/[\s,]+/).filter(Boolean),
    isCustomized:
      Object.entries(textsOf(controller['config'])).some(([key, text]) => key.endsWith('snippet') && text !== '') ||
      !isEmpty(fieldsOf(controller['customTemplate'])['configMapName']) ||
      // The chart of ingress-nginx leaves its ConfigMap in the release's namespace.
      (chart === 'ingress-nginx' && (textOf(controller['configMapNamespace']) ?? namespace) !== namespace) ||
      'configmap' in fieldsOf(controller['extraArgs']),
    services: servicesOf(chart, fieldsOf(controller['service']), name, namespace),
  }
}

/** The condition of a template, for which any text is true. */
const isSet = (value: unknown): boolean => !isEmpty(value)

const isOn = ({ enabled = true }: UnvalidatedFields): boolean => isSet(enabled)

/** Converts an argument of `--set` to a values file. An index becomes a key, so a list becomes a mapping. */
function layerOf(pair: string, decode: (text: string) => unknown): string {
  const [, path = '', text = ''] = /^([^=]*)=(.*)$/s.exec(pair) ?? []
  const [, items] = /^\{(.*)\}$/s.exec(text) ?? []
  const keys = path.replaceAll(/\[(\d+)\]/g, '.$1').split(/(?<!\\)\./)
  const value = items?.split(',') ?? decode(text.replaceAll('\\,', ','))
  return JSON.stringify(keys.reduceRight((inner, key) => ({ [key.replaceAll('\\', '')]: inner }), value))
}

/** Returns the entries of a mapping as text, by default all of them. */
function textsOf(mapping: unknown, keys?: readonly string[]): { readonly [key: string]: string } {
  const entries = Object.entries(fieldsOf(mapping)).filter(
    ([key, value]) => value !== null && (keys?.includes(key) ?? true),
  )
  return Object.fromEntries(entries.map(([key, value]) => [key, String(value)]))
}

function flagsOf(controller: UnvalidatedFields, namespace: string): { readonly [name: string]: string } {
  const scope = fieldsOf(controller['scope'])
  // A variable may become false, and the controller then serves every namespace.
  const isScoped = isSet(scope['enabled']) && !String(scope['enabled']).includes('${')
  // The charts pass a flag without a value for an empty string or null.
  const extra = Object.entries(fieldsOf(controller['extraArgs']))
    .filter(([name]) => ownFlags.includes(name))
    .map(([name, value]) => [name, String(value ?? '') || 'true'])
  return {
    'controller-class':
      textOf(fieldsOf(controller['ingressClassResource'])['controllerValue']) ?? 'k8s.io/ingress-nginx',
    'ingress-class': textOf(controller['ingressClass']) ?? 'nginx',
    'ingress-class-by-name': String(isSet(controller['ingressClassByName'])),
    'watch-ingress-without-class': String(isSet(controller['watchIngressWithoutClass'])),
    ...(isScoped && { 'watch-namespace': textOf(scope['namespace']) ?? namespace }),
    ...Object.fromEntries(extra),
  }
}

function servicesOf(chart: string, values: UnvalidatedFields, name: string, namespace: string): readonly Service[] {
  if (!isOn(values)) return []
  const internal = fieldsOf(values['internal'])
  // The chart of ingress-nginx creates it only with annotations.
  const hasInternal = isSet(internal['enabled']) && (chart === 'ingress-ts' || !isEmpty(internal['annotations']))
  const portOf = (own: UnvalidatedFields, targetPort: string, key: string, port: number) => {
    // Only in the chart of ingress-ts does the internal Service have switches of its own.
    const enabled = (chart === 'ingress-ts' ? own[key] : undefined) ?? values[key]
    const given = fieldsOf(own['ports'])[targetPort] ?? fieldsOf(values['ports'])[targetPort]
    return isOn({ enabled }) ? [{ port: Number(given) || port, targetPort }] : []
  }
  const build = (own: UnvalidatedFields, suffix: string): Service => ({
    kind: 'Service',
    metadata: { name: name + suffix, namespace, annotations: textsOf(own['annotations']) },
    spec: {
      type: textOf(own['type']) ?? textOf(values['type']) ?? 'LoadBalancer',
      ...Object.fromEntries(
        ['externalTrafficPolicy', 'loadBalancerClass'].flatMap((key) =>
          textOf(own[key]) === undefined ? [] : [[key, own[key]]],
        ),
      ),
      ...(own['allocateLoadBalancerNodePorts'] === false && { allocateLoadBalancerNodePorts: false }),
      externalIPs: stringsOf(own['externalIPs']),
      loadBalancerSourceRanges: stringsOf(own['loadBalancerSourceRanges']),
      ports: [...portOf(own, 'http', 'enableHttp', 80), ...portOf(own, 'https', 'enableHttps', 443)],
    },
    // In the status, an address only confirms a private name. Home routers often forward public traffic to it.
    status: { loadBalancer: { ingress: stringsOf(textOf(own['loadBalancerIP'])).map((ip) => ({ ip })) } },
  })
  return [
    ...(isOn(fieldsOf(values['external'])) ? [build(values, '')] : []),
    ...(hasInternal ? [build(internal, '-internal')] : []),
  ]
}
