import { beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { errorOfStatus } from './api/watch-error.ts'
import { createInformer, createInformerFactory, createStore, watchLeadership, watchResource } from './index.ts'
import { Pods } from './resources.ts'
import { fakeClock } from './testing/fake-clock.ts'

beforeEach(() => vi.spyOn(console, 'error').mockReturnValue().mockRestore)

/** Runs a program against a server that fails every request, with a new message each time. Returns its stderr. */
async function logOf(program, { code = 403, ms = 50_000, onError } = {}) {
  const clock = fakeClock()
  const fail = () => Promise.reject(errorOfStatus({ code, message: `at ${clock.nowMs()}` }, 'list', 'GET /pods'))
  const onClose = (stop) => onTestFinished(stop)
  const cluster = { request: fail, onClose, source: () => ({ list: fail, watch: fail, onClose }) }
  program(cluster, { clock, random: () => 0, onError })
  await clock.advance(ms)
  return console.error.mock.calls.flat()
}

const informer = (cluster, options) => createInformer(cluster.source(), options).start()
const watch = (cluster, options) => watchResource(cluster.source(), options).subscribe()
const election = (cluster, options) =>
  watchLeadership(cluster, { name: 'l', namespace: 'n', identity: 'one', ...options }).subscribe()
const factory = (cluster, options) => {
  const created = createInformerFactory(cluster, options)
  created.informer(Pods)
  return created.start()
}

it.each(Object.entries({ informer, watch, election, factory }))(
  'the %s logs a repeated 403 once, and not at all with onError',
  async (_name, program) => {
    expect(await logOf(program, { onError() {} })).toEqual([])
    expect(await logOf(program)).toEqual([expect.stringContaining('GET /pods: 403')])
  },
)

it.each([
  ['an informer', informer],
  ['a factory', factory],
  ["a factory's informer", (...args) => factory(...args).informer(Pods)],
])('logs nothing while the errors of %s have a subscriber', async (_name, program) => {
  expect(await logOf((...args) => program(...args).errors$.subscribe())).toEqual([])
  expect(
    await logOf((...args) =>
      program(...args)
        .errors$.subscribe()
        .unsubscribe(),
    ),
  ).toHaveLength(1)
})

it('logs a lasting error again after a minute, but never a 410', async () => {
  expect(await logOf(informer, { code: 410 })).toEqual([])
  expect(await logOf(informer, { ms: 110_000 })).toHaveLength(2)
})

it('logs the exception of an index function once for many objects', () => {
  const { writer } = createStore({ indexers: { node: (pod) => pod.spec.nodeName } })
  for (const name of 'abc') writer.apply({ type: 'apply', object: { metadata: { name } } })
  expect(console.error.mock.calls).toEqual([expect.arrayContaining([expect.any(TypeError)])])
})
