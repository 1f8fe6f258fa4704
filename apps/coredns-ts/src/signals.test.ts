import { expect, it, onTestFinished, vi } from 'vitest'

it('installs handlers on import for the signals that would end the process or start the debugger', async () => {
  const on = vi.spyOn(process, 'on').mockReturnThis()
  onTestFinished(() => on.mockRestore())
  const fresh = './signals.ts?again'
  await import(fresh)
  expect(on.mock.calls.map(([signal]) => signal).sort()).toEqual(['SIGHUP', 'SIGINT', 'SIGTERM', 'SIGUSR1', 'SIGUSR2'])
})
