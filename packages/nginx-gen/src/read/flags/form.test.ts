import { expect, it } from 'vitest'
import { chooseConfigForm } from './form.ts'

it.each([
  ['without-lua', { balancing: 'static', routeData: true }, 'data'],
  ['server-blocks', { balancing: 'dynamic', routeData: true }, 'static'],
  ['routed', { balancing: 'dynamic' }, 'data'],
  ['routed', { balancing: 'dynamic', routeData: true, extraFamilies: [{}] }, 'data'],
  ['route-data', { balancing: 'dynamic', routeData: true }, 'data'],
])('chooses the form %s for %j with %s routes', (form, options, routes) => {
  expect(chooseConfigForm(options, routes)).toBe(form)
})
