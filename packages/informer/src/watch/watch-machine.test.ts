import type { KubeObject } from '@kubewire/kube-model'
import { describe, expect, it } from 'vitest'
import type { Status } from '../api/status.ts'
import { errorOfStatus, WatchError } from '../api/watch-error.ts'
import { watchStep } from './watch-machine.ts'
import {
  initialWatchState,
  type WatchCommand,
  type WatchSettings,
  type WatchSignal,
  type WatchState,
} from './watch-state.ts'

const settings: WatchSettings = {
  initialList: 'auto',
  pageSize: 500,
  isPageSizeExplicit: false,
  listSemantics: 'any',
  minWatchTimeoutSeconds: 300,
  idleTimeoutMs: 70_000,
  connectTimeoutMs: 30_000,
}

const statuses: { readonly [name: string]: Status } = {
  expired: { code: 410, reason: 'Expired' },
  gone: { code: 410, reason: 'Gone' },
  tooLarge: { code: 504, reason: 'Timeout', causes: [{ reason: 'ResourceVersionTooLarge' }] },
  oldTooLarge: { code: 504, message: 'Too large resource version: 9, current: 7' },
  invalid: { code: 422, reason: 'Invalid' },
  throttled: { code: 429, reason: 'TooManyRequests', retryAfterSeconds: 7 },
  serverError: { code: 500, reason: 'InternalError' },
  unavailable: { code: 503, retryAfterSeconds: 1 },
  unauthorized: { code: 401, reason: 'Unauthorized' },
  forbidden: { code: 403, reason: 'Forbidden' },
  notFound: { code: 404, reason: 'NotFound' },
}

/**
 * Runs a script against `watchStep`. Each line is `signal → expected commands`. A leading `+ms` advances the time, and
 * a line without an arrow asserts nothing. An object is written as `name@version`. A page is written as `version`, as
 * `version…` if more pages follow, or as `version name@version` with its landmark, the object that changed last.
 * `init?` is an `init` event with `isHistoryUncertain`.
 */
function play(text: string, options: Partial<WatchSettings> = {}): WatchState {
  let state = initialWatchState
  let nowMs = 0
  for (const line of text.split('\n').map((part) => part.trim())) {
    if (line === '') continue
    const [left = '', right] = line.split('→').map((part) => part.trim())
    const [, ms, words = ''] = /^(?:\+(\d+)\s*)?(.*)$/.exec(left) ?? []
    nowMs += Number(ms ?? 0)
    const step = watchStep<KubeObject>(state, signalOf(words), {
      settings: { ...settings, ...options },
      nowMs,
      random: () => 0,
    })
    state = step.state
    const said = step.commands.map(printCommand).join('; ')
    if (right !== undefined) expect(said, line).toBe(right)
  }
  return state
}

function signalOf(words: string): WatchSignal<KubeObject> {
  const [kind = '', first = '', second] = words.split(/\s+/)
  switch (kind) {
    case 'start':
    case 'opened':
    case 'ended':
    case 'elapsed':
    case 'tick':
      return { kind }
    case 'page': {
      const hasMore = first.endsWith('…')
      const resourceVersion = first.replace('…', '').replace('none', '')
      return {
        kind,
        resourceVersion,
        landmark: second ? landmark(second) : undefined,
        ...(hasMore ? { continue: 'token' } : {}),
      }
    }
    case 'refused':
      return {
        kind: 'failed',
        error: new WatchError({ code: 'INF_CONNECT', step: 'connect', message: 'ECONNREFUSED' }),
      }
    case 'reset':
      return { kind: 'failed', error: new WatchError({ code: 'INF_CONNECT', step: 'watch', message: 'ECONNRESET' }) }
    case 'garbage':
      return { kind: 'failed', error: new WatchError({ code: 'INF_BAD_FRAME', step: 'watch', message: 'HTML' }) }
    case 'failed':
      return { kind, error: errorOfStatus(statuses[first] as Status, 'watch', 'test') }
    case 'error':
      return { kind: 'frame', frame: { type: 'ERROR', status: statuses[first] as Status }, landmark: undefined }
    case 'bookmark':
    case 'end':
      return {
        kind: 'frame',
        frame: { type: 'BOOKMARK', resourceVersion: first, isInitialEventsEnd: kind === 'end' },
        landmark: second ? landmark(second) : undefined,
      }
    case 'unknown':
      return {
        kind: 'frame',
        frame: { type: 'INVALID', error: new WatchError({ code: 'INF_BAD_FRAME', step: 'frame', message: '?' }) },
        landmark: undefined,
      }
    case 'added':
    case 'modified':
    case 'deleted':
      return {
        kind: 'frame',
        frame: { type: kind.toUpperCase() as 'ADDED', object: objectOf(first) },
        landmark: undefined,
      }
    default:
      throw new Error(`expected a signal, got ${words}`)
  }
}

