import cluster from 'node:cluster'
import { EventEmitter } from 'node:events'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { runWorkers, workerNumberVariable } from './run-workers.ts'

afterEach(() => void vi.restoreAllMocks())

/** Starts three fake workers. Each exits with its own number as the exit code. */
async function start({ failsToStart, failsToReload } = {}) {
  const [log, workers, lost] = [[], [], vi.fn()]
  vi.spyOn(cluster, 'fork').mockImplementation((env) => {
    const number = Number(env[workerNumberVariable])
    const later = (...event) => setImmediate(() => worker.emit(...event))
    const send = ({ kind, id, values }) => {
      log.push(`${kind} ${values ?? number}`)
      if (kind === 'end') later('exit', number)
      else later('message', { kind: 'told', id, value: kind === 'reload' ? number !== failsToReload : number })
    }
    const worker = Object.assign(new EventEmitter(), { isConnected: () => true, send })
    workers.push(worker)
    if (number === failsToStart) later('exit', 9)
    else later('message', { kind: 'serving', startupText: '' })
    return worker
  })
  return { group: await runWorkers(3, lost), log, workers, lost }
}

it.each([
  [1, 1, []],
  [2, 3, ['end 1', 'end 3']],
])('stops all workers and returns the exit code if worker %i fails to start', async (failsToStart, forked, ended) => {
  const { group, log, workers, lost } = await start({ failsToStart })
  expect([group, workers.length, log, lost.mock.calls]).toEqual([9, forked, ended, []])
})

it.each([
  [undefined, ['reload 1', 'reload 2', 'reload 3']],
  [1, ['reload 1']],
])('when the reload fails in worker %s, sends the messages %j', async (failsToReload, expected) => {
  const { group, log } = await start({ failsToReload })
  await group.reload()
  expect(log).toEqual(expected)
})

it.each([
  [{ kind: 'gather', reportKind: 'waiting' }, 'gathered 1,2,3'],
  [{ kind: 'changed' }, 'reload 3'],
])("relays a worker's %j to all workers", async (message, expected) => {
  const { log, workers } = await start()
  workers[1].emit('message', message)
  for (let turn = 0; turn < 5; turn++) await new Promise(setImmediate)
  expect(log.at(-1)).toBe(expected)
})

it('reports a killed worker as lost, but not those that it shut down', async () => {
  const { group, workers, lost } = await start()
  workers[1].emit('exit', null)
  await new Promise(setImmediate)
  expect([await group.shutDown(), lost.mock.calls]).toEqual([3, [[2, 1]]])
})

it('omits an unresponsive worker from gathered results, and treats its silence as a failed reload', async () => {
  const { group, log, workers } = await start()
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  workers[1].send = () => {}
  workers[0].emit('message', { kind: 'gather', reportKind: 'waiting' })
  await vi.advanceTimersByTimeAsync(2000)
  expect(log.splice(0).at(-1)).toBe('gathered 1,3')
  await Promise.all([group.reload(), vi.advanceTimersByTimeAsync(61_000)])
  expect(log).toEqual(['reload 1'])
})
