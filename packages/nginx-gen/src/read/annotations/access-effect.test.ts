import { expect, it } from 'vitest'
import { settings } from '../config-map/registry.ts'
import { annotations } from './registry.ts'

const entries = [
  ...annotations.map((one) => ({ ...one, name: `annotation ${one.names[0]}` })),
  ...Object.entries(settings).map(([key, one]) => ({ ...one, name: `key ${key}` })),
]

it('every annotation and ConfigMap key says whether it can affect access', () => {
  expect(entries.filter(({ access }) => access === undefined).map(({ name }) => name)).toEqual([])
})

it('neither a protection nor a snippet is harmless', () => {
  const guarding = entries.filter(({ protective, name }) => protective || name.endsWith('-snippet'))
  expect(guarding.filter(({ access }) => access === 'harmless').map(({ name }) => name)).toEqual([])
})