function objectOf(text: string): KubeObject {
  const [name = '', resourceVersion = ''] = text.split('@')
  return { metadata: { name, uid: `uid-${name}`, ...(resourceVersion ? { resourceVersion } : {}) } }
}

function landmark(text: string) {
  const [name = '', version = ''] = text.split('@')
  return { name, namespace: undefined, uid: `uid-${name}`, version }
}

function printCommand(command: WatchCommand<KubeObject>): string {
  switch (command.kind) {
    case 'list':
      return `${command.isProbe ? 'probe' : 'list'} ${printOptions(command.options)}`.trim()
    case 'watch': {
      const { sendInitialEvents, resourceVersion, ...rest } = command.options
      expect(rest, 'every watch asks for bookmarks and an end').toMatchObject({
        allowWatchBookmarks: true,
        timeoutSeconds: 300,
      })
      if (sendInitialEvents) expect(rest.resourceVersionMatch).toBe('NotOlderThan')
      return `${sendInitialEvents ? 'stream' : 'watch'} from ${resourceVersion || 'now'}`
    }
    case 'emit':
      return printEvent(command.event)
    case 'report':
      return command.error.code
    case 'wait':
      return command.atLeastMs > 0 ? `wait ${command.atLeastMs}` : 'wait'
    case 'disconnect':
      return 'disconnect'
  }
}

function printEvent(event: Extract<WatchCommand<KubeObject>, { kind: 'emit' }>['event']): string {
  if (event.type === 'init') return event.isHistoryUncertain ? 'init?' : 'init'
  if ('object' in event) return `${event.type} ${event.object.metadata?.name}`
  return `${event.type} ${event.resourceVersion}`
}

function printOptions(options: object): string {
  return Object.entries(options)
    .map(([name, value]) => `${name}=${value}`)
    .join('&')
}

// The script of a watch that has listed at version 7, with the landmark fig@5, and is now watching.
const watching = `
  start    → list limit=500&resourceVersion=0
  opened   → init
  page 7 fig@5 → initDone 7; watch from 7
  opened   →`

const paged = { initialList: 'paged' } as const

