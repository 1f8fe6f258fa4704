import { type KubeObject, objectKey, snapshotOf } from '@kubewire/kube-model'
import { expect, it } from 'vitest'
import { mainConfigMap, withoutSettings } from './rejected-settings.ts'

const reference = objectKey('edge', 'settings')
const settings = {
  kind: 'ConfigMap',
  metadata: { name: 'settings', namespace: 'edge' },
  data: { a: '1', b: '2' },
} as KubeObject
const other = { kind: 'ConfigMap', metadata: { name: 'other', namespace: 'edge' }, data: { a: '1' } } as KubeObject

it('removes the selected keys from the main ConfigMap only', () => {
  const snapshot = withoutSettings(
    snapshotOf([settings, other]),
    reference,
    (key, value) => key === 'a' && value === '1',
  )
  expect(mainConfigMap(snapshot, reference)?.data).toEqual({ b: '2' })
  expect([...snapshot.configMaps].map((one) => one.data)).toEqual([{ b: '2' }, { a: '1' }])
})

it('returns the same snapshot if no key is removed', () => {
  const snapshot = snapshotOf([settings])
  expect(withoutSettings(snapshot, reference, () => false)).toBe(snapshot)
  expect(withoutSettings(snapshot, undefined, () => true)).toBe(snapshot)
})
