// No chart value is dropped silently: it takes effect, or the chart names it.

import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { diff } from '@kubewire/analysis'
import { describe, expect, it, onTestFinished } from 'vitest'
import { parse } from 'yaml'
import { declaredValues } from '../../tools/reference/helm-values.ts'
import { at, hasHelm, type Json, type Manifest, one, render, root } from './render-chart.ts'

const { appVersion } = parse(readFileSync(join(root, 'deploy/ingress-ts/chart/Chart.yaml'), 'utf8'))

const workload = (chart: string, values: Json) =>
  one(render(chart, values), chart === 'kube-proxy-ts' ? 'DaemonSet' : 'Deployment')
const ignoredBy = (object: Manifest) => at(object, 'metadata.annotations.kubewire/ignored-values')
const podOf = (object: Manifest) => at(object, 'spec.template.spec')
const imageOf = (object: Manifest) => at(podOf(object), 'containers.0.image')
const read = (path: string) => readFileSync(join(root, 'deploy', path), 'utf8')

describe.runIf(hasHelm).each(['coredns-ts', 'kube-proxy-ts', 'ingress-ts'])('the values of %s', (chart) => {
  it('the defaults are all known', () => {
    expect(ignoredBy(workload(chart, { strictValues: true }))).toBeUndefined()
  })

  it('unknown values are named at any depth, unless they are empty or belong to other charts', () => {
    const values = {
      typo: 0,
      rbac: { craete: false },
      empty: { list: [], text: '' },
      dashboard: { labels: { any: 'label' } },
      global: { other: 1 },
    }
    expect(ignoredBy(workload(chart, values))).toBe('rbac.craete, typo')
    expect(() => render(chart, { ...values, strictValues: true })).toThrow(
      'would ignore these values: rbac.craete, typo',
    )
  })

  it('a template mentions every value that is declared as supported', () => {
    const templates = readdirSync(join(root, 'deploy', chart, 'chart/templates')).map((file) =>
      read(`${chart}/chart/templates/${file}`),
    )
    const words = new Set(templates.join(' ').split(/\W+/))
    const unused = declaredValues(read(`${chart}/chart/values.yaml`)).filter(
      ({ path, description }) => !description.startsWith('Not supported') && !path.every((key) => words.has(key)),
    )
    expect(unused).toEqual([])
  })
})

