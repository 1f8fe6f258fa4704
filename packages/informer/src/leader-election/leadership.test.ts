import { firstValueFrom } from 'rxjs'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { Cluster, ClusterRequest } from '../api/source.ts'
import { superseded } from '../api/superseded.ts'
import { errorOfStatus, WatchError } from '../api/watch-error.ts'
import { type FakeClock, fakeClock, settle } from '../testing/fake-clock.ts'
import { runAsLeader, watchLeadership } from './leadership.ts'
import type { Lease } from './lease-machine.ts'

/** A fake cluster that stores one Lease with optimistic concurrency, and can be made unreachable. */
function leaseServer() {
  const server = { lease: undefined as Lease | undefined, isDown: false, writes: 0, hangs: false }
  let version = 1
  const cluster: Cluster = {
    source: () => {
      throw new Error('not watched')
    },
    close: async () => undefined,
    request: async <T>(request: ClusterRequest): Promise<T> => {
      if (server.hangs) await new Promise((resolve) => request.signal?.addEventListener('abort', resolve))
      if (server.isDown) throw new WatchError({ code: 'INF_CONNECT', step: 'request', message: 'ECONNREFUSED' })
      const refuse = (code: number): never => {
        throw errorOfStatus({ code }, 'request', 'lease')
      }
      if (request.method === 'GET') return (server.lease ?? refuse(404)) as T
      const body = request.body as Lease
      if (request.method === 'POST' && server.lease) refuse(409)
      if (request.method === 'PUT' && body.metadata?.resourceVersion !== server.lease?.metadata?.resourceVersion)
        refuse(409)
      server.writes++
      server.lease = { ...body, metadata: { ...body.metadata, resourceVersion: String(++version) } }
      return server.lease as T
    },
  }
  return { server, cluster }
}

function candidate(cluster: Cluster, identity: string, clock: FakeClock, wallMs = () => clock.nowMs()) {
  const log: string[] = []
  const errors: string[] = []
  const subscription = watchLeadership(cluster, {
    name: 'l',
    namespace: 'n',
    identity,
    clock,
    random: () => 0,
    wallMs,
    onError: (error) => errors.push(error.code),
  }).subscribe(({ isLeader, leader }) => log.push(`${isLeader ? 'leads' : 'follows'} ${leader}`))
  return { log, errors, stop: () => subscription.unsubscribe() }
}

