// A call with `previous` gives the result of a fresh call, whatever happens to the objects and the options.

import { spawnSync } from 'node:child_process'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { createResolver } from '@kubewire/dns-core'
import { generateRules } from '@kubewire/iptables-gen'
import { endpointSlice, ingress, service } from '@kubewire/kube-model/testing'
import { generateNginx } from '@kubewire/nginx-gen'
import { describe, expect, it } from 'vitest'
import { forSeeds } from '../policy/for-seeds.ts'
import { respell } from './respell.ts'

// protected-clusters.ts runs openssl when it is imported.
const hasOpenssl = spawnSync('openssl', ['version']).error === undefined
const { protectedSite } = hasOpenssl ? await import('./protected-clusters.ts') : {}

const timeout = 180_000 + 1000 * Number(process.env['KUBEWIRE_FUZZ_SECONDS'] ?? 0)
const steps = process.env.KUBEWIRE_THOROUGH || process.env.KUBEWIRE_FUZZ_SECONDS ? 25 : 5
const names = ['web', 'api', 'spare']
const ips = ['10.244.0.1', '10.244.0.2', '10.244.0.3', '10.96.0.1']
const features = [
  {},
  {},
  { canary: 'true', 'canary-weight': '30' },
  { 'default-backend': 'spare' },
  { 'default-backend': 'spare', 'custom-http-errors': '503' },
  { 'service-upstream': 'true' },
  { 'backend-protocol': 'HTTPS', 'configuration-snippet': 'proxy_ssl_name a;' },
  { 'whitelist-source-range': '10.0.0.0/8' },
]

function anySlice(random) {
  const slice = endpointSlice(`shop/${random.pick(names)}`, random.some(ips, 0.4))
  return { ...slice, metadata: { ...slice.metadata, name: `slice-${random.integer(1, 4)}`, resourceVersion: '1' } }
}

function anyService(random) {
  const clusterIP = random.pick(['None', '10.96.0.1', '10.96.0.2'])
  return service(`shop/${random.pick(names)}`, {
    clusterIP,
    clusterIPs: [clusterIP],
    sessionAffinity: random.pick(['None', 'ClientIP']),
  })
}

function anyIngress(random) {
  const backend = { service: { name: random.pick(names), port: { number: 80 } } }
  const paths = [{ path: random.pick(['/', '/', '/a']), pathType: 'Prefix', backend }]
  const rules = [{ host: random.pick(['shop.example.org', 'b.example.org']), http: { paths } }]
  const annotations = Object.entries(random.pick(features)).map(([name, text]) => [
    `nginx.ingress.kubernetes.io/${name}`,
    text,
  ])
  return ingress(`shop/i${random.integer(1, 4)}`, { ingressClassName: 'nginx', rules }, Object.fromEntries(annotations))
}

function anyOther(random) {
  const [admin, main, ...secrets] = protectedSite(random).protecting
  return random.pick([
    admin,
    ...secrets,
    { ...main, data: { ...main.data, 'enable-real-ip': random.pick(['true', 'false']) } },
    { kind: 'Namespace', metadata: { name: random.pick(['shop', 'edge']) } },
    { kind: 'Pod', metadata: { name: 'p', namespace: 'shop' }, status: { podIP: random.pick(ips) } },
    { kind: 'ServiceCIDR', metadata: { name: 'c' }, spec: { cidrs: [`10.96.0.0/${random.integer(12, 13)}`] } },
  ])
}

function changed(random, objects) {
  if (random.chance(0.1)) return objects.toSpliced(random.integer(0, objects.length), 1)
  if (random.chance(0.03)) return objects.toReversed()
  const object = random.pick([anySlice, anySlice, anySlice, anyService, anyIngress, anyOther])(random)
  const forms = [
    () => respell(random, object).object,
    () => JSON.stringify(object),
    () => ({ kind: `${object.kind}List`, items: [{ ...object, kind: undefined }] }),
    () => ({}),
    () => 'a: [',
  ]
  const given = random.chance(0.15) && object.endpoints?.length !== 0 ? random.pick(forms)() : object
  const at = objects.findIndex(({ kind, metadata }) => kind === object.kind && metadata?.name === object.metadata.name)
  return at < 0 ? objects.toSpliced(random.integer(0, objects.length), 0, given) : objects.with(at, given)
}