describe('listing', () => {
  const scripts: readonly [string, string, Partial<WatchSettings>?][] = [
    [
      'streams the list if the server supports it, and keeps watching on that connection',
      `
      start        → stream from now
      opened       → init
      added fig@5  → initApply fig
      added pear@3 → initApply pear
      end 9        → initDone 9
      modified fig@12 → apply fig`,
    ],
    [
      'emits a deletion that arrives during a streamed list',
      `
      start
      opened
      added fig@5   → initApply fig
      deleted fig@6 → delete fig
      end 6         → initDone 6`,
    ],
    [
      'falls back to pages for an hour if streaming is rejected',
      `
      start          → stream from now
      failed invalid → disconnect; list limit=500&resourceVersion=0
      opened         → init
      page 7         → initDone 7; watch from 7
      failed expired → disconnect; INF_EXPIRED; wait
      +1000 elapsed  → list resourceVersion=7
      opened
      page 8
      failed expired
      +3600000 elapsed → stream from 8`,
    ],
    [
      'falls back to pages only once after a 500 on a streamed list',
      `
      start              → stream from now
      failed serverError → disconnect; list limit=500&resourceVersion=0
      opened
      page 7
      failed expired
      elapsed            → stream from 7`,
    ],
    [
      'falls back to pages if the stream ends before its end bookmark',
      `
      start
      opened
      added fig@5
      ended  → disconnect; list limit=500&resourceVersion=0
      opened → init`,
    ],
    [
      'falls back to pages after 10 s of silence without an end bookmark',
      `
      start
      opened
      added fig@5
      +10000 tick → disconnect; list limit=500&resourceVersion=0`,
    ],
    [
      'never falls back to pages if initialList is streaming',
      `
      start           → stream from now
      failed invalid  → disconnect; INF_SERVER; wait
      elapsed         → stream from now
      opened
      ended           → disconnect; INF_CONNECT; wait`,
      { initialList: 'streaming' },
    ],
    [
      'retries streaming after a refused connection',
      `
      start   → stream from now
      refused → disconnect; INF_CONNECT; wait
      elapsed → stream from now`,
    ],
    [
      'waits for Retry-After if a streamed list is throttled',
      `
      start            → stream from now
      failed throttled → disconnect; INF_THROTTLED; wait 7000`,
    ],
    [
      'retries a too large version once without a version, and then waits',
      `
      start
      opened
      end 7
      failed expired
      elapsed         → stream from 7
      failed tooLarge → disconnect; stream from now
      failed tooLarge → disconnect; INF_TOO_LARGE_VERSION; wait`,
    ],
    [
      'requests later pages with only the limit and the continue token',
      `
      start   → list limit=500&resourceVersion=0
      opened  → init
      page 7… → list limit=500&continue=token
      opened  →
      page 7  → initDone 7; watch from 7`,
      paged,
    ],
    [
      'paginates a relist if the server paginated the list at version 0',
      `
      start
      opened
      page 7…
      opened
      page 7
      failed expired
      elapsed → list limit=500&resourceVersion=7&resourceVersionMatch=NotOlderThan`,
      paged,
    ],
    [
      'uses an explicit pageSize for every list',
      `
      start → list limit=20&resourceVersion=0
      opened
      page 7
      failed expired
      elapsed → list limit=20&resourceVersion=7&resourceVersionMatch=NotOlderThan`,
      { ...paged, pageSize: 20, isPageSizeExplicit: true },
    ],
    [
      'omits the resourceVersion if listSemantics is mostRecent',
      `
      start → list limit=500`,
      { ...paged, listSemantics: 'mostRecent' },
    ],
    [
      'lists without pagination after a continue token expires',
      `
      start          → list limit=500&resourceVersion=0
      opened         → init
      page 7…        → list limit=500&continue=token
      failed expired → disconnect; list resourceVersion=0
      opened         → init
      page 8         → initDone 8; watch from 8`,
      paged,
    ],
    [
      'retries an expired list once without a version, and then waits',
      `
      ${watching}
      failed expired → disconnect; INF_EXPIRED; wait
      elapsed        → list resourceVersion=7
      failed expired → disconnect; list limit=500
      failed gone    → disconnect; INF_EXPIRED; wait
      elapsed        → list limit=500
      opened         → init?
      page 9         → initDone 9; watch from 9`,
      paged,
    ],
    [
      'recognizes a too large version by its message if it has no cause',
      `
      ${watching}
      failed expired
      elapsed            → list resourceVersion=7
      failed oldTooLarge → disconnect; list limit=500`,
      paged,
    ],
    [
      'retries a list after a delay for 500, 403, 404 and 401',
      `
      start              → list limit=500&resourceVersion=0
      failed serverError → disconnect; INF_SERVER; wait
      elapsed            → list limit=500&resourceVersion=0
      failed forbidden   → disconnect; INF_FORBIDDEN; wait
      elapsed            → list limit=500&resourceVersion=0
      failed notFound    → disconnect; INF_NOT_FOUND; wait
      elapsed            → list limit=500&resourceVersion=0
      failed unauthorized → disconnect; INF_UNAUTHORIZED; wait`,
      paged,
    ],
    [
      'reports INF_BAD_LIST for a list without a resourceVersion',
      `
      start
      opened    → init
      page none → disconnect; INF_BAD_LIST; wait
      elapsed   → list limit=500&resourceVersion=0`,
      paged,
    ],
    [
      'aborts a list without response headers at connectTimeoutMs',
      `
      start       → list limit=500&resourceVersion=0
      +29999 tick →
      +1 tick     → disconnect; INF_CONNECT; wait`,
      paged,
    ],
    [
      'omits the resourceVersion after a relist timed out',
      `
      ${watching}
      error expired
      elapsed     → list resourceVersion=7
      +30000 tick → disconnect; INF_CONNECT; wait
      elapsed     → list limit=500`,
      paged,
    ],
  ]
  it.each(scripts)('%s', (_name, script, options) => void play(script, options))
})