describe('watchLeadership', () => {
  it('makes the first candidate the leader and the second a follower', async () => {
    const { cluster } = leaseServer()
    const clock = fakeClock()
    const one = candidate(cluster, 'one', clock)
    await settle()
    const two = candidate(cluster, 'two', clock)
    await clock.advance(60_000)
    expect([one.log, two.log]).toEqual([['leads one'], ['follows one']])
    one.stop()
    two.stop()
  })

  it('releases the Lease on unsubscribe, so another candidate leads at its next attempt', async () => {
    const { server, cluster } = leaseServer()
    const clock = fakeClock()
    const one = candidate(cluster, 'one', clock)
    await settle()
    const two = candidate(cluster, 'two', clock)
    await settle()
    one.stop()
    await settle()
    expect(server.lease?.spec).toMatchObject({ holderIdentity: '', leaseDurationSeconds: 1 })
    await clock.advance(2_000)
    expect(two.log).toEqual(['follows one', 'leads two'])
    expect(server.lease?.spec?.leaseTransitions).toBe(1)
    two.stop()
  })

  it('replaces a paused leader after the lease duration, regardless of clock skew', async () => {
    const { server, cluster } = leaseServer()
    const paused = fakeClock()
    const one = candidate(cluster, 'one', paused, () => Date.parse('2031-01-01T00:00:00Z'))
    await settle()
    const clock = fakeClock(5_000_000)
    const two = candidate(cluster, 'two', clock)
    await clock.advance(14_000)
    expect(two.log).toEqual(['follows one'])
    await clock.advance(2_000)
    expect(two.log).toEqual(['follows one', 'leads two'])
    // The old leader resumes, finds that its resourceVersion is stale, and becomes a follower.
    await paused.advance(3_000)
    expect(one.log).toEqual(['leads one', 'follows two'])
    expect(server.lease?.spec?.holderIdentity).toBe('two')
    one.stop()
    two.stop()
  })

  it('gives up leadership at the renew deadline if the server is unreachable', async () => {
    const { server, cluster } = leaseServer()
    const clock = fakeClock()
    const one = candidate(cluster, 'one', clock)
    await settle()
    server.isDown = true
    await clock.advance(9_900)
    expect(one.log).toEqual(['leads one'])
    await clock.advance(200)
    expect(one.log).toEqual(['leads one', 'follows one'])
    expect(one.errors.length).toBeGreaterThan(2)
    server.isDown = false
    await clock.advance(3_000)
    expect(one.log.at(-1)).toBe('leads one')
    one.stop()
  })

  it('keeps leadership through an outage shorter than the renew deadline', async () => {
    const { server, cluster } = leaseServer()
    const clock = fakeClock()
    const one = candidate(cluster, 'one', clock)
    await settle()
    server.isDown = true
    await clock.advance(7_000)
    server.isDown = false
    await clock.advance(20_000)
    expect(one.log).toEqual(['leads one'])
    one.stop()
  })

  describe('if a renewal conflicts and requests are slow', () => {
    /** Starts a leader whose renewal at 2 s conflicts. Its requests then take `latencyOf` milliseconds, or time out. */
    async function leaderWithLatencies(latencyOf) {
      const { server, cluster } = leaseServer()
      const clock = fakeClock()
      let isSlow = false
      const slow = {
        ...cluster,
        request: async (request) => {
          const latencyMs = isSlow ? latencyOf(request) : 0
          if (latencyMs > 0) await clock.sleep(Math.min(latencyMs, request.timeoutMs), request.signal)
          if (request.signal?.aborted || latencyMs > request.timeoutMs)
            throw new WatchError({ code: 'INF_CONNECT', step: 'request', message: 'timed out' })
          return cluster.request(request)
        },
      }
      const leader = candidate(slow, 'one', clock)
      await settle()
      server.lease = { ...server.lease, metadata: { ...server.lease.metadata, resourceVersion: '99' } }
      isSlow = true
      return { clock, leader }
    }

    it.each([
      ['the read', ({ method }) => (method === 'GET' ? 60_000 : 7_000)],
      ['the second write', ({ body }) => (body?.metadata.resourceVersion === '99' ? 60_000 : 3_000)],
    ])('gives up leadership at the renew deadline if %s always hangs', async (_, latencyOf) => {
      const { clock, leader } = await leaderWithLatencies(latencyOf)
      await clock.advance(9_900)
      expect(leader.log).toEqual(['leads one'])
      await clock.advance(200)
      expect(leader.log).toEqual(['leads one', 'follows one'])
      leader.stop()
    })

    it('keeps leadership if all three requests finish before the renew deadline', async () => {
      const { clock, leader } = await leaderWithLatencies(() => 2_600)
      await clock.advance(30_000)
      expect([leader.log, leader.errors]).toEqual([['leads one'], []])
      leader.stop()
    })
  })

  describe('behind a faulty server', () => {
    /**
     * Runs a leader for a minute, and returns its log. The fault begins with the renewal at 2 s. `treat` gets the number
     * of a request and the time, and returns the delay of the response in milliseconds, or what else happens.
     */
    async function leadBehind(treat) {
      const { server, cluster } = leaseServer()
      const clock = fakeClock()
      const startMs = clock.nowMs()
      let count = 0
      const abortReasons = new Set()
      const request = async (request) => {
        const atMs = clock.nowMs() - startMs
        const treatment = atMs < 2000 ? 0 : treat(count++, atMs)
        if (treatment === 503) throw errorOfStatus({ code: 503 }, 'request', 'lease')
        const [result] = await Promise.allSettled([treatment === 'ignored' ? undefined : cluster.request(request)])
        const delayMs = typeof treatment === 'number' ? treatment : Number.POSITIVE_INFINITY
        if (delayMs > 0) await clock.sleep(Math.min(delayMs, request.timeoutMs), request.signal)
        if (request.signal?.aborted) abortReasons.add(request.signal.reason)
        if (request.signal?.aborted || delayMs > request.timeoutMs) throw new Error('timed out')
        return result.status === 'fulfilled' ? result.value : Promise.reject(result.reason)
      }
      const leader = candidate({ ...cluster, request }, 'one', clock)
      await settle()
      onTestFinished(leader.stop)
      return { ...leader, clock, server, abortReasons, requests: () => count }
    }

    it.each([
      ['one renewal is ignored', (index) => (index === 0 ? 'ignored' : 0)],
      ['one response is lost', (index) => (index === 0 ? 'lost' : 0)],
      ['the server answers 503 until a second before the deadline', (_, atMs) => (atMs <= 9000 ? 503 : 0)],
      ['responses are lost until a second before the deadline', (_, atMs) => (atMs <= 9000 ? 'lost' : 50)],
      ['every response takes 4.9 s', () => 4900],
      ['the only response takes 7.9 s', (index, atMs) => (index === 0 ? 7900 : atMs < 9900 ? 'ignored' : 0)],
    ])('keeps its term if %s', async (_, treat) => {
      const { clock, log } = await leadBehind(treat)
      await clock.advance(60_000)
      expect(log).toEqual(['leads one'])
    })

    it.each([
      ['requests are ignored', () => 'ignored'],
      ['responses are lost', () => 'lost'],
      ['a response takes 8.1 s', () => 8100],
    ])('steps down at the deadline if %s, after few requests and with one error', async (_, treat) => {
      const { clock, log, errors, requests } = await leadBehind(treat)
      await clock.advance(9_999)
      expect(log).toEqual(['leads one'])
      await clock.advance(1)
      expect([log, errors, requests()]).toEqual([['leads one', 'follows one'], ['INF_CONNECT'], 7])
    })

    it.each([
      [true, 'another one succeeds', () => 3400],
      [false, 'the deadline passes', () => 'ignored'],
    ])('aborts an attempt as superseded (%s) if %s', async (isSuperseded, _, treat) => {
      const { clock, abortReasons } = await leadBehind(treat)
      await clock.advance(10_000)
      expect([...abortReasons].map((reason) => reason === superseded)).toContain(isSuperseded)
      expect([...abortReasons].map((reason) => reason === superseded)).not.toContain(!isSuperseded)
    })

    it('steps down at once if an attempt beside a hanging one finds another leader', async () => {
      const { clock, log, server } = await leadBehind((index) => (index === 0 ? 'ignored' : 0))
      await clock.advance(3000)
      server.lease = { metadata: { resourceVersion: '99' }, spec: { holderIdentity: 'two', leaseDurationSeconds: 15 } }
      await clock.advance(1000)
      expect(log).toEqual(['leads one', 'follows two'])
    })
  })

  it('does not lead if another candidate creates the Lease first', async () => {
    const { server, cluster } = leaseServer()
    const clock = fakeClock()
    const slow: Cluster = {
      ...cluster,
      request: async <T>(request: ClusterRequest) => {
        if (request.method === 'POST')
          await cluster.request({
            ...request,
            body: { ...(request.body as Lease), spec: { ...(request.body as Lease).spec, holderIdentity: 'quick' } },
          })
        return cluster.request<T>(request)
      },
    }
    const one = candidate(slow, 'slow', clock)
    await clock.advance(10_000)
    expect(one.log).toEqual(['follows quick'])
    expect(server.lease?.spec?.holderIdentity).toBe('quick')
    one.stop()
  })

  it('throws for inconsistent durations', () => {
    const { cluster } = leaseServer()
    expect(() =>
      watchLeadership(cluster, { name: 'l', namespace: 'n', identity: 'me', leaseDurationSeconds: 10 }),
    ).toThrow('leaseDurationSeconds >')
    expect(() =>
      watchLeadership(cluster, { name: 'l', namespace: 'n', identity: 'me', renewDeadlineSeconds: 2 }),
    ).toThrow('renewDeadlineSeconds >')
  })
})