describe.runIf(hasHelm)('values copied from the ingress-nginx chart', () => {
  const global = { image: { registry: 'registry.k8s.io' } }
  const image = { image: 'ingress-nginx/controller', tag: 'v1.15.1', digest: 'sha256:0123' }

  it.each([
    [image, `registry.example.org/kubewire/ingress-ts:${appVersion}`],
    [{ ...image, registry: 'mirror.test' }, `mirror.test/kubewire/ingress-ts:${appVersion}`],
    [{ ...image, repository: 'own.test/ingress', tag: '7' }, 'own.test/ingress:7'],
    [
      { repository: 'k8s.gcr.io/ingress-nginx/controller', tag: 'v1.1.0' },
      `registry.example.org/kubewire/ingress-ts:${appVersion}`,
    ],
    [{ repository: 'own.test/ingress', tag: 'v1.0.0', digest: 'sha256:45' }, 'own.test/ingress:v1.0.0@sha256:45'],
  ])('the image %j becomes %s', (given, expected) => {
    expect(imageOf(workload('ingress-ts', { global, controller: { image: given } }))).toBe(expected)
  })

  it('replaced image values and unsupported features are named', () => {
    expect(ignoredBy(workload('ingress-ts', { global, controller: { image, keda: { enabled: true } } }))).toBe(
      'controller.image.digest, controller.image.image, controller.image.tag, controller.keda, global.image.registry',
    )
  })

  it('controller values take effect', () => {
    const issuerRef = { kind: 'ClusterIssuer', name: 'house' }
    const objects = render('ingress-ts', {
      strictValues: true,
      nameOverride: 'edge',
      dhParam: 'ZGg=',
      controller: {
        shareProcessNamespace: true,
        config: { 'add-headers': '{{ .Release.Namespace }}/headers', 'keep-alive-requests': 1_000_000 },
        autoscaling: { enabled: true, minReplicas: 1 },
        service: {
          allocateLoadBalancerNodePorts: false,
          annotations: { name: '{{ .Release.Name }}' },
          external: { labels: { zone: 'public' } },
          internal: { enabled: true, appProtocol: false },
        },
        admissionWebhooks: { certManager: { enabled: true, issuerRef } },
      },
    })
    expect(podOf(one(objects, 'Deployment'))).toMatchObject({ shareProcessNamespace: true })
    expect(one(objects, 'ConfigMap')['data']).toEqual({
      'add-headers': 'shop/headers',
      'keep-alive-requests': '1000000',
      'ssl-dh-param': 'shop/demo-edge-controller',
    })
    expect(one(objects, 'Secret', 'demo-edge-controller')['data']).toEqual({ 'dhparam.pem': 'ZGg=' })
    expect(one(objects, 'Service', 'demo-edge-controller')).toMatchObject({
      metadata: { labels: { zone: 'public' }, annotations: { name: 'demo' } },
      spec: { allocateLoadBalancerNodePorts: false, selector: { 'app.kubernetes.io/name': 'edge' } },
    })
    const internal = one(objects, 'Service', 'demo-edge-controller-internal')
    expect(at(internal, 'metadata.labels.zone')).toBeUndefined()
    expect(at(internal, 'spec.ports.0')).toEqual({ name: 'http', port: 80, protocol: 'TCP', targetPort: 'http' })
    expect(at(one(objects, 'Certificate'), 'spec.issuerRef')).toEqual(issuerRef)
    expect(objects.filter(({ kind }) => kind === 'PodDisruptionBudget' || kind === 'Issuer')).toEqual([])
  })

  it('the default backend can serve error pages from a ConfigMap', () => {
    const volumes = [{ name: 'pages', configMap: { name: 'pages' } }]
    const volumeMounts = [{ name: 'pages', mountPath: '/www' }]
    const objects = render('ingress-ts', {
      defaultBackend: {
        enabled: true,
        replicaCount: 2,
        podLabels: { role: 'pages' },
        extraVolumes: volumes,
        extraVolumeMounts: volumeMounts,
        extraConfigMaps: [{ name: 'pages', data: { '404.html': 'gone' } }],
      },
    })
    const name = 'demo-ingress-ts-defaultbackend'
    expect(at(one(objects, 'Deployment', name), 'spec.template')).toMatchObject({
      metadata: { labels: { role: 'pages' } },
      spec: { volumes, containers: [{ volumeMounts }] },
    })
    expect(at(one(objects, 'PodDisruptionBudget', name), 'spec.minAvailable')).toBe(1)
    expect(one(objects, 'ConfigMap', 'pages')['data']).toEqual({ '404.html': 'gone' })
  })

  describe('placement', () => {
    const [name, instance] = ['app.kubernetes.io/name', 'app.kubernetes.io/instance']
    const placed = (labelSelector: Json) => {
      const term = { topologyKey: 'zone', labelSelector }
      const preferredDuringSchedulingIgnoredDuringExecution = [{ weight: 1, podAffinityTerm: term }]
      const affinity = { podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution } }
      const deployment = workload('ingress-ts', { controller: { affinity, topologySpreadConstraints: [term] } })
      const selector = at(podOf(deployment), 'topologySpreadConstraints.0.labelSelector')
      expect(JSON.stringify(at(podOf(deployment), 'affinity'))).toContain(JSON.stringify(selector))
      return { selector, differences: at(deployment, 'metadata.annotations.kubewire/differences') }
    }
    const oneOf = (key: string, ...values: string[]) => ({ matchExpressions: [{ key, operator: 'In', values }] })

    it.each([
      [
        { matchLabels: { [name]: 'ingress-nginx', [instance]: 'ingress-nginx' } },
        { matchLabels: { [name]: 'ingress-ts', [instance]: 'demo' } },
      ],
      [oneOf(name, 'traefik', 'ingress-nginx'), oneOf(name, 'traefik', 'ingress-ts')],
      [oneOf(name, '{{ include "ingress-nginx.name" . }}'), oneOf(name, 'ingress-ts')],
      [{ matchLabels: { app: 'database' } }, { matchLabels: { app: 'database' } }],
    ])('the selector %j becomes %j', (given, selector) => {
      expect(placed(given)).toEqual({ selector, differences: undefined })
    })

    it.each([{ matchLabels: { [instance]: 'nginx-external' } }, oneOf('app', 'nginx-ingress')])(
      'the selector %j is reported, because it matches no Pod of the release',
      (given) =>
        expect(placed(given)).toEqual({ selector: given, differences: expect.stringContaining('does not match') }),
    )
  })

  it.each([
    [{}, 2],
    [{ hostPort: { enabled: true } }, 1],
    [{ hostNetwork: true }, 1],
    [{ extraVolumes: [{ name: 'logs', persistentVolumeClaim: { claimName: 'logs' } }] }, 1],
    [{ hostNetwork: true, replicaCount: 3 }, 3],
    [{ replicaCount: 0 }, 0],
  ])('with %j there are %d replicas, and a disruption budget only for several', (controller, replicas) => {
    const objects = render('ingress-ts', { controller })
    expect(at(one(objects, 'Deployment'), 'spec.replicas')).toBe(replicas)
    expect(objects.some(({ kind }) => kind === 'PodDisruptionBudget')).toBe(replicas > 1)
  })

  it.each([
    ['ClusterIP', false],
    ['NodePort', true],
  ])('a %s Service has its node ports: %s', (type, hasThem) => {
    const service = { type, nodePorts: { http: 30080, tcp: { 22: 30022 } } }
    const metrics = { enabled: true, service: { type, nodePort: 30254 } }
    const text = JSON.stringify(render('ingress-ts', { tcp: { 22: 'git/ssh:22' }, controller: { service, metrics } }))
    expect(text.match(/"nodePort"/g) ?? []).toHaveLength(hasThem ? 3 : 0)
  })

  it("the NetworkPolicy works under default deny, and for Gateways' UDP listeners", () => {
    const gatewayAPI = { enabled: true, serviceType: 'LoadBalancer' }
    const objects = render('ingress-ts', { gatewayAPI, controller: { networkPolicy: { enabled: true } } })
    for (const name of ['controller', 'admission'])
      expect(one(objects, 'NetworkPolicy', `demo-ingress-ts-${name}`)['spec']).toMatchObject({
        policyTypes: ['Ingress', 'Egress'],
        egress: [{}],
      })
    const ports = at(one(objects, 'NetworkPolicy', 'demo-ingress-ts-controller'), 'spec.ingress.0.ports')
    expect(ports).toContainEqual({ port: 20000, endPort: 29999, protocol: 'UDP' })
  })

  it.each([
    [undefined, true, true],
    [false, false, false],
    [true, true, false],
  ])('honorLabels %s becomes %s, and is reported: %s', (honorLabels, rendered, isReported) => {
    const objects = render('ingress-ts', {
      controller: { metrics: { enabled: true, serviceMonitor: { enabled: true, honorLabels } } },
    })
    expect(at(one(objects, 'ServiceMonitor'), 'spec.endpoints.0.honorLabels')).toBe(rendered)
    expect(JSON.stringify(one(objects, 'Deployment').metadata).includes('exported_namespace')).toBe(isReported)
  })

  it("cert-manager's self-signed certificate is not renewed every two months", () => {
    const objects = render('ingress-ts', { controller: { admissionWebhooks: { certManager: { enabled: true } } } })
    expect(at(one(objects, 'Certificate'), 'spec.duration')).toBe('87600h')
  })

  it.each([
    [{}, true],
    [{ configMapNamespace: 'edge', extraArgs: { 'tcp-services-configmap': 'a/b' } }, true],
    [{ configMapNamespace: 'other' }, false],
    [{ extraArgs: { configmap: 'edge/own' } }, false],
    [{ extraArgs: { 'configmap=edge/own': '' } }, false],
  ])("with %j, a Pod mounts the controller's ConfigMap: %s", (controller, isMounted) => {
    const objects = render('ingress-ts', { namespaceOverride: 'edge', controller })
    const { volumes, containers } = podOf(one(objects, 'Deployment'))
    const mounted = volumes.filter(({ name }) => containers[0].volumeMounts.some((mount) => mount.name === name))
    expect(mounted).toEqual(volumes)
    expect(mounted.flatMap(({ configMap }) => configMap ?? [])).toEqual(
      isMounted ? [{ name: one(objects, 'ConfigMap').metadata.name }] : [],
    )
  })

  it("diff passes a harmless key of the controller's ConfigMap, although the Pod mounts it", () => {
    const [before, after] = ['1m', '8m'].map((size) =>
      render('ingress-ts', { controller: { config: { 'proxy-body-size': size } } }),
    )
    expect(diff(before, after).hasUncomparedChanges).toBe(false)
  })

  it("/tmp is on disk, or is the user's own volume", () => {
    expect(at(podOf(workload('ingress-ts', {})), 'volumes')).toContainEqual({ name: 'tmp', emptyDir: {} })
    const own = { name: 'scratch', mountPath: '/tmp' }
    const mounts = at(
      podOf(workload('ingress-ts', { controller: { extraVolumeMounts: [own] } })),
      'containers.0.volumeMounts',
    ) as Json[]
    expect(mounts.filter((mount) => mount['mountPath'] === '/tmp')).toEqual([own])
  })
})