describe('watching', () => {
  const scripts: readonly [string, string, Partial<WatchSettings>?][] = [
    [
      'emits changes and bookmarks, and advances the resourceVersion',
      `
      ${watching}
      added pear@8    → apply pear
      modified fig@10 → apply fig
      deleted pear@11 → delete pear
      bookmark 20     → bookmark 20
      +300000 ended   → disconnect; watch from 20`,
    ],
    [
      'reopens a watch that reached its timeout immediately, without a probe',
      `
      ${watching}
      +296000 ended → disconnect; watch from 7`,
    ],
    [
      'resumes a watch that ended early once the probe finds the landmark unchanged',
      `
      ${watching}
      +20000 ended → disconnect; probe limit=1&fieldSelector=metadata.name=fig
      opened       →
      page 9 fig@5 → watch from 7`,
    ],
    [
      'probes if a watch ends ten seconds before its timeout',
      `
      ${watching}
      +290000 ended → disconnect; probe limit=1&fieldSelector=metadata.name=fig`,
    ],
    [
      'does not make the object of a late event the landmark',
      `
      ${watching}
      added pear@9
      added plum@8
      +20000 ended → disconnect; probe limit=1&fieldSelector=metadata.name=pear`,
    ],
    [
      'relists at a resourceVersion again after a list without one succeeded',
      `
      ${watching}
      error expired
      elapsed
      failed expired → disconnect; list limit=500
      opened
      page 9 fig@8   → initDone 9; watch from 9
      opened
      error expired
      elapsed        → list resourceVersion=9`,
    ],
    [
      'probes for the most recently changed object',
      `
      ${watching}
      modified pear@8
      +20000 ended  → disconnect; probe limit=1&fieldSelector=metadata.name=pear
      page 9 pear@8 → watch from 8`,
    ],
    [
      'resumes if the landmark was deleted and the probe finds no objects',
      `
      ${watching}
      deleted fig@8
      +20000 ended → disconnect; probe limit=1
      page 9       → watch from 8`,
    ],
    [
      'resumes if the landmark was deleted and the probe finds an older object',
      `
      ${watching}
      deleted fig@8
      +20000 ended  → disconnect; probe limit=1
      page 9 pear@2 → watch from 8`,
    ],
    [
      'resumes if the landmark changed after the last resourceVersion',
      `
      ${watching}
      +20000 ended → disconnect; probe limit=1&fieldSelector=metadata.name=fig
      page 9 fig@8 → watch from 7`,
    ],
    [
      'relists after a delay if the landmark is missing and no deletion arrives within 5 s',
      `
      ${watching}
      +20000 ended → disconnect; probe limit=1&fieldSelector=metadata.name=fig
      page 9       → watch from 7
      opened
      +4999 tick   →
      +1 tick      → disconnect; wait
      elapsed      → list resourceVersion=7
      opened       → init?`,
    ],
    [
      'relists without a version if the landmark has an old version that was never seen',
      `
      ${watching}
      +20000 ended → disconnect; probe limit=1&fieldSelector=metadata.name=fig
      page 9 fig@1 → list limit=500`,
    ],
    [
      'relists and reports INF_VERSION_ROLLBACK if versions went backwards',
      `
      ${watching}
      +20000 reset → INF_CONNECT; disconnect; probe limit=1&fieldSelector=metadata.name=fig
      page 3       → list limit=500
      opened       → init?
      page 3 kiwi@2 → initDone 3; INF_VERSION_ROLLBACK; watch from 3`,
    ],
    [
      'reports a reset after an event, and probes immediately',
      `
      ${watching}
      added pear@8
      +500 reset → INF_CONNECT; disconnect; probe limit=1&fieldSelector=metadata.name=pear`,
    ],
    [
      'waits before probing if the watch is reset at once without events',
      `
      ${watching}
      +500 reset → disconnect; INF_CONNECT; wait
      elapsed    → probe limit=1&fieldSelector=metadata.name=fig`,
    ],
    [
      'waits and relists if the watch ends within a second without events',
      `
      ${watching}
      +900 ended → disconnect; INF_SHORT_WATCH; wait
      elapsed    → list resourceVersion=7`,
    ],
    [
      'probes immediately if the watch ends within a second after a bookmark',
      `
      ${watching}
      bookmark 8
      +900 ended → disconnect; probe limit=1&fieldSelector=metadata.name=fig`,
    ],
    [
      'repeats the probe after each delay while connections are refused',
      `
      start
      opened
      page 7 fig@5
      refused      → disconnect; INF_CONNECT; wait
      elapsed      → probe limit=1&fieldSelector=metadata.name=fig
      refused      → disconnect; INF_CONNECT; wait
      elapsed      → probe limit=1&fieldSelector=metadata.name=fig
      page 8 fig@5 → watch from 7`,
    ],
    [
      'waits for Retry-After and probes, without a relist, if the watch is throttled',
      `
      start
      opened
      page 7 fig@5
      failed throttled → disconnect; INF_THROTTLED; wait 7000
      elapsed          → probe limit=1&fieldSelector=metadata.name=fig`,
    ],
    [
      'relists at the last version after a 410 response',
      `
      start
      opened
      page 7
      failed expired → disconnect; INF_EXPIRED; wait
      elapsed        → list resourceVersion=7`,
    ],
    [
      'relists at the last version after a 410 event',
      `
      ${watching}
      error expired → disconnect; INF_EXPIRED; wait
      elapsed       → list resourceVersion=7`,
    ],
    [
      'relists immediately after a 410 event that follows a backoff, but waits after the next 410',
      `
      ${watching}
      refused       → disconnect; INF_CONNECT; wait
      elapsed
      page 9 fig@5  → watch from 7
      opened
      error expired → disconnect; INF_EXPIRED; list resourceVersion=7
      opened
      page 9 fig@5  → initDone 9; watch from 9
      opened
      error expired → disconnect; INF_EXPIRED; wait`,
    ],
    [
      'relists immediately after a 410 response that follows a backoff',
      `
      ${watching}
      refused        → disconnect; INF_CONNECT; wait
      elapsed
      page 9 fig@5   → watch from 7
      failed expired → disconnect; INF_EXPIRED; list resourceVersion=7`,
    ],
    [
      'relists without a second delay if the landmark is missing after a backoff',
      `
      ${watching}
      refused → disconnect; INF_CONNECT; wait
      elapsed
      page 9  → watch from 7
      opened
      +5000 tick → disconnect; list resourceVersion=7
      opened  → init?`,
    ],
    [
      'waits after a 410 if a frame has arrived since the last backoff',
      `
      ${watching}
      refused       → disconnect; INF_CONNECT; wait
      elapsed
      page 9 fig@5  → watch from 7
      opened
      bookmark 9
      error expired → disconnect; INF_EXPIRED; wait`,
    ],
    [
      'waits again after a 500 that follows a backoff',
      `
      ${watching}
      refused            → disconnect; INF_CONNECT; wait
      elapsed
      page 9 fig@5       → watch from 7
      failed serverError → disconnect; INF_SERVER; wait`,
    ],
    [
      'waits for Retry-After and probes after a 429 event',
      `
      ${watching}
      error throttled → disconnect; INF_THROTTLED; wait 7000
      elapsed         → probe limit=1&fieldSelector=metadata.name=fig`,
    ],
    [
      'waits and probes after a 500 event',
      `
      ${watching}
      error serverError → disconnect; INF_SERVER; wait
      elapsed           → probe limit=1&fieldSelector=metadata.name=fig`,
    ],
    [
      'relists after an unreadable stream',
      `
      ${watching}
      garbage → disconnect; INF_BAD_FRAME; wait
      elapsed → list resourceVersion=7`,
    ],
    [
      'reports and skips an invalid frame',
      `
      ${watching}
      unknown      → INF_BAD_FRAME
      added pear@8 → apply pear`,
    ],
    [
      'emits an object without a resourceVersion and keeps the last version',
      `
      ${watching}
      added pear    → apply pear
      +300000 ended → disconnect; watch from 7`,
    ],
    [
      'emits an older event without moving the resourceVersion back',
      `
      ${watching}
      added pear@9  → apply pear
      added plum@8  → apply plum
      +300000 ended → disconnect; watch from 9`,
    ],
    [
      'treats version 10 as newer than version 9',
      `
      ${watching}
      added pear@10 → apply pear
      added plum@9  → apply plum
      +300000 ended → disconnect; watch from 10`,
    ],
  ]
  it.each(scripts)('%s', (_name, script, options = paged) => void play(script, options))
})