describe('runAsLeader', () => {
  it('aborts the function when leadership is lost, and runs it again when it is regained', async () => {
    const { server, cluster } = leaseServer()
    const clock = fakeClock()
    const stop = new AbortController()
    const log: string[] = []
    const running = runAsLeader(
      cluster,
      { name: 'l', namespace: 'n', identity: 'one', clock, random: () => 0, signal: stop.signal },
      async (signal) => {
        log.push('begin')
        await new Promise((resolve) => signal.addEventListener('abort', resolve))
        await settle()
        log.push('end')
      },
    )
    await settle()
    server.isDown = true
    await clock.advance(11_000)
    expect(log).toEqual(['begin', 'end'])
    server.isDown = false
    await clock.advance(5_000)
    expect(log).toEqual(['begin', 'end', 'begin'])
    stop.abort()
    await running
    expect(log).toEqual(['begin', 'end', 'begin', 'end'])
    expect(server.lease?.spec?.holderIdentity).toBe('')
  })

  it('resolves and releases the Lease when the function returns', async () => {
    const { server, cluster } = leaseServer()
    const clock = fakeClock()
    await runAsLeader(
      cluster,
      { name: 'l', namespace: 'n', identity: 'one', clock, signal: new AbortController().signal },
      async () => undefined,
    )
    expect(server.lease?.spec?.holderIdentity).toBe('')
    expect(clock.sleepers).toBe(0)
  })

  it('rejects with the error of the function, and releases the Lease', async () => {
    const { server, cluster } = leaseServer()
    const work = async (): Promise<void> => {
      throw new Error('work broke')
    }
    await expect(
      runAsLeader(
        cluster,
        { name: 'l', namespace: 'n', identity: 'one', clock: fakeClock(), signal: new AbortController().signal },
        work,
      ),
    ).rejects.toThrow('work broke')
    expect(server.lease?.spec?.holderIdentity).toBe('')
  })

  it('keeps the Lease if releaseOnAbort is false', async () => {
    const { server, cluster } = leaseServer()
    await runAsLeader(
      cluster,
      {
        name: 'l',
        namespace: 'n',
        identity: 'one',
        clock: fakeClock(),
        releaseOnAbort: false,
        signal: new AbortController().signal,
      },
      async () => undefined,
    )
    expect(server.lease?.spec?.holderIdentity).toBe('one')
  })
})

