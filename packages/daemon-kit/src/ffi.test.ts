import { expect, it, vi } from 'vitest'
import { errnoName } from './ffi.ts'

it.each([
  [1, 'EPERM'],
  [0, 'UNKNOWN'],
  [-1, 'UNKNOWN'],
])('names the errno %i %s', (errno, name) => {
  expect(errnoName(errno)).toBe(name)
})

it('drops only the experimental warning of node:ffi, and restores emitWarning if loading throws', async () => {
  vi.resetModules()
  const { loadFfi } = await import('./ffi.ts')
  vi.stubGlobal('process', { ...process, platform: 'linux', arch: 'x64', emitWarning: vi.fn() })
  const { emitWarning } = process
  const others = [['FFI is deprecated', 'DeprecationWarning']]
  process.getBuiltinModule = () => {
    for (const warning of [['FFI is an experimental feature', 'ExperimentalWarning'], ...others])
      process.emitWarning(...warning)
    throw new Error('forbidden')
  }
  try {
    expect(loadFfi).toThrow('forbidden')
    expect(process.emitWarning).toBe(emitWarning)
  } finally {
    vi.unstubAllGlobals()
  }
  expect(emitWarning.mock.calls).toEqual(others)
})