describe('a retry', () => {
  const probe = 'probe limit=1&fieldSelector=metadata.name=fig'
  const secondPage = 'start\nopened\npage 7…\n'
  const samePage = 'elapsed → list limit=500&continue=token\n'
  const firstPage = 'elapsed → list limit=500&resourceVersion=0\n'
  const resumed = (failure) => `\n${failure}\nelapsed → ${probe}\npage 9 fig@5 → watch from 7\n`
  const landmarkGone = `${watching}\n+9000 reset\npage 12 → watch from 7\nopened\n`
  const passing = [
    'refused',
    ...['throttled', 'unavailable', 'serverError', 'unauthorized', 'forbidden'].map((name) => `failed ${name}`),
  ]

  it.each(passing)('requests the same page again after "%s"', (failure) => {
    play(`${secondPage}${failure}\n${samePage}opened →\npage 7 → initDone 7; watch from 7`, paged)
  })

  it.each(passing)('resumes the watch after "%s"', (failure) => void play(watching + resumed(failure), paged))

  it.each([
    ['restarts the list if part of the page was delivered', `${secondPage}opened\nreset\n${firstPage}`],
    [
      'lists without an error if the deletion of the landmark has expired',
      `${landmarkGone}error expired → disconnect; wait\nelapsed → list resourceVersion=7\nfailed expired → disconnect; list limit=500`,
    ],
    ['restarts the list if the continue token is rejected', `${secondPage}failed invalid\n${firstPage}`],
    [
      'restarts the list after ten retries of one page',
      `${secondPage}${`refused\n${samePage}`.repeat(10)}refused\n${firstPage}`,
    ],
    ['counts the retries of each page separately', secondPage + `refused\n${samePage}opened\npage 7…\n`.repeat(12)],
    ['never relists while the server returns 503 with Retry-After', watching + resumed('failed unavailable').repeat(9)],
    [
      'never relists while the probe gets 500, as from a load balancer without backends',
      watching + `\nfailed serverError\nelapsed → ${probe}`.repeat(9),
    ],
    [
      'relists when a reachable server fails the watch a fourth time',
      `${watching}${resumed('failed serverError').repeat(3)}failed serverError\nelapsed → list resourceVersion=7`,
    ],
    [
      'resets the count of failed resumes once a frame arrives',
      watching + `${resumed('failed serverError')}opened\nbookmark 7`.repeat(9),
    ],
    [
      'does not relist if the watch delivers the deletion of the missing landmark',
      `${landmarkGone}added pear@8 → apply pear\ndeleted fig@12 → delete fig\n+6000 tick →\nbookmark 20 → bookmark 20`,
    ],
    [
      'relists if the watch catches up without the deletion of the missing landmark',
      `${landmarkGone}deleted pear@8 → delete pear\nbookmark 12 → disconnect; wait\nelapsed → list resourceVersion=8\nopened → init?`,
    ],
  ])('%s', (_name, script) => void play(script, paged))
})