describe.runIf(hasHelm)('values copied from the CoreDNS chart', () => {
  it('install coredns-ts', () => {
    const deployment = workload('coredns-ts', { image: { repository: 'coredns/coredns', tag: '1.12.0' } })
    expect(imageOf(deployment)).toBe(`registry.example.org/kubewire/coredns-ts:${appVersion}`)
    expect(ignoredBy(deployment)).toBe('image.repository, image.tag')
  })

  it.each([{ app: 'dns' }, { matchLabels: { app: 'dns' } }])('take the selector %j', (selector) => {
    expect(at(workload('coredns-ts', { deployment: { selector } }), 'spec.selector')).toEqual({
      matchLabels: { app: 'dns' },
    })
  })

  it('make a valid budget from minAvailable', () => {
    const budget = one(render('coredns-ts', { podDisruptionBudget: { minAvailable: 1 } }), 'PodDisruptionBudget')
    expect(budget['spec']).toEqual({ minAvailable: 1, selector: expect.anything() })
  })
})

it.runIf(hasHelm)('the chart and the manifest keep kube-proxy-ts off nodes that run kube-proxy', () => {
  const required = 'requiredDuringSchedulingIgnoredDuringExecution'
  const termsOf = (object: Manifest) => at(podOf(object), `affinity.podAntiAffinity.${required}`)
  const term = {
    topologyKey: 'kubernetes.io/hostname',
    namespaces: ['kube-system'],
    labelSelector: { matchLabels: { 'k8s-app': 'kube-proxy' } },
  }
  const own = { topologyKey: 'rack' }
  expect(termsOf(parse(read('kube-proxy-ts/daemonset.yaml')))).toEqual([term])
  expect(termsOf(workload('kube-proxy-ts', { affinity: { podAntiAffinity: { [required]: [own] } } }))).toEqual([
    own,
    term,
  ])
})

