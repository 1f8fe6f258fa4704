import { expect, it } from 'vitest'
import { service } from '../fixtures/objects.ts'
import { withTempRepository } from '../fixtures/repository.ts'
import { withTargetedPatches } from './targeted-patches.ts'

const inShop = { ...service('b.c'), metadata: { name: 'b.c', namespace: 'shop' } }
const inline = `---\n${JSON.stringify(service('a'))}`
const aimedAtA = { patch: JSON.stringify(service('a')), target: { kind: 'Service', name: 'a' } }
// The name of a target is a regex.
const aimedAtB = { patch: JSON.stringify(inShop), target: { kind: 'Service', name: 'b\\.c', namespace: 'shop' } }
const kept = [{ path: 'p.yaml', target: { kind: 'Ingress' } }, { patch: '- op: remove' }, { path: 'absent.yaml' }, null]

it.each([
  ['an inline patch', { patches: [{ patch: inline }] }, [aimedAtA]],
  ['each object of a file', { patches: [{ path: 'p.yaml' }] }, [aimedAtA, aimedAtB]],
  [
    'the older field, which applies first',
    { patches: [{ patch: inline }], patchesStrategicMerge: ['p.yaml', inline] },
    [aimedAtA, aimedAtB, aimedAtA, aimedAtA],
  ],
  ['no patch that has a target or no object', { patches: kept }, kept],
  ['no empty field', { patches: null, patchesStrategicMerge: null }, []],
  ['no absent one', {}, []],
])('aims %s', (_, fields, patches) => {
  const files = { 'p.yaml': [service('a'), inShop] }
  expect(withTempRepository(files, (root) => withTargetedPatches(root, { ...fields, namespace: 'a' }))).toEqual({
    namespace: 'a',
    patches,
  })
})
