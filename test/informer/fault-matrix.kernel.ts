import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { faults } from './faults.ts'
import { createMiniServer, type MiniServer } from './mini-world.ts'
import { createWorld as createAnyWorld, pause, type World } from './world.ts'

describe.each(['HTTP/1.1', 'HTTP/2'])('over %s', (protocol) => {
  const createWorld = (server, options = {}) => createAnyWorld(server, { ...options, isHttp2: protocol === 'HTTP/2' })

  describe.each(['paged', 'streaming', 'auto'] as const)('an informer whose state is read %s, after', (initialList) => {
    let server: MiniServer
    let world: World
    beforeAll(async () => {
      server = await createMiniServer()
      world = await createWorld(server, { initialList, pageSize: 2 })
      await world.settled()
    })
    afterAll(async () => {
      await world.close()
      await server.api.close()
    })

    it.each(faults)('$name, equals the server again', async (fault) => {
      await fault.break(world)
      await server.write('fig', `after ${fault.name} ä€😀`)
      await server.write('kiwi', 'new')
      await server.remove('plum')
      await world.settled()
      await server.write('plum', 'back')
      await server.remove('kiwi')
      await world.settled()
      world.checkEvents()
      expect(world.informer.hasSynced).toBe(true)
    })
  })

  describe('an informer of a server that was restarted', () => {
    it.each([
      ['with lower versions, which its watch would never notice', 50, ['kiwi']],
      ['with a counter that has overtaken the old one', 5_000_000, ['kiwi']],
      ['with lower versions and objects of the same names', 50, ['fig', 'pear']],
      ['empty', 50, []],
    ])('%s, equals it and says so', async (_name, firstVersion, names) => {
      const first = await createMiniServer({ firstVersion: 100_000 })
      const world = await createWorld(first)
      await world.settled()
      const second = await createMiniServer({ firstVersion, names })
      world.moveTo(second)
      await first.api.close()
      await world.settled()
      await second.write('plum', 'after')
      await world.settled()
      world.checkEvents()
      if (firstVersion < 100_000) expect(world.errors.map((error) => error.code)).toContain('INF_VERSION_ROLLBACK')
      await world.close()
      await second.api.close()
    })

    it('with its history gone lists again and loses nothing', async () => {
      const server = await createMiniServer()
      const world = await createWorld(server)
      await world.settled()
      await world.proxy.refuse()
      await server.write('kiwi', 'meanwhile')
      await server.remove('fig')
      server.api.compact()
      // The outage lasts until the informer has tried to connect.
      while (!world.errors.some(({ code }) => code === 'INF_CONNECT')) await pause(1)
      await world.proxy.listenAgain()
      await world.settled()
      world.checkEvents()
      expect(world.errors.map((error) => error.code)).toContain('INF_CONNECT')
      await world.close()
      await server.api.close()
    })
  })

  describe('a frame that never came', () => {
    it('is made up for by the next list, told as what it was', async () => {
      const server = await createMiniServer()
      const world = await createWorld(server)
      await world.settled()
      const dropped: string[] = []
      world.proxy.tamper((line) => {
        if (line.includes('"BOOKMARK"')) return [line]
        dropped.push(line)
        return []
      })
      await server.remove('plum')
      await server.write('kiwi', 'unseen')
      await expect.poll(() => dropped.join(), { timeout: 30_000, interval: 5 }).toContain('unseen')
      world.proxy.tamper(undefined)
      expect(world.informer.store.get('kiwi', 'faults')).toBeUndefined()
      world.proxy.answerNext({ verb: 'watch', status: 410, body: '{}' })
      world.proxy.endWatches()
      await world.settled()
      world.checkEvents()
      expect(world.events.slice(-2).map((event) => [event.type, event.key])).toEqual([
        ['deleted', 'faults/plum'],
        ['added', 'faults/kiwi'],
      ])
      await world.close()
      await server.api.close()
    })
  })

  describe('closing an informer', () => {
    it.each<[string, (world: World) => Promise<void> | void]>([
      ['while it follows', () => undefined],
      [
        'while it lists',
        ({ proxy }) => {
          proxy.hangNext('list')
          proxy.endWatches()
        },
      ],
      [
        'while it opens a watch',
        ({ proxy }) => {
          proxy.hangNext('watch')
          proxy.endWatches()
        },
      ],
      [
        'while a body trickles',
        ({ proxy }) => {
          proxy.bodyNext('slow')
          proxy.answerNext({ verb: 'watch', status: 410, body: '{}' })
          proxy.endWatches()
        },
      ],
      ['while nobody listens', ({ proxy }) => proxy.refuse()],
      ['while its connection is half open', ({ proxy }) => proxy.stallWatches()],
    ])('%s leaves no connection and no timer', async (_name, prepare) => {
      const server = await createMiniServer()
      const world = await createWorld(server)
      await world.settled()
      const before = world.events.length
      await prepare(world)
      await pause(20)
      await world.close()
      await server.write('kiwi', 'too late')
      await server.api.close()
      expect(world.events.length).toBe(before)
    })
  })

  describe('two thousand reconnects', () => {
    it('leave memory and connections as they were', async () => {
      const server = await createMiniServer()
      const world = await createWorld(server, { backoff: { next: () => 0, reset: () => undefined } })
      await world.settled()
      const reconnect = async (times: number): Promise<void> => {
        for (let i = 0; i < times; i++) {
          while (world.proxy.openWatches === 0) await pause(0)
          world.proxy.writeWatches(
            '{"type":"BOOKMARK","object":{"kind":"ConfigMap","metadata":{"resourceVersion":"1"}}}\n',
          )
          // The next watch can open between two polls, so `openWatches` need never be seen at 0.
          const requests = world.proxy.requests.length
          world.proxy.endWatches()
          while (world.proxy.requests.length === requests) await pause(0)
        }
      }
      setFlagsFromString('--expose-gc')
      const retainedBytes = (): number => {
        runInNewContext('gc')()
        return process.memoryUsage().heapUsed
      }
      await reconnect(200)
      const before = { heap: retainedBytes(), sockets: world.proxy.openSockets }
      await reconnect(1800)
      const growth = retainedBytes() - before.heap
      await world.settled()
      // Compiled code and the proxy's list of requests take under 2 MiB.
      expect(growth).toBeLessThan(8 * 2 ** 20)
      expect(world.proxy.openSockets).toBeLessThanOrEqual(before.sockets + 2)
      world.checkEvents()
      await world.close()
      await server.api.close()
    })
  })
})
