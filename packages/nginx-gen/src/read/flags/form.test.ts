import { expect, it } from 'vitest'
import { chooseForm } from './form.ts'

it.each([
  ['without-lua', { balancing: 'static', routeData: true }, 'data'],
  ['server-blocks', { balancing: 'dynamic', routeData: true }, 'static'],
  ['routed', { balancing: 'dynamic' }, 'data'],
  ['routed', { balancing: 'dynamic', routeData: true, extraFamilies: [{}] }, 'data'],
  ['route-data', { balancing: 'dynamic', routeData: true }, 'data'],
])('chooses the form %s for %j with %s routes', (form, options, routes) => {
  expect(chooseForm(options, routes)).toBe(form)
})
