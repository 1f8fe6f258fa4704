// A scenario that passes no longer does once any expected value is untrue, whatever its type.
import { explain } from '@kubewire/analysis'
import { printRef } from '@kubewire/kube-model'
import { manifestSnapshot } from '@kubewire/kube-model/infer'
import { ingressOf } from '@kubewire/nginx-gen/testing'
import { expect, it } from 'vitest'
import { parseCase } from '../../apps/kubewire/src/cases/read-case.ts'
import { runCase } from '../../apps/kubewire/src/commands/run-case.ts'
import { forSeeds } from './for-seeds.ts'
import { object, policy, seededCluster, withAges } from './referee-cluster.ts'

const timeout = 180_000 + 1000 * Number(process.env.KUBEWIRE_FUZZ_SECONDS ?? 0)

async function passes(data) {
  const read = parseCase('a.yaml', JSON.stringify(data))
  return (
    !('errors' in read) &&
    (await runCase(read, { writeStderr: () => {} })).probes.every(({ outcome }) => outcome === 'passed')
  )
}

/** For each area, the rest of a file, the key of its assertions, and one that is true. */
async function scenarios(random) {
  const written = withAges(seededCluster(random)).filter(
    ({ kind, metadata }) => (metadata.namespace ?? metadata.name) === 'tea' && !/Gateway|Route/.test(kind),
  )
  const { services, endpointSlices, ingresses } = manifestSnapshot(written).snapshot
  const cluster = [
    ...written.filter(({ kind }) => kind !== 'Service'),
    ...services,
    ...endpointSlices,
    object('networking.k8s.io/v1 IngressClass', undefined, 'nginx', { spec: { controller: 'k8s.io/ingress-nginx' } }),
    policy('tea/p', 'b'),
  ]
  const {
    metadata: { name },
    spec,
  } = random.pick([...services])
  const fullName = `${name}.tea.svc.cluster.local.`
  const dnat = [...endpointSlices]
    .filter(({ metadata }) => metadata.labels['kubernetes.io/service-name'] === name)
    .flatMap(({ endpoints }) => endpoints)
    .filter(
      ({ conditions, nodeName }) =>
        conditions.ready && (spec.internalTrafficPolicy !== 'Local' || nodeName === 'node-1'),
    )
    .map(({ addresses }) => `${addresses[0]}:9000`)
  const { host = 'any.test', http } = random.pick([...ingresses]).spec.rules[0]
  const request = { scheme: random.pick(['http', 'https']), host: host.replace('*', 'any'), path: http.paths[0].path }
  const { outcome } = ingressOf(cluster).request(request)
  const connection = { from: 'pod/tea/toolbox', to: `http://${name}` }
  const { verdict, cause } = await explain(cluster, connection)
  const flow = {
    from: { kind: 'pod', ip: '10.244.9.9' },
    to: { ip: spec.clusterIP, port: dnat.length > 0 ? 81 : 7, protocol: 'TCP' },
  }
  return [
    [
      { cluster },
      'queries',
      {
        q: `${fullName} A`,
        expect: { rcode: 'NOERROR', aa: true, answerCount: 1, answer: [`${fullName} 5 IN A ${spec.clusterIP}`] },
      },
    ],
    [
      { cluster, config: { nodeName: 'node-1', clusterCIDR: '10.244.0.0/16' } },
      'flows',
      { ...flow, expect: { verdict: 'accept', dnat, masquerade: false } },
    ],
    [
      { cluster },
      'requests',
      {
        ...request,
        expect:
          outcome.kind === 'proxy'
            ? { upstream: { path: outcome.path, headers: { host: request.host } } }
            : { status: outcome.status },
      },
    ],
    [
      { cluster },
      'connections',
      { ...connection, expect: { verdict, ...(cause?.object && { cause: printRef(cause.object) }) } },
    ],
  ]
}

/** Stored scenarios may say 0 for false, and an empty string for an empty list. Some blanks assert a default. */
function spells(written, value) {
  if (value === 'accept' && written === null) return true
  if (value?.verdict === 'accept' && written === '') return true
  const isUpstream = value?.path !== undefined
  if (isUpstream && ['', true, null].includes(written)) return true
  return written === value || (written === 0 && value === false) || (written === '' && value?.length === 0)
}

/** The value with one part replaced by something untrue, in every way. */
function untrue(value) {
  const here = [0, 418, '', 'drop', true, false, null, ['x'], [{ status: 418 }], { x: true }].filter(
    (one) => !spells(one, value),
  )
  if (typeof value !== 'object') return [...here, [], {}]
  const withPart = (key, part) => (Array.isArray(value) ? value.with(Number(key), part) : { ...value, [key]: part })
  return [...here, ...Object.entries(value).flatMap(([key, part]) => untrue(part).map((one) => withPart(key, one)))]
}

it('an untrue expectation never passes', { timeout }, () =>
  forSeeds(async (random) => {
    for (const [file, key, assertion] of await scenarios(random)) {
      expect(await passes({ ...file, [key]: [assertion] }), JSON.stringify(assertion)).toBe(true)
      for (const wrong of random.some(untrue(assertion.expect), 0.2))
        expect(await passes({ ...file, [key]: [{ ...assertion, expect: wrong }] }), JSON.stringify(wrong)).toBe(false)
    }
  }),
)