const questions = [
  ...names.flatMap((name) => ['A', 'SRV'].map((type) => ({ type, name: `${name}.shop.svc.cluster.local` }))),
  ...ips.map((ip) => ({ type: 'PTR', name: `${ip.split('.').reverse().join('.')}.in-addr.arpa` })),
  { type: 'A', name: '10-244-0-1.shop.pod.cluster.local' },
  { type: 'AXFR', name: 'cluster.local' },
]
const corefile = (line) =>
  `. {\n cache\n transfer {\n to *\n }\n kubernetes cluster.local in-addr.arpa {\n ${line}\n }\n}`
const installed = generateRules([service('shop/web'), endpointSlice('shop/web', ips)]).text
const answersOf = async ({ answer, problems }) => [
  problems,
  await Promise.all(questions.map((one) => answer({ questions: [one] }))),
]

describe.each([
  [
    'createResolver',
    createResolver,
    answersOf,
    ['pods verified', 'noendpoints', 'ttl 7'].map((line) => ({ corefile: corefile(line) })),
  ],
  [
    'generateRules',
    generateRules,
    structuredClone,
    [{ mode: 'nftables' }, { largeClusterEndpoints: 2 }, { installed }, { masqueradeBit: 3 }],
  ],
  [
    'generateNginx',
    generateNginx,
    structuredClone,
    [
      { configMap: 'edge/main' },
      { defaultBackendService: 'shop/api' },
      { annotationsPrefix: 'a.example' },
      { defaultCertificate: 'shop/pair' },
    ],
  ],
])('%s', (_, call, read, choices) => {
  it.skipIf(!hasOpenssl)('equals a fresh call, and leaves earlier results valid', { timeout }, () =>
    forSeeds(async (random) => {
      let objects = [...protectedSite(random).protecting, ...names.map((name) => service(`shop/${name}`))]
      const history = []
      for (const options of [{}, { isPreview: true }, ...choices])
        for (let step = 0; step < steps; step++) {
          // Broken documents and repeated names would pile up.
          if (step % 12 === 0)
            objects = [
              ...new Map(
                objects.filter((one) => one.metadata).map((one) => [one.kind + one.metadata.name, one]),
              ).values(),
            ]
          objects = changed(random, objects)
          const earlier = history.length > 0 && random.chance(0.15) ? random.pick(history) : history.at(-1)
          const result = call(objects, { ...options, previous: earlier?.result })
          const wanted = await read(call(structuredClone(objects), options))
          expect(await read(result)).toEqual(wanted)
          if (earlier && random.chance(0.3)) expect(await read(earlier.result)).toEqual(earlier.wanted)
          history.push({ result, wanted })
        }
    }),
  )

  it.each([
    ['an unknown field', { selecter: { app: 'web' } }],
    ['a field of the wrong type', { ports: 'http' }],
    ['an invalid cluster IP', { clusterIP: '10.96.0', clusterIPs: ['10.96.0'] }],
  ])('reports %s in a replaced Service, and forgets it after the repair', (_name, fields) => {
    const [web, slice] = [service('shop/web'), endpointSlice('shop/web', ips)]
    const faulty = [{ ...web, spec: { ...web.spec, ...fields } }, slice]
    const first = call([web, slice])
    const second = call(faulty, { previous: first })
    expect(second.problems).not.toEqual(first.problems)
    expect(second.problems).toEqual(call(faulty).problems)
    expect(call([web, slice], { previous: second }).problems).toEqual(first.problems)
  })

  it('reads an object again only without previous', async () => {
    const web = service('shop/web')
    const previous = call([web])
    web.spec = 'changed in place'
    expect(call([endpointSlice('shop/api', []), web], { previous }).problems).toEqual(previous.problems)
    expect(call([web]).problems).toMatchObject([{ code: 'MODEL_FIELD_TYPE' }])
  })

  it('keeps neither earlier results nor deleted objects', async () => {
    const chain = () => {
      const slice = endpointSlice('shop/web', ips)
      const web = service('shop/web')
      const previous = call([web, slice])
      return { last: call([web], { previous }), gone: [new WeakRef(previous), new WeakRef(slice)] }
    }
    const { last, gone } = chain()
    await new Promise((resolve) => setImmediate(resolve))
    setFlagsFromString('--expose-gc')
    runInNewContext('gc')()
    expect([last, ...gone.map((one) => one.deref())]).toEqual([last, undefined, undefined])
  })
})

it('notices an option that was changed in place', () => {
  const options = { nodePortAddresses: { kind: 'all' } }
  const previous = generateRules([], options)
  Object.assign(options.nodePortAddresses, { kind: 'listed', addresses: [] })
  const { text } = generateRules([], { ...options, previous })
  expect([text, text === previous.text]).toEqual([generateRules([], options).text, false])
})