it.runIf(hasHelm).each([true, false])('controller.hostOwnership %s sets the flag', (hostOwnership) => {
  const args = at(podOf(workload('ingress-ts', { controller: { hostOwnership } })), 'containers.0.args') as string[]
  expect(args.includes('--host-ownership=true')).toBe(hostOwnership)
  expect(JSON.stringify(render('ingress-ts', { controller: { hostOwnership } })).includes('-host-owners')).toBe(
    hostOwnership,
  )
})

describe.runIf(hasHelm)('gatewayAPI', () => {
  it('adds nothing while it is off', () => {
    expect(JSON.stringify(render('ingress-ts', { gatewayAPI: { serviceType: 'LoadBalancer' } }))).not.toMatch(
      /gateway/i,
    )
  })

  it.each(['', 'LoadBalancer'])('may write Services only if serviceType is set (%s)', (serviceType) => {
    const objects = render('ingress-ts', { gatewayAPI: { enabled: true, serviceType } })
    expect(at(one(objects, 'GatewayClass', 'kubewire'), 'spec.controllerName')).toBe('kubewire/ingress-ts')
    expect(at(podOf(one(objects, 'Deployment')), 'containers.0.args')).toContain('--enable-gateway-api=true')
    expect(JSON.stringify(objects).includes('"resources":["services"],"verbs":["create"')).toBe(serviceType !== '')
  })
})

