// The time from a change in the API server to the kernel. This file runs in the `timed` stage.

import { endpointSlice } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { whyNoProxy } from '../harness/guards.ts'
import { useProxyFixture } from './daemon-fixture.ts'

describe.skipIf(whyNoProxy() !== undefined)('kube-proxy-ts', () => {
  const proxy = useProxyFixture()
  const { save, start } = proxy

  it('shows a changed endpoint in the kernel within two seconds', async () => {
    const running = await start()
    await proxy.put([endpointSlice('shop/web', ['10.244.1.9'])])
    const startMs = Date.now()
    await running.waitUntil(async () => (await save()).includes('10.244.1.9:8080'), 5000)
    expect(Date.now() - startMs).toBeLessThan(2000)
  })
})
