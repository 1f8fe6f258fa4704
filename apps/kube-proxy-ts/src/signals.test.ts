import { readFileSync } from 'node:fs'
import { expect, it, onTestFinished, vi } from 'vitest'

it('installs handlers for the signals that would end the process or start the debugger', async () => {
  const on = vi.spyOn(process, 'on').mockReturnThis()
  onTestFinished(() => on.mockRestore())
  const fresh = './signals.ts?again'
  await import(fresh)
  expect(on.mock.calls.flat()).toEqual(expect.arrayContaining(['SIGINT', 'SIGTERM', 'SIGUSR1', 'SIGUSR2']))
})

it('is the first import of main.ts', () => {
  const main = readFileSync(new URL('main.ts', import.meta.url), 'utf8')
  expect(/^import .*/m.exec(main)[0]).toBe("import './signals.ts'")
})
