// What is read from a release's values, against what the real helm renders from them.

import { execFileSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { parseManifests } from '@kubewire/kube-model/manifest'
import { describe, expect, it } from 'vitest'
import { isInstalled } from '../workspace.ts'
import { readControllerValues } from './controller-values.ts'

// The variable names an unpacked chart of ingress-nginx, which is not in this repository.
const upstream = process.env.KUBEWIRE_INGRESS_NGINX_CHART
const charts = [
  ['ingress-ts', fileURLToPath(new URL('../../../../deploy/ingress-ts/chart', import.meta.url))],
  ...(upstream ? [['ingress-nginx', upstream]] : []),
]

const summaryOf = ({ metadata, spec, status }) => ({
  key: `${metadata.namespace}/${metadata.name}`,
  annotations: metadata.annotations ?? {},
  type: spec.type,
  policy: spec.externalTrafficPolicy,
  className: spec.loadBalancerClass,
  hasNodePorts: spec.allocateLoadBalancerNodePorts !== false,
  externalIPs: spec.externalIPs ?? [],
  ranges: spec.loadBalancerSourceRanges ?? [],
  address: spec.loadBalancerIP ?? status?.loadBalancer.ingress[0]?.ip,
  ports: spec.ports.map(({ port }) => port),
})

const defaultFlags = {
  'ingress-class': 'nginx',
  'ingress-class-by-name': 'false',
  'watch-ingress-without-class': 'false',
}
const flagNames = [...Object.keys(defaultFlags), 'controller-class', 'watch-namespace', 'enable-ssl-passthrough']

function render(chart, text) {
  const args = ['template', 'main', chart, '--kube-version', '1.34.0', '--namespace', 'edge', '--values', '-']
  const { objects } = parseManifests(execFileSync('helm', args, { input: text, encoding: 'utf8' }), 'chart')
  const ofKind = (kind) => objects.filter((one) => one.kind === kind)
  const [{ metadata, spec }] = ofKind('Deployment')
  const [container] = spec.template.spec.containers
  const flags = Object.fromEntries(
    container.args
      .map((arg) => arg.replace('$(POD_NAMESPACE)', metadata.namespace).slice(2).split('='))
      .map(([name, value = 'true']) => [name, value]),
  )
  const classes = ofKind('IngressClass').map((one) => one.metadata)
  const configMap = ofKind('ConfigMap').find(
    ({ metadata }) => `${metadata.namespace}/${metadata.name}` === flags.configmap,
  )
  return {
    classNames: classes.map(({ name }) => name).sort(),
    isDefaultClass: classes.some(
      ({ annotations }) => annotations?.['ingressclass.kubernetes.io/is-default-class'] === 'true',
    ),
    usesHostPorts: Boolean(spec.template.spec.hostNetwork) || container.ports.some(({ hostPort }) => hostPort),
    flags: {
      ...defaultFlags,
      ...Object.fromEntries(Object.entries(flags).filter(([name]) => flagNames.includes(name))),
    },
    allowList: configMap && (configMap.data?.['whitelist-source-range']?.split(',') ?? []),
    services: ofKind('Service')
      .filter(({ metadata }) => !metadata.name.endsWith('-admission'))
      .map(summaryOf)
      .sort((a, b) => a.key.localeCompare(b.key)),
  }
}

function read(chart, text) {
  const helm = { release: 'main', valuesFiles: [], values: [text], set: [], setString: [] }
  const found = readControllerValues({ name: 'main', namespace: 'edge', remoteChart: { chart }, helm }, [text])
  const { classNames, isDefaultClass, usesHostPorts, flags, allowList, isCustomized, services } = found
  return {
    classNames: classNames.toSorted(),
    isDefaultClass,
    usesHostPorts,
    flags,
    allowList: isCustomized ? undefined : allowList,
    services: services.map(summaryOf),
  }
}

const annotations = { 'networking.gke.io/load-balancer-type': 'Internal' }
const internal = (more) => ({ enabled: true, annotations, ...more })
const addresses = { externalIPs: ['192.0.2.1'], loadBalancerIP: '10.0.0.5', loadBalancerSourceRanges: ['10.0.0.0/8'] }
const limited = {
  ...addresses,
  externalTrafficPolicy: 'Local',
  loadBalancerClass: 'a/b',
  allocateLoadBalancerNodePorts: false,
}
const config = { 'whitelist-source-range': '10.0.0.0/8,192.0.2.0/24' }

describe.skipIf(!isInstalled('helm')).each(charts)('the chart %s', (name, chart) => {
  it.each([
    ['no values', {}],
    ['no Service', { service: { enabled: false, internal: internal() } }],
    ['the fields of the external Service', { service: { ...limited, annotations, internal: internal() } }],
    ['the fields of the internal Service', { service: { internal: internal(limited) } }],
    ['only an internal Service', { service: { type: 'NodePort', external: { enabled: false }, internal: internal() } }],
    ['an internal Service without annotations', { service: { internal: { enabled: true } } }],
    ['ports', { service: { ports: { http: 8080 }, internal: internal({ ports: { https: 8443 } }) } }],
    ['enableHttp', { service: { enableHttp: false, internal: internal() } }],
    ['enableHttps of the internal Service', { service: { internal: internal({ enableHttps: false }) } }],
    [
      'a class',
      {
        ingressClass: 'lan',
        ingressClassResource: { name: 'lan', aliases: ['old'], default: true, controllerValue: 'k8s.io/lan' },
      },
    ],
    ['no class', { ingressClassResource: { enabled: false, default: true } }],
    [
      'a default class by annotation',
      { ingressClassResource: { annotations: { 'ingressclass.kubernetes.io/is-default-class': 'true' } } },
    ],
    ['host ports and a scope', { hostPort: { enabled: true }, scope: { enabled: true } }],
    ['extraArgs', { hostNetwork: true, extraArgs: { 'enable-ssl-passthrough': '', 'watch-namespace': 'shop' } }],
    [
      'switches as text',
      {
        hostPort: { enabled: 'true' },
        scope: { enabled: 'true' },
        watchIngressWithoutClass: 'true',
        ingressClassByName: 'true',
        ingressClassResource: { default: 'true' },
        service: { internal: internal({ enabled: 'true' }) },
      },
    ],
    ['hostNetwork as text', { hostNetwork: 'true' }],
    ['an allow list', { config }],
    ['a ConfigMap in another namespace', { config, configMapNamespace: 'other' }],
    ['a name and a namespace', { name: 'proxy' }, { nameOverride: 'front', namespaceOverride: 'other' }],
    ['a full name', {}, { fullnameOverride: 'front' }],
  ])('renders what is read from %s', (_, controller, more = {}) => {
    const text = JSON.stringify({ controller, ...more })
    expect(read(name, text)).toEqual(render(chart, text))
  })
})
