// No client of the proxy's HTTP ports takes much memory, or locks out the kubelet, Prometheus or a load balancer.

import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { beforeAll, describe, expect, it, vi } from 'vitest'
import { bodyLoads, commonLoads, flood, imitateMemoryLimit } from '../harness/flood.ts'
import { whyNoProxy } from '../harness/guards.ts'
import { httpGet } from '../harness/http-get.ts'
import { useProxyFixture } from './daemon-fixture.ts'

const urls = {
  metrics: 'http://127.0.0.1:10249/metrics',
  health: 'http://127.0.0.1:10256/healthz',
  'a health check NodePort': 'http://127.0.0.1:32000/healthz',
}

describe.skipIf(whyNoProxy() !== undefined)('under 128Mi', () => {
  const fixture = useProxyFixture()
  beforeAll(() => {
    const { spec, ...rest } = service('shop/edge', { clusterIP: '10.96.4.5' })
    const local = { type: 'LoadBalancer', externalTrafficPolicy: 'Local', healthCheckNodePort: 32_000 }
    return fixture.put([{ ...rest, spec: { ...spec, ...local } }, endpointSlice('shop/edge', ['10.244.1.7'])])
  })

  it.each([
    ...commonLoads.map((load) => ['metrics', load]),
    ['health', '600 unfinished heads'],
    ...[...commonLoads, ...bodyLoads].map((load) => ['a health check NodePort', load]),
  ])('%s serves others during %s', async (port, load) => {
    // The image's setting for the young generation.
    vi.stubEnv('NODE_OPTIONS', `--max-semi-space-size=4 ${imitateMemoryLimit(128)}`)
    const daemon = await fixture.start()
    await daemon.waitUntil(async () => (await httpGet(fixture.netns, urls['a health check NodePort'])).status > 0)
    const options = { load, url: urls[port], probes: Object.values(urls), bodyBytes: 60_000 }
    const { statuses, grownMiB } = await flood([daemon.pid], options, fixture.netns)
    // The Service has no local endpoint.
    expect(statuses).toEqual([200, 200, 503])
    expect(grownMiB).toBeLessThan(50)
  })
})