describe('a shutdown during a renewal', () => {
  async function stopAfter(change) {
    const clock = fakeClock()
    const { server, cluster } = leaseServer()
    const stop = new AbortController()
    const lease = { name: 'lock', namespace: 'shop', identity: 'a', clock, signal: stop.signal }
    const done = runAsLeader(cluster, lease, (signal) => new Promise((end) => signal.addEventListener('abort', end)))
    await settle()
    server.lease = { ...server.lease, metadata: { resourceVersion: '99' }, spec: { ...server.lease.spec, ...change } }
    stop.abort()
    await done
    return server.lease.spec.holderIdentity
  }

  it('releases the Lease although its resourceVersion has changed', async () => {
    expect(await stopAfter({})).toBe('')
  })

  it('does not release a Lease that another candidate has taken', async () => {
    expect(await stopAfter({ holderIdentity: 'b' })).toBe('b')
  })
})

describe('the arguments of an election', () => {
  const lease = { name: 'l', namespace: 'n', identity: 'one', signal: new AbortController().signal }

  it.each([undefined, ''])('elects one of two candidates with the identity %j, and warns', async (identity) => {
    const warn = vi.spyOn(console, 'warn').mockReturnValue()
    onTestFinished(() => warn.mockRestore())
    const { server, cluster } = leaseServer()
    const options = { ...lease, identity, clock: fakeClock(), random: () => 0, releaseOnAbort: false }
    const first = await firstValueFrom(watchLeadership(cluster, options))
    const second = await firstValueFrom(watchLeadership(cluster, options))
    const leader = server.lease.spec.holderIdentity
    expect([first, second]).toEqual([
      { isLeader: true, leader },
      { isLeader: false, leader },
    ])
    expect(warn.mock.calls).toEqual([[expect.stringContaining(leader)], [expect.not.stringContaining(leader)]])
  })

  it.each([{ name: '' }, { namespace: undefined }])('reports %o, and writes nothing', async (option) => {
    const { server, cluster } = leaseServer()
    const stop = new AbortController()
    await runAsLeader(
      cluster,
      { ...lease, ...option, signal: stop.signal, onError: (error) => stop.abort(error) },
      async () => {},
    )
    expect([stop.signal.reason?.code, server.writes]).toEqual(['INF_REQUEST', 0])
  })

  it('accepts fractions of a second, and rounds the duration in the Lease up', async () => {
    const { server, cluster } = leaseServer()
    const timing = { leaseDurationSeconds: 1.5, renewDeadlineSeconds: 1, retryPeriodSeconds: 0.1, clock: fakeClock() }
    await runAsLeader(cluster, { ...lease, ...timing, releaseOnAbort: false }, async () => {})
    expect(server.lease.spec.leaseDurationSeconds).toBe(2)
  })

  it.each([
    ['is missing', undefined],
    ['throws synchronously', () => JSON.parse('')],
  ])('holds no Lease after rejecting a function that %s', async (_name, lead) => {
    const { server, cluster } = leaseServer()
    await expect(runAsLeader(cluster, lease, lead)).rejects.toThrow()
    expect(server.lease?.spec.holderIdentity).toBeFalsy()
  })
})

