import { expect, it } from 'vitest'
import { httpRoutes } from './http-routes.ts'

const serverWith = (plugin) => ({ blocks: [{ plan: { plugins: [] }, plugins: [{ name: 'kubernetes', plugin }] }] })

it('is ready only while it listens, and asks the plugins of a new configuration again', async () => {
  const plugin = { isReady: () => true }
  const state = { server: serverWith(plugin), isListening: false, isShuttingDown: false }
  const { answer } = httpRoutes(state).find(({ path }) => path === '/ready')
  expect(await answer()).toEqual({ status: 503, body: 'Starting' })
  state.isListening = true
  plugin.isReady = () => false
  expect(await answer()).toEqual({ body: 'OK' })
  state.server = serverWith({ isReady: () => false })
  expect(await answer()).toEqual({ status: 503, body: 'kubernetes' })
})

it.each([
  ['another worker is not ready', { waiting: async () => ['kubernetes', 'own', 'own'] }, 'kubernetes,own'],
  ['it is shutting down', { isShuttingDown: true }, 'Shutting down'],
])('is healthy but not ready while %s', async (_name, more, body) => {
  const [health, ready] = httpRoutes({ server: serverWith({}), isListening: true, ...more })
  expect([await health.answer(), await ready.answer()]).toEqual([{ body: 'OK' }, { status: 503, body }])
})

it('becomes unready again with monitor continuously', async () => {
  const answers = [true, false]
  const server = serverWith({ isReady: () => answers.shift() })
  server.blocks[0].plan.plugins.push(
    { definition: { name: 'errors' } },
    { definition: { name: 'ready' }, config: { monitor: 'continuously' } },
  )
  const [, { answer }] = httpRoutes({ server, isListening: true })
  expect([(await answer()).status, (await answer()).status]).toEqual([undefined, 503])
})
