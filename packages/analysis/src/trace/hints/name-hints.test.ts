import type { QueryExplanation } from '@kubewire/dns-core'
import { service } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { createExplainContext } from '../../engine/explain-context.ts'
import { toInput } from '../../input/to-input.ts'
import { unresolvedNameHints } from './name-hints.ts'

const objects = [
  service('shop/orders'),
  service('data/orders'),
  service('shop/tea'),
  service('shop/away', { type: 'ExternalName', externalName: '192.0.2.7' }),
  service('shop/database', { clusterIP: 'None' }),
]
const scene = createExplainContext(toInput(objects), { isComplete: true })
const hint = async (name: string, outcome: QueryExplanation['outcome']): Promise<string | undefined> =>
  (await unresolvedNameHints(scene, name, { outcome }))[0]?.what

it.each<[string, string, QueryExplanation['outcome'], string | undefined]>([
  [
    'a short name leads to the full ones, and to a search list',
    'orders.',
    'forwarded',
    'did you mean orders.data.svc.cluster.local or orders.shop.svc.cluster.local?; --client pod/NAMESPACE/NAME applies the search list of a Pod',
  ],
  [
    'a typing error leads to the Service of the same Namespace',
    'ordres.shop.svc.cluster.local.',
    'failure',
    'did you mean orders.shop.svc.cluster.local?',
  ],
  ['a letter too few, too', 'order.shop.svc.cluster.local', 'failure', 'did you mean orders.shop.svc.cluster.local?'],
  ['what nobody is called gets no hint', 'coffee.shop.svc.cluster.local.', 'failure', undefined],
  ['a word too many', 'blue-tea.shop.svc.cluster.local', 'failure', 'did you mean tea.shop.svc.cluster.local?'],
  ['a name that only lacks this type gets none', 'database.shop.svc.cluster.local', 'no records', undefined],
  ['what is answered gets none', 'tea.', 'records', undefined],
  [
    'the zone itself has the name servers that run',
    'cluster.local',
    'no records',
    'the NS addresses come from Service kube-system/kube-dns, which is not in the input',
  ],
  [
    'an ExternalName with an address says so',
    'away.shop.svc.cluster.local',
    'failure',
    '192.0.2.7 is an address, but an ExternalName must be a DNS name (spec.externalName)',
  ],
  [
    'a headless Service without ready endpoints says so',
    'database.shop.svc.cluster.local.',
    'failure',
    'Service shop/database has no ready endpoint: it has no selector and no ready endpoint in an EndpointSlice (spec.selector)',
  ],
])('%s', async (_, name, what, wanted) => {
  expect(await hint(name, what)).toBe(wanted)
})

it('leads nowhere from a zone that has a block of its own', async () => {
  expect(await unresolvedNameHints(scene, 'orders.example.org', { outcome: 'failure', zone: 'example.org.' })).toEqual(
    [],
  )
})
