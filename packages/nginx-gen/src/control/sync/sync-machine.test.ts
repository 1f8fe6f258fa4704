import { describe, expect, it } from 'vitest'
import { initialSyncState, syncStep } from './sync-machine.ts'

const wants = (more = {}) => ({
  kind: 'rendered',
  wanted: { frame: 'a', classes: ['x'], hasNewPatterns: false, unreadSecrets: 0, mustDelayReload: false, ...more },
})
const loaded = (frame = 'a', classes = ['x']) => ({ frame, classes: new Set(classes) })
const reloaded = (frame?) => ({ kind: 'reloaded', loaded: loaded(frame) })
const print = ({ kind, scope, atMs, failures }) => [kind, scope ?? atMs ?? failures].filter(Boolean).join(' ')

/** Each row is an event and the commands that it must give, or a number that sets the clock. */
function play(rows, state = initialSyncState()) {
  let nowMs = 0
  for (const row of rows) {
    if (typeof row === 'number') {
      nowMs = row
      continue
    }
    const [event, ...commands] = row
    const step = syncStep(state, typeof event === 'string' ? { kind: event } : event, { nowMs, reloadsPerSecond: 0.5 })
    expect(step.commands.map(print), JSON.stringify(row)).toEqual(commands)
    state = step.state
  }
  return state
}

const start = [
  ['changed', 'render'],
  [wants(), 'test'],
  ['tested', 'reload'],
  [reloaded(), 'push all-but-routes'],
  ['pushed', 'accept'],
]
const untilTest = [...start, 5000, ['changed', 'render'], [wants({ frame: 'b' }), 'push-early'], ['pushed', 'test']]

describe('a start', () => {
  it('tests, starts, pushes and accepts', () => {
    expect(play(start)).toMatchObject({ phase: 'idle', hasStarted: true })
  })

  it('does nothing before the first change, and takes no nginx for foreign that it starts itself', () => {
    expect(play([['elapsed']])).toMatchObject({ phase: 'idle', isDirty: false, isForeign: false })
  })

  it('waits for Secrets, which no later sync does', () => {
    const unread = wants({ unreadSecrets: 1 })
    play([
      ['changed', 'render'],
      [unread, 'report-unread'],
      50,
      ...start,
      100,
      ['changed', 'render'],
      [unread, 'push changes'],
    ])
  })

  it('has the new nginx compile the regexes', () => {
    const rows = [
      [wants({ hasNewPatterns: true }), 'test'],
      ['tested', 'reload'],
      [reloaded(), 'audit'],
      ['audited', 'push all-but-routes'],
    ]
    play([['changed', 'render'], ...rows])
  })

  it('pushes nothing while there is no nginx', () => {
    play([['changed', 'render'], [wants(), 'test'], ['changed']])
  })
})

describe('an nginx that already runs', () => {
  it('is adopted if it has the frame and the classes', () => {
    const found = initialSyncState({ loaded: loaded('a', ['x', 'unused']) })
    play(
      [
        ['changed', 'render'],
        [wants(), 'adopt'],
        ['adopted', 'push all'],
      ],
      found,
    )
  })

  it.each([
    ['another frame', loaded('old')],
    ['only some of the classes', loaded('a', ['x'])],
    ['an unknown configuration', undefined],
  ])('is reloaded if it has %s, and gets no data before', (_, has) => {
    const rows = [['changed', 'render'], [wants({ classes: ['x', 'y'] }), 'test'], ['changed'], ['tested', 'reload']]
    const after = [{ kind: 'reloaded', loaded: loaded('a', ['x', 'y']) }, 'push all-but-routes']
    play([...rows, after], initialSyncState({ loaded: has }))
  })
})

describe('a change', () => {
  it('waits 50 ms after the last rendering, and a burst is one', () => {
    play([...start, 49, ['changed', 'wake 50'], ['changed', 'wake 50'], 50, ['elapsed', 'render']])
  })

  it('during a push is rendered after it', () => {
    const rows = [
      ['changed', 'render'],
      [wants(), 'push changes'],
      200,
      ['changed'],
      ['elapsed'],
      ['pushed', 'accept', 'render'],
    ]
    play([...start, 100, ...rows])
  })

  it('is not invented by a late timer', () => {
    play([...start, 100, ['elapsed']])
  })

  it('reloads at most at the rate limit', () => {
    const rows = [
      ['changed', 'render'],
      [wants({ frame: 'b' }), 'push-early'],
    ]
    const again = [
      ['elapsed', 'render'],
      [wants({ frame: 'b' }), 'push-early'],
      ['pushed', 'test'],
    ]
    play([...start, 100, ...rows, ['pushed', 'wake 2000'], 2000, ...again])
  })

  it('does not wait for the rate limit of another', () => {
    const rows = [['changed', 'render'], [wants({ frame: 'b' }), 'push-early'], 200, ['changed'], ['pushed', 'render']]
    play([...start, 100, ...rows])
  })

  it('waits for old workers with serial reloads', () => {
    const rows = [
      ['changed', 'render'],
      [wants({ frame: 'b', mustDelayReload: true }), 'push-early'],
      ['pushed', 'wake 6000'],
    ]
    play([...start, 5000, ...rows])
  })
})