describe('an idle watch', () => {
  const scripts: readonly [string, string][] = [
    [
      'reports INF_IDLE after 70 s without a frame, once bookmarks have begun',
      `
      ${watching}
      +60000 bookmark 8
      +69999 tick →
      +1 tick     → INF_IDLE; disconnect; probe limit=1&fieldSelector=metadata.name=fig`,
    ],
    [
      'restarts the idle timeout at each frame',
      `
      ${watching}
      +60000 bookmark 8
      +50000 modified fig@9
      +69999 tick →
      +1 tick     → INF_IDLE; disconnect; probe limit=1&fieldSelector=metadata.name=fig`,
    ],
    [
      'is resumed after 70 s without an error if it never had a bookmark',
      `
      ${watching}
      +69999 tick  →
      +1 tick      → disconnect; probe limit=1&fieldSelector=metadata.name=fig
      opened
      page 7 fig@5 → watch from 7`,
    ],
    [
      'is resumed without an error if it had events but no bookmark',
      `
      ${watching}
      +5000 modified fig@9
      +70000 tick → disconnect; probe limit=1&fieldSelector=metadata.name=fig`,
    ],
    [
      'reports INF_IDLE if its only bookmark came right after an event',
      `
      ${watching}
      +5000 modified fig@9
      bookmark 10
      +70000 tick → INF_IDLE; disconnect; probe limit=1&fieldSelector=metadata.name=fig`,
    ],
    [
      'does not time out a probe whose response has started',
      `
      ${watching}
      +70000 tick
      opened
      +40000 tick →`,
    ],
    [
      'is aborted 15 s after its own timeoutSeconds',
      `
      ${watching}
      +60000 bookmark 8
      +60000 bookmark 9
      +60000 bookmark 10
      +60000 bookmark 11
      +58000 bookmark 12
      +16999 tick →
      +1 tick     → INF_IDLE; disconnect; probe limit=1&fieldSelector=metadata.name=fig`,
    ],
  ]
  it.each(scripts)('%s', (_name, script) => void play(script, paged))
})

