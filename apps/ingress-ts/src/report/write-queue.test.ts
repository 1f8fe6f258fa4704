import { expect, it } from 'vitest'
import { createWriteQueue } from './write-queue.ts'

it('sends the write of one namespace while those of other namespaces hang or fail', async () => {
  const queue = createWriteQueue('a status', { warn: () => {} })
  const write = (namespace, name, send) => ({ objectRef: { kind: 'Ingress', namespace, name }, fingerprint: '', send })
  const hanging = new Promise(() => {})
  let started = 0
  const done = new Promise((resolve) => {
    queue.replacePending([
      ...Array.from({ length: 500 }, (_, at) => write('slow', `i${at}`, () => ++started && hanging)),
      ...Array.from({ length: 50 }, (_, at) => write('denied', `i${at}`, () => Promise.reject(new Error('403')))),
      write('victim', 'shop', async () => resolve('written')),
    ])
  })
  expect([await done, started]).toEqual(['written', 8])
  void queue.close()
})