describe('a shutdown whose work is slow', () => {
  /** Starts a leader and a rival, and then stops the leader, whose function returns only at `finish`. */
  async function stopSlowLeader(options = {}) {
    const clock = fakeClock()
    const { server, cluster } = leaseServer()
    const stop = new AbortController()
    const leader = { terms: [], requests: 0, hasReturned: false }
    const own = {
      request: (request) => {
        leader.requests++
        return cluster.request(request)
      },
      onClose: (close) => void Object.assign(leader, { close }),
    }
    const lease = { name: 'l', namespace: 'n', identity: 'one', clock, signal: stop.signal, onError() {}, ...options }
    const lead = (signal) => new Promise((finish) => Object.assign(leader, { finish }).terms.push(signal))
    void runAsLeader(own, lease, lead).then(() => Object.assign(leader, { hasReturned: true }))
    await settle()
    const rival = candidate(cluster, 'two', clock)
    onTestFinished(rival.stop)
    await clock.advance(3000)
    stop.abort()
    return { clock, server, leader, rival }
  }

  it.each([
    [true, 2000],
    [false, 18_000],
  ])('renews until the function returns, with releaseOnAbort %s', async (releaseOnAbort, handOverMs) => {
    const { clock, leader, rival } = await stopSlowLeader({ releaseOnAbort })
    expect(leader.terms[0].aborted).toBe(true)
    await clock.advance(60_000)
    expect([rival.log, leader.hasReturned]).toEqual([['follows one'], false])
    leader.finish()
    await settle()
    expect(leader.hasReturned).toBe(true)
    await clock.advance(handOverMs)
    expect([rival.log, leader.terms.length]).toEqual([['follows one', 'leads two'], 1])
  })

  it.each([5000, 11_000])('does not run the function again after an outage of %i ms', async (outageMs) => {
    const { clock, server, leader, rival } = await stopSlowLeader()
    rival.stop()
    server.isDown = true
    await clock.advance(outageMs)
    server.isDown = false
    await clock.advance(30_000)
    leader.finish()
    await clock.advance(30_000)
    expect([leader.terms.length, leader.hasReturned]).toEqual([1, true])
  })

  it('returns with the function while renewals fail', async () => {
    const { clock, server, leader } = await stopSlowLeader()
    server.isDown = true
    await clock.advance(4000)
    leader.finish()
    await settle()
    expect(leader.hasReturned).toBe(true)
  })

  it('stops renewing when the cluster is closed', async () => {
    const { clock, leader, rival } = await stopSlowLeader()
    await clock.advance(20_000)
    leader.close()
    const { requests } = leader
    await clock.advance(20_000)
    expect([leader.requests, rival.log.at(-1)]).toEqual([requests, 'leads two'])
  })

  it('hands over at once if the cluster is closed right after the signal', async () => {
    const { clock, leader, rival } = await stopSlowLeader()
    leader.close()
    leader.finish()
    await clock.advance(2000)
    expect(rival.log.at(-1)).toBe('leads two')
  })
})
