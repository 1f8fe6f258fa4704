// Tests the sync controller with a real pipeline, a mocked nginx and fake timers.

import { systemClock } from '@kubewire/daemon-kit'
import { snapshotOf } from '@kubewire/kube-model'
import { endpointSlice, ingress, service } from '@kubewire/kube-model/testing'
import { Pipeline } from '@kubewire/nginx-gen/internal'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createSyncController } from './controller.ts'

const defaultBackend = { service: { name: 'tea', port: { number: 80 } } }

function create(inheritedHttpNginx) {
  vi.useFakeTimers()
  vi.spyOn(systemClock, 'nowMs').mockImplementation(Date.now)
  vi.spyOn(systemClock, 'sleep').mockResolvedValue()
  onTestFinished(() => {
    vi.restoreAllMocks()
    vi.useRealTimers()
  })
  const snapshot = snapshotOf([service('shop/tea'), ingress('shop/front', { defaultBackend })])
  const slices = []
  const pipeline = new Pipeline(
    {
      snapshot: () => snapshot,
      endpointSlicesOf: () => [...slices],
      unfetchedSecrets: () => new Set(),
      resolve: () => [],
    },
    { options: { watchWithoutClass: true }, paths: {}, routes: 'static', filesDir: '', fallbackCertificate: '' },
  )
  const parts = {
    pipeline,
    inheritedHttpNginx,
    flags: { 'sync-rate-limit': 1, 'dynamic-configuration-retries': 1 },
    log: { warn() {} },
    clusterState: { resourceVersions() {}, waitForNewSecrets() {} },
    resolver: { keepResolved() {} },
    files: { candidateFile: 'candidate', writeFiles: vi.fn(), writeCandidate: vi.fn() },
    nginx: { pid: 7, testConfig: vi.fn(() => new Promise(() => {})) },
    controlClient: { takeOver() {}, pushAll: vi.fn(), pushChange: vi.fn() },
    streams: { syncIfChanged() {}, isUpToDate: () => true, waitForPortsReleased: vi.fn(), close: vi.fn() },
    report: vi.fn(),
  }
  const controller = createSyncController(parts)
  const sync = () => {
    controller.synchronizer.dispatch({ kind: 'changed' })
    return vi.advanceTimersByTimeAsync(100)
  }
  return { ...parts, controller, slices, sync }
}

it('runs nginx -t only after the TCP/UDP nginx has released the ports and the files are written', async () => {
  const { streams, files, nginx, sync } = create()
  const free = vi.fn()
  streams.waitForPortsReleased.mockReturnValue(new Promise((resolve) => free.mockImplementation(resolve)))
  await sync()
  expect(nginx.testConfig).not.toHaveBeenCalled()
  files.writeFiles.mockClear()
  free()
  await vi.advanceTimersByTimeAsync(100)
  const [text, file] = files.writeCandidate.mock.lastCall
  expect([streams.waitForPortsReleased.mock.calls, nginx.testConfig.mock.calls]).toEqual([[[text]], [[file]]])
  expect(files.writeFiles).toHaveBeenCalledOnce()
})

it('retries a failed full or incremental push within the same sync', async () => {
  const earlier = create()
  await earlier.sync()
  const [config] = earlier.files.writeCandidate.mock.lastCall
  const { controller, pipeline, controlClient, report, slices, streams, sync } = create({ configText: config })
  for (const send of [controlClient.pushAll, controlClient.pushChange]) {
    send.mockClear().mockRejectedValueOnce(new Error('ECONNRESET'))
    await sync()
    expect([send.mock.calls.length, report.mock.lastCall[0].kind]).toEqual([2, 'accepted'])
    slices.push(endpointSlice('shop/tea', ['10.244.1.5']))
    pipeline.markChanged({ kind: 'endpointSlices', key: 'shop/tea' })
  }
  expect(report).not.toHaveBeenCalledWith(expect.objectContaining({ kind: 'failed' }))
  await controller.close()
  expect(streams.close).toHaveBeenCalledOnce()
})
