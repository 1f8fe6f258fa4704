// Stryker's test runner for `pnpm test:mutations`. Its own vitest runner imports every module again for each mutant,
// which takes seconds. This one starts vitest once, and passes each request to `mutant-runner.ts` in vitest's worker
// thread.

import { createVitest } from 'vitest/node'

function createTestRunner() {
  const channel = new BroadcastChannel('kubewire-mutate')
  let vitest
  let ended
  const nextMessage = () =>
    Promise.race([
      ended,
      new Promise((resolve, reject) => {
        channel.onmessage = ({ data }) => (data.error === undefined ? resolve(data) : reject(new Error(data.error)))
      }),
    ])
  const ask = (request) => {
    channel.postMessage(request)
    return nextMessage()
  }
  return {
    capabilities: () => ({ reloadEnvironment: true }),
    async init() {
      vitest = await createVitest('test', { config: 'tools/mutate/vitest.config.ts', watch: false })
      ended = vitest.start().then(({ unhandledErrors }) => {
        throw new Error(`vitest ended: ${unhandledErrors.map(({ message }) => message).join('; ')}`)
      })
      await nextMessage()
    },
    dryRun: () => ask({}),
    mutantRun: ({ activeMutant, mutantActivation }) =>
      ask({ mutant: activeMutant, isStatic: mutantActivation === 'static' }),
    dispose: () => channel.close(),
  }
}

export const strykerPlugins = [{ kind: 'TestRunner', name: 'kubewire', factory: createTestRunner }]
