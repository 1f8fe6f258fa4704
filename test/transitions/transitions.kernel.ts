// Whatever was served stays served until its replacement works, and health and metrics say so when it is not. Each daemon
// goes through each event in each state of the API server, under traffic. Without KUBEWIRE_THOROUGH, a sample of four
// rows has every event and every state once. That is over HTTP/2; the thorough run adds the sample over HTTP/1.1.

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createMiniCluster } from '../conformance/proxy/cluster.ts'
import { whyNoDaemons } from '../harness/guards.ts'
import { dnsSubject } from './dns-subject.ts'
import { ingressSubject } from './ingress-subject.ts'
import { createTestNode, type TestNode } from './node.ts'
import { proxySubject } from './proxy-subject.ts'
import type { Pod, Subject } from './subject.ts'
import { startTraffic } from './traffic.ts'

const reason = whyNoDaemons()
if (reason !== undefined) console.log(`transitions.kernel.ts skipped: ${reason}`)

const faultOf = { down: 'refuseConnection', throttling: 'throttle', up: undefined, hanging: 'hang' }
const events = ['a good edit', 'a signal', 'a bad edit', 'a restart']
// In this order each state ends with a restart, which keeps the daemon's backoff short.
const rows = (isWhole) =>
  Object.keys(faultOf).flatMap((state, at) =>
    events.filter((_event, column) => isWhole || column === at).map((event) => [event, state]),
  )
const limitMs = 90_000

const subjects = [
  ['coredns-ts', dnsSubject],
  ['kube-proxy-ts', proxySubject],
  ['ingress-ts', ingressSubject],
]
const isThorough = Boolean(process.env.KUBEWIRE_THOROUGH)
const protocols = isThorough ? ['HTTP/2', 'HTTP/1.1'] : ['HTTP/2']
const runs = subjects.flatMap(([name, createSubject]) => protocols.map((protocol) => [name, protocol, createSubject]))

describe.skipIf(reason !== undefined).each(runs)('%s over %s', (_name, protocol, createSubject) => {
  const isHttp2 = protocol === 'HTTP/2'
  let node: TestNode
  let subject: Subject
  /** The Pod that gets the traffic. */
  let pod: Pod
  let [edits, services] = [0, 1]
  const until = (condition, of = pod) => of.program.waitUntil(condition, limitMs)
  const edit = (quality) => subject.configure(++edits, quality)

  beforeAll(async () => {
    node = await createTestNode((netns) => createMiniCluster(netns, { isHttp2 }))
    subject = createSubject(node)
    await subject.addService(1)
    await edit('good')
    pod = await subject.start()
    await until(pod.isReady)
  })
  afterAll(() => node?.close())

  function setApiServer(state) {
    const { faults } = node.cluster.server
    const wasFailing = faults.list().length > 0
    faults.clear()
    if (faultOf[state] !== undefined) faults.inject({ kind: faultOf[state], times: 0 })
    if (faultOf[state] !== undefined || wasFailing) faults.inject({ kind: 'dropConnections' })
  }

  /** Each makes its event happen, and returns what must follow once the API server is up. */
  const happen = {
    async 'a good edit'() {
      await edit('good')
      const noticed = () => until(() => pod.hasNoticed(edits))
      if (!subject.isConfiguredByApi) await noticed()
      return noticed
    },
    async 'a bad edit'() {
      const before = await pod.rejections()
      await edit('bad')
      const rejected = () => until(async () => (await pod.rejections()) > before)
      if (!subject.isConfiguredByApi) await rejected()
      return async () => {
        await rejected()
        expect(await pod.isReady()).toBe(true)
        await edit('good')
        await until(() => pod.hasNoticed(edits))
      }
    },
    async 'a signal'() {
      for (const signal of ['SIGUSR1', 'SIGUSR2']) process.kill(pod.program.pid, signal)
      return () => expect(pod.program.output()).not.toContain('Debugger')
    },
    async 'a restart'(state, traffic) {
      const old = pod
      await edit('good')
      if (subject.replacementRuns === 'instead') await old.program.stop()
      const next = await subject.start()
      if (subject.replacementRuns === 'instead') pod = next
      if (state !== 'up') {
        await until(next.isWaiting, next)
        await traffic.more(20)
        expect(await next.isReady()).toBe(false)
      }
      return async () => {
        await until(next.isReady, next)
        pod = next
        await traffic.more(2)
        await old.program.stop()
      }
    },
  }

  it.each(rows(isThorough && isHttp2))('keeps serving through %s while the API server is %s', async (event, state) => {
    const traffic = startTraffic(() => pod.request(1))
    try {
      setApiServer(state)
      await traffic.more(5)
      const afterOutage = await happen[event](state, traffic)
      await traffic.more(20)
      if (event !== 'a restart') expect(await pod.isReady()).toBe(true)
      await subject.addService(++services)
      setApiServer('up')
      await afterOutage()
      await until(async () => (await pod.request(services, 500)) === undefined)
      expect(await pod.isReady()).toBe(true)
    } finally {
      setApiServer('up')
      expect(await traffic.stop()).toEqual([])
    }
  })
})
