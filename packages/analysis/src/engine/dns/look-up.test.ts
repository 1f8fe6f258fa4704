import { expect, it } from 'vitest'
import { InputError } from '../../errors.ts'
import { configMap, deployment, node, object, pod, service } from '../../fixtures/objects.ts'
import { runningCluster } from '../../fixtures/outcome.ts'
import { toInput } from '../../input/to-input.ts'
import { resolveClients } from '../clients/resolve-clients.ts'
import { createExplainContext } from '../explain-context.ts'
import { simulateDnsLookup } from './look-up.ts'

const base = [pod('shop/client', '10.1.0.2'), service('shop/web', { clusterIP: '10.96.0.5' })]
const corefile = (text) => configMap('kube-system/coredns', { Corefile: text })
const block = (...lines) => corefile(`. {\n  ${lines.join('\n  ')}\n}`)
const ask = async (objects, name, { from = 'pod/client', options = {}, inputOf = toInput } = {}) => {
  const context = createExplainContext(inputOf([...base, ...objects]), options)
  const lookup = await simulateDnsLookup(context, resolveClients(context, { from })[0], name, 'fallback')
  return { ...lookup, addresses: lookup.addresses.map(({ text }) => text), notes: [...context.notes] }
}

it('asks for each name of the search list until one has an address', async () => {
  const { steps, ...lookup } = await ask([], 'web.shop')
  expect(lookup).toMatchObject({
    namespace: 'shop',
    resolvedName: 'web.shop.svc.cluster.local.',
    addresses: ['10.96.0.5'],
    isForwarded: false,
    notes: [],
  })
  expect(steps.map(({ what }) => what)).toEqual([
    expect.stringContaining('web.shop.shop.svc.cluster.local'),
    expect.stringContaining('web.shop.svc.cluster.local'),
  ])
})

it('asks for IPv6 addresses if a name has no others', async () => {
  const { steps, addresses } = await ask([service('shop/six', { clusterIP: 'fd00::5' })], 'six')
  expect([addresses, steps.length]).toEqual([['fd00::5'], 2])
})

it('gives the addresses in one order, although the server shuffles them', async () => {
  const addresses = [1, 2, 3, 4, 5].map((at) => `10.1.1.${at}`)
  const pods = addresses.map((address, at) => pod(`shop/db-${9 - at}`, address))
  expect(await ask([...pods, service('shop/db', { clusterIP: 'None' })], 'db')).toMatchObject({ addresses })
})

it('leaves a public name to the upstream resolvers', async () => {
  const lookup = await ask([], 'example.org')
  expect(lookup).toMatchObject({ resolvedName: '', addresses: [], isForwarded: true, steps: { length: 4 } })
})

it('stops at an alias of a public name', async () => {
  const alias = object('v1 Service', 'shop/db', { type: 'ExternalName', externalName: 'db.example.org' })
  expect(await ask([alias], 'db')).toMatchObject({
    unresolvedCname: 'db.example.org.',
    addresses: [],
    steps: { length: 1 },
  })
})

it.each([
  ['kubernetes corp.test in-addr.arpa', 'corp.test.'],
  ['kubernetes   corp.test.', 'corp.test.'],
  ['# kubernetes old.test\n  kubernetes corp.test', 'corp.test.'],
  ['kubernetes', 'cluster.local.'],
])('with %j in the Corefile, the cluster domain is %s', async (line, clusterZone) => {
  expect(await ask([block(line)], 'web')).toMatchObject({ clusterZone })
})

it('prefers cluster.local among several cluster domains', async () => {
  const both = corefile('corp.test {\n  kubernetes corp.test\n}\n. {\n  kubernetes cluster.local\n}')
  expect(await ask([both], 'web')).toMatchObject({ resolvedName: 'web.shop.svc.cluster.local.' })
})

it("assumes kubeadm's Corefile if the cluster's cannot be run, and says so", async () => {
  expect(await ask([block('unheard-of')], 'web')).toMatchObject({
    addresses: ['10.96.0.5'],
    notes: [expect.stringMatching(/kubeadm.*unheard-of/)],
  })
})

it('rejects a Corefile that was given and cannot be run', async () => {
  const options = { corefile: { text: '. {\n  unheard-of\n}', fileName: 'Corefile' } }
  await expect(ask([], 'web', { options })).rejects.toThrow(InputError)
})

it("asks from the client's address", async () => {
  const view = block("view pods {\nexpr incidr(client_ip(), '10.1.0.0/24')\n}", 'kubernetes cluster.local')
  expect(await ask([view], 'web')).toMatchObject({ addresses: ['10.96.0.5'], notes: [] })
  expect(await ask([view, pod('shop/client', '10.1.1.2')], 'web')).toMatchObject({ addresses: [] })
})

it('resolves a Service whose Namespace RBAC hides', async () => {
  const inputOf = (objects) => {
    const input = runningCluster(objects)
    return { ...input, snapshot: { ...input.snapshot, namespaces: toInput([]).snapshot.namespaces } }
  }
  expect(await ask([], 'web', { inputOf })).toMatchObject({ addresses: ['10.96.0.5'] })
})

it.each([
  ['outside', '', 'fallback'],
  ['on a node', 'node/one', 'fallback'],
  ["with its node's resolvers", 'deploy/host', 'default'],
])('a client %s asks for nothing', async (_, from, namespace) => {
  const objects = [node('one', '10.0.0.1'), deployment('host', { pod: { dnsPolicy: 'Default' } })]
  expect(await ask(objects, 'web.shop.svc.cluster.local', { from })).toMatchObject({
    namespace,
    searchListNames: [],
    steps: [],
    addresses: [],
    isForwarded: false,
  })
})
