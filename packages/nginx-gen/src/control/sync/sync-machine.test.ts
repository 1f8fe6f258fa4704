import { describe, expect, it } from 'vitest'
import { initialSyncState, stepSyncMachine } from './sync-machine.ts'

const wants = (more = {}) => ({
  kind: 'rendered',
  wanted: {
    baseConfigId: 'a',
    settingsClasses: ['x'],
    hasUncheckedRegexes: false,
    unreadSecretCount: 0,
    mustDelayReload: false,
    ...more,
  },
})
const loaded = (baseConfigId = 'a', classes = ['x']) => ({ baseConfigId, settingsClasses: new Set(classes) })
const reloaded = (baseConfigId?) => ({ kind: 'reloaded', loaded: loaded(baseConfigId) })
const print = ({ kind, scope, atMs, failures }) => [kind, scope ?? atMs ?? failures].filter(Boolean).join(' ')

/**
 * Runs the machine through `rows`. Each row is an event with its expected commands, or a number that sets the clock.
 */
function play(rows, state = initialSyncState()) {
  let nowMs = 0
  for (const row of rows) {
    if (typeof row === 'number') {
      nowMs = row
      continue
    }
    const [event, ...commands] = row
    const step = stepSyncMachine(state, typeof event === 'string' ? { kind: event } : event, {
      nowMs,
      reloadsPerSecond: 0.5,
    })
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
const untilTest = [
  ...start,
  5000,
  ['changed', 'render'],
  [wants({ baseConfigId: 'b' }), 'push-early'],
  ['pushed', 'test'],
]

describe('the first sync', () => {
  it('tests the configuration, starts nginx, pushes the data and accepts', () => {
    expect(play(start)).toMatchObject({ phase: 'idle', hasSyncedOnce: true })
  })

  it('does not begin before the first change, and does not treat nginx as foreign', () => {
    expect(play([['elapsed']])).toMatchObject({ phase: 'idle', isDirty: false, isForeign: false })
  })

  it('waits for Secrets that are being fetched, unlike later syncs', () => {
    const unread = wants({ unreadSecretCount: 1 })
    play([
      ['changed', 'render'],
      [unread, 'report-unread'],
      500,
      ...start,
      550,
      ['changed', 'render'],
      [unread, 'push changes'],
    ])
  })

  it('pauses for 500 ms after a slow rendering that found unread Secrets, so that they can be fetched', () => {
    play([
      ['changed', 'render'],
      ['changed'],
      200,
      [wants({ unreadSecretCount: 9000 }), 'report-unread', 'wake 700'],
      700,
      ['elapsed', 'render'],
    ])
  })

  it('has the new nginx compile the regexes before the push', () => {
    const rows = [
      [wants({ hasUncheckedRegexes: true }), 'test'],
      ['tested', 'reload'],
      [reloaded(), 'check-regexes'],
      ['regexes-checked', 'push all-but-routes'],
    ]
    play([['changed', 'render'], ...rows])
  })

  it('makes no side push while nginx is not running', () => {
    play([['changed', 'render'], [wants(), 'test'], ['changed']])
  })
})

describe('an nginx that already runs', () => {
  it('is adopted if it has the wanted base configuration and settings classes', () => {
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
    ['another base configuration', loaded('old')],
    ['only some of the settings classes', loaded('a', ['x'])],
    ['an unknown configuration', undefined],
  ])('is reloaded if it has %s, and gets no push before that', (_, has) => {
    const rows = [
      ['changed', 'render'],
      [wants({ settingsClasses: ['x', 'y'] }), 'test'],
      ['changed'],
      ['tested', 'reload'],
    ]
    const after = [{ kind: 'reloaded', loaded: loaded('a', ['x', 'y']) }, 'push all-but-routes']
    play([...rows, after], initialSyncState({ loaded: has }))
  })
})

describe('a change', () => {
  it('is rendered no sooner than 50 ms after the last rendering, once for a whole burst', () => {
    play([...start, 49, ['changed', 'wake 50'], ['changed', 'wake 50'], 50, ['elapsed', 'render']])
  })

  it('that arrives during a push is rendered after the push', () => {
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

  it('is not assumed when a timer fires while the machine is idle', () => {
    play([...start, 100, ['elapsed']])
  })

  it('that needs a reload waits for the rate limit', () => {
    const rows = [
      ['changed', 'render'],
      [wants({ baseConfigId: 'b' }), 'push-early'],
    ]
    const again = [
      ['elapsed', 'render'],
      [wants({ baseConfigId: 'b' }), 'push-early'],
      ['pushed', 'test'],
    ]
    play([...start, 100, ...rows, ['pushed', 'wake 2000'], 2000, ...again])
  })

  it('that needs a reload waits longer by the time that the last reload waited for old workers', () => {
    const delayed = start.with(3, [{ ...reloaded(), waitedMs: 3000 }, 'push all-but-routes'])
    play([
      ...delayed,
      3100,
      ['changed', 'render'],
      [wants({ baseConfigId: 'b' }), 'push-early'],
      ['pushed', 'wake 5000'],
    ])
  })

  it('is rendered at once while an earlier change waits for the reload rate limit', () => {
    const rows = [
      ['changed', 'render'],
      [wants({ baseConfigId: 'b' }), 'push-early'],
      200,
      ['changed'],
      ['pushed', 'render'],
    ]
    play([...start, 100, ...rows])
  })

  it('that needs a reload waits for old workers with enable-serial-reloads', () => {
    const rows = [
      ['changed', 'render'],
      [wants({ baseConfigId: 'b', mustDelayReload: true }), 'push-early'],
      ['pushed', 'wake 6000'],
    ]
    play([...start, 5000, ...rows])
  })
})

describe('during a test or reload', () => {
  it('each change starts a side push, one at a time', () => {
    const rows = [['changed', 'side-push'], ['changed'], ['side-pushed', 'side-push'], ['side-pushed']]
    play([...untilTest, ...rows, ['tested', 'reload'], ['changed', 'side-push']])
  })

  it('a change starts a side push during the search for a rejected object too', () => {
    play([...untilTest, [{ kind: 'rejected', message: 'no' }, 'isolate'], ['changed', 'side-push']])
  })

  it.each([
    [{ kind: 'tested' }, ['reload']],
    [{ kind: 'rejected', message: 'no' }, ['isolate']],
    [{ kind: 'failed' }, ['report-failure 1', 'wake 6000']],
    [{ kind: 'quarantined' }, ['render']],
    [reloaded('b'), ['push all-but-routes']],
  ])('the event %o is held until the side push has finished', (event, commands) => {
    play([...untilTest, ['changed', 'side-push'], [event], ['side-pushed', ...commands]])
  })
})

describe('a failure', () => {
  it('of nginx -t does not count against the reload rate limit', () => {
    const rows = [[{ kind: 'rejected', message: 'no' }, 'isolate'], 5100, ['quarantined', 'render']]
    play([...untilTest, ...rows, [wants({ baseConfigId: 'c' }), 'push-early'], ['pushed', 'test']])
  })

  it('of a regex does not reset the reload rate limit', () => {
    const rows = [
      ['changed', 'render'],
      [wants({ hasUncheckedRegexes: true }), 'check-regexes'],
      200,
      ['quarantined', 'render'],
    ]
    play([...start, 100, ...rows, [wants({ baseConfigId: 'b' }), 'push-early'], ['pushed', 'wake 2000']])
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

  it('of a reload forces another reload, even back to the old configuration', () => {
    const rows = [['tested', 'reload'], ['failed', 'report-failure 1', 'wake 6000'], 6000, ['elapsed', 'render']]
    play([...untilTest, ...rows, 20_000, [wants(), 'push-early'], ['pushed', 'test']])
  })

  it('that loses the data in nginx causes a full push', () => {
    play([...start, 100, ['data-lost', 'render'], [wants(), 'push all']])
  })
})

describe('when nginx exits', () => {
  it('it is restarted at once, regardless of the rate limit', () => {
    play([...start, 100, ['exited', 'render'], [wants(), 'test']])
  })

  it.each([
    ['a test', [], 'tested'],
    ['a reload', [['tested', 'reload']], reloaded('b')],
  ])('during %s, nothing is accepted and the sync starts again', (_, before, end) => {
    play([...untilTest, ...before, ['exited'], 6000, [end, 'render'], [wants({ baseConfigId: 'b' }), 'test']])
  })

  it('while it compiles regexes, the sync starts again', () => {
    play([
      ...start,
      100,
      ['changed', 'render'],
      [wants({ hasUncheckedRegexes: true }), 'check-regexes'],
      ['exited'],
      200,
      ['regexes-checked', 'render'],
    ])
  })

  it('during the push before a reload, it is restarted at once', () => {
    play([...untilTest.slice(0, -1), ['exited'], ['pushed', 'test']])
  })

  it('after a takeover, the next nginx is not treated as foreign', () => {
    expect(play([['exited', 'render']], initialSyncState({ loaded: loaded() })).isForeign).toBe(false)
  })
})
