import { createStreamingMetrics } from '@kubewire/daemon-kit/internal'
import { describe, expect, it } from 'vitest'
import { createRequestMetrics, type RequestMetricsOptions } from './request-metrics.ts'

const labels = { controller_namespace: 'edge', controller_class: 'k8s.io/ingress-nginx', controller_pod: 'edge-0' }
const defaults: RequestMetricsOptions = {
  labels,
  perHost: true,
  perUndefinedHost: false,
  reportsStatusClasses: false,
  excludedMetrics: [],
  timeBuckets: [0.1, 1],
  lengthBuckets: [10, 100],
  sizeBuckets: [10, 1000],
}

// A row as the Lua code sends it: host, namespace, ingress, service, canary, path, method, status, then sizes and
// times.
const row = (host: string, status: string): readonly (string | number)[] => [
  host,
  'shop',
  'tea',
  'tea',
  '',
  '/',
  'GET',
  status,
  80,
  0.05,
  0.001,
  0.01,
  0.02,
  200,
  300,
]

async function exposition(
  options: Partial<RequestMetricsOptions>,
  rows: readonly ReturnType<typeof row>[],
): Promise<string> {
  const metrics = createStreamingMetrics()
  const requests = createRequestMetrics(metrics, { ...defaults, ...options })
  requests.setKnownHosts(new Set(['tea.example.org', '*.wild.example.org']))
  requests.consumeBatch(rows)
  return metrics.text()
}

describe('request metrics', () => {
  const counter = 'nginx_ingress_controller_requests'
  it('have an empty path label for a request that matches no Ingress', async () => {
    const [host, , , , ...rest] = row('nobody.example.org', '404')
    const text = await exposition({ perUndefinedHost: true }, [[host ?? '', '', '', '', ...rest]])
    expect(text).toMatch(
      /_requests\{[^}]*path="",namespace="",ingress="",service="",canary="",host="nobody\.example\.org"\} 1/,
    )
  })

  it('count a request with the labels of its location', async () => {
    const text = await exposition({}, [row('tea.example.org', '200'), row('tea.example.org', '200')])
    const line = text.split('\n').find((one) => one.startsWith(`${counter}{`)) ?? ''
    for (const label of [
      'namespace="shop"',
      'ingress="tea"',
      'service="tea"',
      'path="/"',
      'host="tea.example.org"',
      'status="200"',
      'canary=""',
    ]) {
      expect(line).toContain(label)
    }
    expect(line).toMatch(/ 2$/)
  })

  const rows: readonly (readonly [
    fact: string,
    options: Partial<RequestMetricsOptions>,
    row: ReturnType<typeof row>,
    has: RegExp,
    isThere: boolean,
  ])[] = [
    [
      'label a host that matches a wildcard with the wildcard',
      {},
      row('a.wild.example.org', '200'),
      /host="\*\.wild/,
      true,
    ],
    [
      'label a host that matches a wildcard with its own name, with perUndefinedHost',
      { perUndefinedHost: true },
      row('a.wild.example.org', '200'),
      /host="a\.wild/,
      true,
    ],
    [
      'count a request for an undefined host if perHost is off',
      { perHost: false },
      row('x.example.net', '200'),
      /requests\{.*ingress="tea".*\} 1$/m,
      true,
    ],
    [
      'do not count a request for an undefined host by default',
      {},
      row('x.example.net', '200'),
      /host="x\.example\.net"/,
      false,
    ],
    [
      'count a request for an undefined host with perUndefinedHost',
      { perUndefinedHost: true },
      row('x.example.net', '200'),
      /host="x\.example\.net"/,
      true,
    ],
    [
      'label status 404 as 4xx with reportsStatusClasses',
      { reportsStatusClasses: true },
      row('tea.example.org', '404'),
      /status="4xx"/,
      true,
    ],
    ['have no host label if perHost is off', { perHost: false }, row('tea.example.org', '200'), /host="/, false],
    [
      'omit an excluded metric',
      { excludedMetrics: ['response_size'] },
      row('tea.example.org', '200'),
      /response_size/,
      false,
    ],
    [
      'export durations as histograms in seconds',
      {},
      row('tea.example.org', '200'),
      /request_duration_seconds_bucket\{.*,le="0\.1"\} 1/,
      true,
    ],
  ]
  it.each(rows)('%s', async (_, options, one, has, isThere) => {
    expect(has.test(await exposition(options, [one]))).toBe(isThere)
  })

  it('drop the series of deleted Ingresses', async () => {
    const metrics = createStreamingMetrics()
    const requests = createRequestMetrics(metrics, defaults)
    requests.setKnownHosts(new Set(['tea.example.org']))
    requests.consumeBatch([row('tea.example.org', '200')])
    requests.removeObsoleteSeries(() => false)
    expect(await metrics.text()).not.toContain('ingress="tea"')
  })
})

it.each([1, 2, 3])(
  'requests batched as strings in one row give the same metrics as one numeric row each (seed %i)',
  async (seed) => {
    let state = seed
    const pick = (items) => {
      state = (state * 48_271) % 2_147_483_647
      return items[state % items.length]
    }
    const times = Object.entries({ '0.000': 0, '0.100': 0.1, '12.345': 12.345, '-': -1, '': -1, '-, -': -1 }).concat(
      Object.entries({ '5.000, 0.002': 0.002, '0.004 : -': 0.004, '-, 0.300 : 1.500': 1.5 }),
    )
    const sizes = [0, 10, 11, 1000, 2 ** 33].map((size) => [String(size), size])
    const [single, shared] = [[], new Map()]
    for (let count = 0; count < 500; count++) {
      const names = row(pick(['tea.example.org', 'a.wild.example.org', 'unknown.test']), pick(['200', '502'])).slice(
        0,
        8,
      )
      const values = [sizes, times, times, times, times, sizes, sizes].map(pick)
      single.push([...names, ...values.map(([, number]) => number)])
      shared.set(names.join(), [...(shared.get(names.join()) ?? names), ...values.map(([text]) => text)])
    }
    const ours = (text) => text.split('\n').filter((line) => line.startsWith('nginx_ingress'))
    const wanted = ours(await exposition({}, single))
    expect(wanted.length).toBeGreaterThan(100)
    expect(ours(await exposition({}, [...shared.values()]))).toEqual(wanted)
  },
)

it('prints each series once and each histogram consistently while requests and deletions go on', async () => {
  const metrics = createStreamingMetrics()
  const requests = createRequestMetrics(metrics, { ...defaults, perUndefinedHost: true })
  const rows = ['a.test', 'b.test', 'c.test'].map((host) => row(host, '200'))
  requests.consumeBatch(rows)
  let text = ''
  for (const part of (await metrics.scrape()).moreText) {
    text += part
    requests.removeObsoleteSeries(({ host }) => host !== 'a.test')
    requests.consumeBatch(rows)
  }
  const samples = [...text.matchAll(/^(\w+\{.*\}) (\S+)$/gm)].map(([, series, value]) => [series, Number(value)])
  const values = new Map(samples)
  expect(values.size).toBe(samples.length)
  const counts = samples.filter(([series]) => series.includes('_count{'))
  expect(counts).toHaveLength(7 * rows.length)
  for (const [series, count] of counts)
    expect(values.get(series.replace('_count{', '_bucket{').replace(/\}$/, ',le="+Inf"}'))).toBe(count)
})

it('escapes a quote and a backslash in a path', async () => {
  const text = await exposition({}, [row('tea.example.org', '200').with(5, '/a"\\d')])
  expect(text).toContain('path="/a\\"\\\\d"')
})
