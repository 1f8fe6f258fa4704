import { EndpointSlices, Nodes, Services } from '@kubewire/informer/resources'
import { expect, it } from 'vitest'
import { createApiSilenceMetric } from './api-contact.ts'
import { createMetrics } from './metrics.ts'

function daemon() {
  const metrics = createMetrics()
  const world = { seconds: 1000, isUp: true, frames: [] }
  const server = {
    source: () => ({
      async watch() {
        if (!world.isUp) throw new Error('refused')
        return world.frames
      },
    }),
    close: async () => {},
  }
  const cluster = createApiSilenceMetric(metrics, () => world.seconds * 1000)(server)
  const silenceAfter = async (seconds) => {
    world.seconds += seconds
    return Number(/^kubewire_apiserver_silence_seconds (.*)/m.exec(await metrics.text())[1])
  }
  return { world, cluster, silenceAfter }
}

it('counts from the start while the API server has never answered', async () => {
  const { world, cluster, silenceAfter } = daemon()
  world.isUp = false
  const services = cluster.source(Services)
  expect(await silenceAfter(30)).toBe(30)
  await expect(services.watch()).rejects.toThrow('refused')
  cluster.source(Services)
  expect(await silenceAfter(30)).toBe(60)
})

it('starts again when a watch opens or delivers an event, but not for an error', async () => {
  const { world, cluster, silenceAfter } = daemon()
  world.frames = [{ type: 'BOOKMARK' }, { type: 'ERROR' }]
  const services = cluster.source(Services)
  await silenceAfter(500)
  const frames = await services.watch()
  expect(await silenceAfter(20)).toBe(20)
  expect((await frames.next()).value).toBe(world.frames[0])
  expect(await silenceAfter(5)).toBe(5)
  await frames.next()
  expect(await silenceAfter(5)).toBe(10)
})

it('shows a stale resource beside a current one', async () => {
  const { cluster, silenceAfter } = daemon()
  const services = cluster.source(Services)
  cluster.source(EndpointSlices)
  await silenceAfter(400)
  await services.watch()
  expect(await silenceAfter(1)).toBe(401)
})

it('ignores optional resources, and forgets a closed cluster', async () => {
  const { cluster, silenceAfter } = daemon()
  cluster.source(Nodes)
  expect(await silenceAfter(400)).toBe(0)
  cluster.source(Services)
  await cluster.close()
  expect(await silenceAfter(400)).toBe(0)
})
