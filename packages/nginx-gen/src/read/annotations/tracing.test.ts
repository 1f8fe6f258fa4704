import { expect, it } from 'vitest'
import { locationLines, renderShop } from '../../fixtures/shop.ts'

const on = { 'enable-opentelemetry': 'true' }
const distrust = { 'opentelemetry-trust-incoming-span': 'false' }

it.each([
  [{}, {}, ''],
  [on, {}, '$location_path 1 true true'],
  [{}, on, '$location_path 1 true true'],
  [on, { 'enable-opentelemetry': 'false' }, ''],
  [on, distrust, '$location_path 1 true false'],
  [distrust, { ...on, 'opentelemetry-trust-incoming-span': 'true' }, '$location_path 1 true true'],
  [{ 'opentelemetry-operation-name': '$uri' }, { ...on, 'opentelemetry-operation-name': 'tea' }, 'tea 1 true true'],
  [
    { ...on, 'otel-sampler': 'TraceIdRatioBased', 'otel-sampler-parent-based': 'false' },
    {},
    '$location_path 0.01 false true',
  ],
  [{ ...on, 'otel-sampler': 'AlwaysOff' }, {}, '$location_path 0 true true'],
])('settings %j and annotations %j trace as "%s"', (settings, annotations, wanted) => {
  const built = renderShop({ configMap: settings, annotations })
  const lines = locationLines(built).filter((line) => line.includes('$opentelemetry_'))
  expect(built.problems).toEqual([])
  expect(lines.map((line) => line.replace(/^\S+ \S+ (?:".*\)" )?/, '').replaceAll(/[";{}]/g, '')).join(' ')).toBe(
    wanted,
  )
})

it('reports a retired annotation such as influxdb-host', () => {
  const built = renderShop({ annotations: { 'influxdb-host': 'x' } })
  expect(built.problems.map(({ code }) => code)).toEqual(['NGX_ANNOTATION_UNAVAILABLE'])
})
