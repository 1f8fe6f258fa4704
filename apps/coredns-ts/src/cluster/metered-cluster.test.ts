// Tests the rate limits and metrics of API requests, against a fake cluster whose responses the test releases.

import { type MetricDefinition, metricDefinitions } from '@kubewire/dns-core/internal'
import type { Cluster, ListPage, ResourceSource } from '@kubewire/informer'
import { Services } from '@kubewire/informer/resources'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { createMetricStore } from '../metrics/metric-store.ts'
import { meterCluster } from './metered-cluster.ts'

const page: ListPage<never> = { items: [], resourceVersion: '1' }

function heldCluster(): { cluster: Cluster; readonly started: number; finish(): void } {
  const pending: (() => void)[] = []
  let started = 0
  const source: ResourceSource<never> = {
    list: () => {
      started++
      return new Promise((resolve) => pending.push(() => resolve(page)))
    },
    watch: () => Promise.reject(new Error('refused')),
  }
  const cluster = { source: () => source, request: () => Promise.reject(new Error()), close: () => Promise.resolve() }
  return {
    cluster: cluster as unknown as Cluster,
    get started() {
      return started
    },
    finish: () => pending.shift()?.(),
  }
}

const signal = new AbortController().signal

describe('requests to the API server', () => {
  beforeEach(() => void vi.useFakeTimers())
  afterEach(() => void vi.useRealTimers())

  it('run one at a time with maxInflight 1', async () => {
    const held = heldCluster()
    const metrics = createMetricStore(metricDefinitions)
    const limits = { qps: 100, burst: 100, maxInflight: 1 }
    const source = meterCluster(held.cluster, { limits, host: 'api.example:6443', metrics }).source(Services)
    const both = Promise.all([source.list({}, signal), source.list({}, signal)])
    await vi.advanceTimersByTimeAsync(0)
    expect(held.started).toBe(1)
    held.finish()
    await vi.advanceTimersByTimeAsync(0)
    expect(held.started).toBe(2)
    held.finish()
    await both
  })

  it('are delayed by the rate limit once the burst is used up', async () => {
    const held = heldCluster()
    const metrics = createMetricStore(metricDefinitions)
    const limits = { qps: 2, burst: 1, maxInflight: 0 }
    const source = meterCluster(held.cluster, { limits, host: 'api.example:6443', metrics }).source(Services)
    void source.list({}, signal)
    void source.list({}, signal)
    await vi.advanceTimersByTimeAsync(400)
    expect(held.started).toBe(1)
    await vi.advanceTimersByTimeAsync(200)
    expect(held.started).toBe(2)
  })

  it('are counted by status code, with <error> for a failure without one', async () => {
    const held = heldCluster()
    const metrics = createMetricStore(metricDefinitions)
    const limits = { qps: 0, burst: 0, maxInflight: 0 }
    const source = meterCluster(held.cluster, { limits, host: 'api.example:6443', metrics }).source(Services)
    const listed = source.list({}, signal)
    await vi.advanceTimersByTimeAsync(0)
    held.finish()
    await listed
    await expect(source.watch({}, signal)).rejects.toThrow('refused')
    const names = metricDefinitions
      .map(({ name }: MetricDefinition) => name)
      .filter((name) => name.includes('rest_client'))
    const text = metrics.text()
    expect(names.filter((name) => !text.includes(`# TYPE ${name} `))).toEqual([])
    expect(text).toContain('requests_total{code="200",method="GET",host="api.example:6443"} 1')
    expect(text).toContain('requests_total{code="<error>",method="GET",host="api.example:6443"} 1')
  })
})
