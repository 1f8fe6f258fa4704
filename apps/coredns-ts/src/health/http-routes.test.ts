import { expect, it } from 'vitest'
import { createHttpRoutes } from './http-routes.ts'

const serverWith = (plugin) => ({ blocks: [{ plan: { plugins: [] }, plugins: [{ name: 'kubernetes', plugin }] }] })

it('/ready returns 503 until the server listens, and again when a plugin is not ready after a reload', async () => {
  const plugin = { isReady: () => true }
  const state = { server: serverWith(plugin), isListening: false, isShuttingDown: false }
  const { answer } = createHttpRoutes(state).find(({ path }) => path === '/ready')
  expect(await answer()).toEqual({ status: 503, body: 'Starting' })
  state.isListening = true
  plugin.isReady = () => false
  expect(await answer()).toEqual({ body: 'OK' })
  state.server = serverWith({ isReady: () => false })
  expect(await answer()).toEqual({ status: 503, body: 'kubernetes' })
})

it.each([
  ['another worker is not ready', { notReadyInWorkers: async () => ['kubernetes', 'own', 'own'] }, 'kubernetes,own'],
  ['the server is shutting down', { isShuttingDown: true }, 'Shutting down'],
])('/health returns OK and /ready returns 503 while %s', async (_name, more, body) => {
  const [health, ready] = createHttpRoutes({ server: serverWith({}), isListening: true, ...more })
  expect([await health.answer(), await ready.answer()]).toEqual([{ body: 'OK' }, { status: 503, body }])
})

it('/ready returns 503 again with monitor continuously when a plugin stops being ready', async () => {
  const answers = [true, false]
  const server = serverWith({ isReady: () => answers.shift() })
  server.blocks[0].plan.plugins.push(
    { definition: { name: 'errors' } },
    { definition: { name: 'ready' }, config: { monitor: 'continuously' } },
  )
  const [, { answer }] = createHttpRoutes({ server, isListening: true })
  expect([(await answer()).status, (await answer()).status]).toEqual([undefined, 503])
})
