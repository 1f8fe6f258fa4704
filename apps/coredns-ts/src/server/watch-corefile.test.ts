// Tests which changes to a Corefile trigger a reload, using fake timers.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createLog } from '@kubewire/daemon-kit'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { hashPlans, planCorefile } from '../config/plan-corefile.ts'
import type { CorefileInstance } from './instance.ts'
import { createCorefileWatch } from './watch-corefile.ts'

const block = (lines: string): string => `.:53 {\n${lines}\nwhoami\n}`

let directory = ''
beforeEach(() => {
  vi.useFakeTimers()
  directory = mkdtempSync(join(tmpdir(), 'corefile-'))
})
afterEach(() => {
  vi.useRealTimers()
  rmSync(directory, { recursive: true })
})

function setUp(text: string) {
  const conf = join(directory, 'Corefile')
  const write = (content: string): void => writeFileSync(conf, content)
  const lines: string[] = []
  const log = createLog({ format: 'coredns', write: (written) => void lines.push(written) })
  const told = { count: 0 }
  const watch = createCorefileWatch({ conf, defaultPort: 53, log }, () => {
    told.count++
    watch.stop()
    watch.resumeAfterFailure()
  })
  write(text)
  const { value: plans } = planCorefile({ text, fileName: conf }, 53)
  watch.setRunningInstance({ plans, corefileHash: hashPlans(plans) } as unknown as CorefileInstance)
  const after = (content: string): number => {
    write(content)
    vi.advanceTimersByTime(10_000)
    return told.count
  }
  return { after, log, lines }
}

describe('a watched Corefile', () => {
  const started = block('reload 2s 0')

  it.each([
    ['is not reloaded when only a comment changes', `# other\n${started}`, 0],
    ['is reloaded when a plugin is added', block('reload 2s 0\nlog'), 1],
    ['is tried only once when it names an unknown plugin', block('reload 2s 0\nnosuch'), 1],
  ])('%s', (_name, content, count) => {
    expect(setUp(started).after(content)).toBe(count)
  })

  it('is tried again when an invalid version is edited', () => {
    const { after } = setUp(started)
    after(block('reload 2s 0\nnosuch'))
    expect(after(block('reload 2s 0\nlog'))).toBe(2)
  })

  it.each([
    ['log', 2],
    ['nosuch', 1],
  ])('with the line %s, whose reload fails, is tried %i times in 20 s', (line, count) => {
    const { after } = setUp(started)
    after(block(line))
    expect(after(block(line))).toBe(count)
  })

  it('is not polled without the reload plugin', () => {
    expect(setUp(block('')).after(block('log'))).toBe(0)
  })

  it('has its SHA-512 logged when it is loaded', () => {
    const { log, lines } = setUp(started)
    log.flush()
    expect(lines.join('')).toMatch(/^\[INFO\] plugin\/reload: Running configuration SHA512 = [0-9a-f]{128}\n$/)
  })
})

it.each([true, false])(
  'a changed extension is reported only by the first worker (isFirstWorker: %s), and a missing one by none',
  (isFirstWorker) => {
    const [conf, extensionPath] = [{ text: block('reload 2s 0'), fileName: 'Corefile' }, join(directory, 'own.mjs')]
    const [workerGroup, changed] = [{ isFirstWorker, requestReload: vi.fn() }, vi.fn()]
    const { value: plans } = planCorefile(conf, 53)
    createCorefileWatch(
      { conf, defaultPort: 53, extensionPath, workerGroup, log: { info() {} } },
      changed,
    ).setRunningInstance({
      plans,
      corefileHash: hashPlans(plans),
    })
    vi.advanceTimersByTime(10_000)
    writeFileSync(extensionPath, 'new')
    vi.advanceTimersByTime(10_000)
    expect([workerGroup.requestReload, changed].map(({ mock }) => mock.calls.length)).toEqual([
      Number(isFirstWorker),
      0,
    ])
  },
)
