// test/ingress/protections.test.ts checks the results. This file checks the cache.

import { snapshotOf } from '@kubewire/kube-model'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { secret } from '../../fixtures/objects.ts'
import { simpleIngress, snippetSettings } from '../../fixtures/sync-objects.ts'
import { parseSettings } from '../config-map/parse.ts'
import { defaultExtendedOptions } from '../model/extended-options.ts'
import { readIngress } from '../translate/read-ingress.ts'
import { readProtections } from './path-protections.ts'

const allSettings = [
  {},
  { 'block-cidrs': '192.0.2.0/24' },
  { 'no-auth-locations': '/a', 'http-snippet': 'satisfy any;' },
].map((data) => parseSettings({ ...snippetSettings, ...data }, { kind: 'ConfigMap', name: 'settings' }).value)
const context = {
  snapshot: snapshotOf([secret('shop/users', { auth: 'ann:hash' })]),
  settings: allSettings[0],
  options: defaultExtendedOptions,
}
const ingresses = [{}, { 'auth-type': 'basic', 'auth-secret': 'users' }, { 'auth-url': 'http://sso.example.org/' }].map(
  (annotations) => readIngress(simpleIngress('web', annotations), context),
)
const servers = [undefined, { snippet: 'satisfy any;' }, { snippet: 'deny all;' }, { clientAuth: { kind: 'denied' } }]

it('gives the result of an empty cache while every input changes', async () => {
  const inputs = fc.record({
    features: fc.constantFrom(...ingresses.map(({ features }) => features)),
    path: fc.constantFrom('/a', '/b'),
    server: fc.constantFrom(...servers),
    settings: fc.constantFrom(...allSettings),
    files: fc.constantFrom(undefined, ingresses[1].files),
  })
  await fc.assert(
    fc.property(inputs, ({ settings, files, ...path }) => {
      const uncached = readProtections({ ...path, features: { ...path.features } }, settings, files)
      expect(readProtections(path, settings, files)).toEqual(uncached)
    }),
    { numRuns: 500 },
  )
})