describe('during a test or reload', () => {
  it('each change is pushed, one push at a time', () => {
    const rows = [
      ['changed', 'push-meanwhile'],
      ['changed'],
      ['pushed-meanwhile', 'push-meanwhile'],
      ['pushed-meanwhile'],
    ]
    play([...untilTest, ...rows, ['tested', 'reload'], ['changed', 'push-meanwhile']])
  })

  it('a change is pushed during the search for what nginx rejects too', () => {
    play([...untilTest, [{ kind: 'rejected', message: 'no' }, 'isolate'], ['changed', 'push-meanwhile']])
  })

  it.each([
    [{ kind: 'tested' }, ['reload']],
    [{ kind: 'rejected', message: 'no' }, ['isolate']],
    [{ kind: 'failed' }, ['report-failure 1', 'wake 6000']],
    [{ kind: 'quarantined' }, ['render']],
    [reloaded('b'), ['push all-but-routes']],
  ])('%o waits for that push', (event, commands) => {
    play([...untilTest, ['changed', 'push-meanwhile'], [event], ['pushed-meanwhile', ...commands]])
  })
})

describe('a failure', () => {
  it('of nginx -t costs no reload of the rate limit', () => {
    const rows = [[{ kind: 'rejected', message: 'no' }, 'isolate'], 5100, ['quarantined', 'render']]
    play([...untilTest, ...rows, [wants({ frame: 'c' }), 'push-early'], ['pushed', 'test']])
  })

  it('of a regex keeps the rate limit', () => {
    const rows = [['changed', 'render'], [wants({ hasNewPatterns: true }), 'audit'], 200, ['quarantined', 'render']]
    play([...start, 100, ...rows, [wants({ frame: 'b' }), 'push-early'], ['pushed', 'wake 2000']])
  })

  it('is retried with all data, after a delay that doubles up to 30 s', () => {
    const delays = [1000, 2000, 4000, 8000, 16_000, 30_000, 30_000]
    const rows = delays.flatMap((delay, at) => [
      100_000 * (at + 1),
      [at === 0 ? 'changed' : 'elapsed', 'render'],
      [wants(), at === 0 ? 'push changes' : 'push all'],
      ['failed', `report-failure ${at + 1}`, `wake ${100_000 * (at + 1) + delay}`],
    ])
    const end = [900_000, ['elapsed', 'render'], [wants(), 'push all'], ['pushed', 'accept']]
    expect(play([...start, ...rows, ...end]).failures).toBe(0)
  })

  it('of a reload may have happened, so even the old configuration is loaded again', () => {
    const rows = [['tested', 'reload'], ['failed', 'report-failure 1', 'wake 6000'], 6000, ['elapsed', 'render']]
    play([...untilTest, ...rows, 20_000, [wants(), 'push-early'], ['pushed', 'test']])
  })

  it('of the data in nginx has all of it pushed', () => {
    play([...start, 100, ['data-lost', 'render'], [wants(), 'push all']])
  })
})

describe('when nginx exits', () => {
  it('it is started at once, whatever the rate limit', () => {
    play([...start, 100, ['exited', 'render'], [wants(), 'test']])
  })

  it.each([
    ['a test', [], 'tested'],
    ['a reload', [['tested', 'reload']], reloaded('b')],
  ])('during %s, nothing is accepted and the sync starts again', (_, before, end) => {
    play([...untilTest, ...before, ['exited'], 6000, [end, 'render'], [wants({ frame: 'b' }), 'test']])
  })

  it('while it compiles regexes, the sync starts again', () => {
    play([
      ...start,
      100,
      ['changed', 'render'],
      [wants({ hasNewPatterns: true }), 'audit'],
      ['exited'],
      200,
      ['audited', 'render'],
    ])
  })

  it('during an early push, it is started at once', () => {
    play([...untilTest.slice(0, -1), ['exited'], ['pushed', 'test']])
  })

  it('after a takeover, the next one is not taken for foreign', () => {
    expect(play([['exited', 'render']], initialSyncState({ loaded: loaded() })).isForeign).toBe(false)
  })
})
