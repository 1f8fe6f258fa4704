import { expect, it } from 'vitest'
import { settings } from '../config-map/registry.ts'
import { annotations } from './registry.ts'

const entries = [
  ...annotations.map((one) => ({ ...one, name: `annotation ${one.names[0]}` })),
  ...Object.entries(settings).map(([key, one]) => ({ ...one, name: `key ${key}` })),
]

it('every annotation and ConfigMap key declares whether it can affect access', () => {
  expect(entries.filter(({ access }) => access === undefined).map(({ name }) => name)).toEqual([])
})

it('no protective or snippet annotation or key is marked harmless', () => {
  const guarding = entries.filter(({ protective, name }) => protective || name.endsWith('-snippet'))
  expect(guarding.filter(({ access }) => access === 'harmless').map(({ name }) => name)).toEqual([])
})