describe('a streamed list', () => {
  const streaming = 'start\nopened'
  it.each([
    ['does not end at an ordinary bookmark', 'bookmark 7 →'],
    ['ignores an end bookmark without a resourceVersion', 'end →'],
    ['reports an invalid frame', 'unknown → INF_BAD_FRAME'],
    [
      'does not report INF_IDLE if the end bookmark was its only bookmark',
      'end 7\n+70000 tick → disconnect; probe limit=1',
    ],
    ...['garbage', 'failed forbidden', 'failed notFound'].map((failure) => [
      `is tried by pages after ${failure}`,
      `${failure} → disconnect; list limit=500&resourceVersion=0`,
    ]),
    ['restarts without a version when its version has expired', 'error expired → disconnect; stream from now'],
  ])('%s', (_name, script) => void play(`${streaming}\n${script}`))
})

describe('a long-running watch', () => {
  it('waits after an immediate reset, regardless of the absolute clock value', () => {
    play(`+86400000 tick\n${watching}\nreset → disconnect; INF_CONNECT; wait`, paged)
  })

  it('keeps its landmark when another object is deleted', () => {
    play(`${watching}\ndeleted pear@8\n+9000 ended → disconnect; probe limit=1&fieldSelector=metadata.name=fig`, paged)
  })

  it('counts failures until a frame arrives', () => {
    const failing = `${watching}\n+9000 reset\nrefused\nelapsed\nopened\npage 7 fig@5\nopened`
    expect(play(failing, paged).consecutiveFailures).toBe(2)
    expect(play(`${failing}\nbookmark 8`, paged).consecutiveFailures).toBe(0)
  })

  it('requests a random timeout of five to ten minutes, so that clients do not reconnect together', () => {
    const timeoutAt = (random: number) =>
      watchStep(initialWatchState, { kind: 'start' }, { settings, nowMs: 0, random: () => random }).commands[0]
    expect([timeoutAt(0), timeoutAt(0.999)]).toMatchObject(
      [300, 599].map((timeoutSeconds) => ({ options: { timeoutSeconds } })),
    )
  })
})

describe('signals that do not apply to the phase', () => {
  it.each(['ended', 'page 7', 'opened', 'added fig@1', 'elapsed', 'tick', 'refused'])(
    '%s before the start changes nothing',
    (signal) => {
      expect(play(`${signal} → `)).toBe(initialWatchState)
    },
  )
  it('a second start changes nothing', () => void play('start → stream from now\nstart →'))
})