describe.runIf(hasHelm)('the core rule set', () => {
  const config = { 'enable-owasp-modsecurity-crs': true }
  const mounted = () => workload('ingress-ts', { controller: { config, coreRuleSet: { configMapName: 'crs' } } })
  const differences = (object: Manifest) => at(object, 'metadata.annotations.kubewire/differences')

  it("is reported as older than ingress-nginx's, unless another is mounted", () => {
    expect(differences(workload('ingress-ts', { controller: { config } }))).toContain('core rule set 3.3')
    expect(differences(mounted())).toBeUndefined()
  })

  it.each([
    ['REQUEST-901-INITIALIZATION.conf', 0],
    ['other.conf', 1],
  ])('the init container unpacks an archive with %s, and exits with %d', (file, status) => {
    const directory = mkdtempSync(join(tmpdir(), 'kwtest-crs-'))
    onTestFinished(() => rmSync(directory, { recursive: true }))
    const pack = `mkdir -p crs/rules in out && touch crs/rules/${file} crs/crs-setup.conf.example && tar -czf in/crs.tar.gz crs`
    execFileSync('sh', ['-c', pack], { cwd: directory })
    const [program, ...args] = at(podOf(mounted()), 'initContainers.0.command') as string[]
    expect(spawnSync(program, [...args.slice(0, -2), `${directory}/in`, `${directory}/out`]).status).toBe(status)
    for (const made of ['nginx-modsecurity.conf', 'crs-setup.conf'])
      expect(existsSync(`${directory}/out/${made}`)).toBe(status === 0)
  })
})

describe.runIf(hasHelm)('values for the behaviour of an earlier chart', () => {
  it('ingressOnly leaves egress to other policies, and replicaCount holds with host ports', () => {
    const networkPolicy = { enabled: true, ingressOnly: true }
    const objects = render('ingress-ts', {
      strictValues: true,
      controller: {
        networkPolicy,
        hostPort: { enabled: true },
        replicaCount: 2,
        admissionWebhooks: { enabled: false },
      },
      defaultBackend: { enabled: true, networkPolicy },
    })
    const specs = (kind) => objects.filter((object) => object.kind === kind).map(({ spec }) => spec)
    expect(specs('NetworkPolicy').map(({ policyTypes, egress }) => egress ?? policyTypes)).toEqual([
      ['Ingress'],
      ['Ingress'],
    ])
    expect(specs('Deployment')[0].replicas).toBe(2)
  })

  it.each(['coredns-ts', 'kube-proxy-ts'])('podAnnotations replaces checksum/config of %s', (chart) => {
    const podAnnotations = { 'checksum/config': 'mine' }
    expect(at(workload(chart, { podAnnotations }), 'spec.template.metadata.annotations')).toEqual(podAnnotations)
  })
})

it.runIf(hasHelm).each([
  [{ limits: { cpu: '100m' } }, true],
  [{ limits: { cpu: 0.25 } }, true],
  [{ limits: { cpu: '500m' } }, false],
  [{ limits: { cpu: 1 } }, false],
  [{ limits: null }, false],
  [null, false],
])('the DNS chart reports a small CPU limit in %j: %s', (resources, isReported) => {
  const differences = at(workload('coredns-ts', { resources }), 'metadata.annotations.kubewire/differences')
  expect(differences).toEqual(isReported ? expect.stringContaining('resources.limits.cpu') : undefined)
})

it.runIf(hasHelm)("the DNS chart's Pods match a selector that uses the templates of CoreDNS's chart", () => {
  const matchLabels = {
    'app.kubernetes.io/name': '{{ template "coredns.name" . }}',
    'k8s-app': '{{ include "coredns.k8sapplabel" . }}',
  }
  const topologySpreadConstraints = [{ labelSelector: { matchLabels }, topologyKey: 'zone' }]
  const deployment = workload('coredns-ts', {
    nameOverride: 'dns',
    k8sAppLabelOverride: 'kube-dns',
    topologySpreadConstraints,
  })
  const labels = { 'app.kubernetes.io/name': 'coredns-ts', 'k8s-app': 'kube-dns' }
  expect(at(podOf(deployment), 'topologySpreadConstraints.0.labelSelector.matchLabels')).toEqual(labels)
  expect(at(deployment, 'spec.template.metadata.labels')).toMatchObject(labels)
})
