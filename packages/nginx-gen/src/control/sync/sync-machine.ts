// The state machine that decides how a change reaches nginx: by a push to shared memory, or by `nginx -t` and a reload.
// It is a pure function from a state, an event and the time to a new state and commands. synchronizer.ts executes the
// commands, and reports their results as events. A *sync* is one pass from rendering the configuration to serving it.
//
// A push is enough if nginx already has the wanted *base configuration* (nginx.conf without its settings classes) and
// every wanted settings class.
//
// - Without a reload: idle → rendering → adopting → checking-regexes → pushing → idle. Unneeded phases are skipped.
// - With a reload: rendering → checking-regexes → pushing-early → testing → reloading → pushing → idle.
// - If nginx rejects the configuration (testing → isolating) or a regex, the cause is quarantined (kept out of the
//   configuration), and rendering starts again.
// - After a failure, or at a rate limit: waiting → rendering.
//
// Testing, isolating and reloading can be slow in a large cluster, so changes that need no reload are pushed alongside
// them in a *side push*. The same happens during the wait after a failure.

import type {
  LoadedConfig,
  NginxSyncCommand,
  NginxSyncEvent,
  NginxSyncState,
  SyncContext,
  SyncPhase,
  SyncStep,
} from './sync-machine-types.ts'

/** The minimum time between renderings, so that a burst of changes becomes one push. */
const renderIntervalMs = 50
/**
 * The pause after a rendering that found unread Secrets at startup. Each fetched Secret is a change, so without a pause
 * the renderings of a large cluster would follow each other and leave no time for fetching.
 */
const unreadSecretsPauseMs = 500
const serialReloadPollMs = 1000
const maxRestartDelayMs = 1000
const firstBackoffMs = 1000
const maxBackoffMs = 30_000
/**
 * The maximum backoff after a failed test or reload. It is shorter than `maxBackoffMs`, because such an attempt may
 * itself take 30 s to fail, which already delays the next one.
 */
const maxReloadBackoffMs = 10_000
const slowPhases: ReadonlySet<SyncPhase> = new Set(['testing', 'isolating', 'reloading'])
const endsOfSlowPhases: ReadonlySet<string> = new Set(['tested', 'rejected', 'quarantined', 'reloaded', 'failed'])

/** Returns the state before the first change. Pass `runningNginx` if an nginx is already running. */
export function initialSyncState(runningNginx?: { readonly loaded: LoadedConfig | undefined }): NginxSyncState {
  return {
    phase: 'idle',
    isDirty: false,
    wanted: undefined,
    loaded: runningNginx?.loaded,
    isForeign: runningNginx !== undefined,
    hasSyncedOnce: false,
    nextPushScope: 'all',
    nextRenderMs: 0,
    nextReloadMs: 0,
    failures: 0,
    hasUnpushedChanges: false,
    sidePush: undefined,
  }
}

/** Applies one event, and starts a side push if changes are waiting behind a slow phase. */
export function stepSyncMachine(state: NginxSyncState, event: NginxSyncEvent, context: SyncContext): SyncStep {
  if (state.sidePush !== undefined && endsOfSlowPhases.has(event.kind))
    return { state: { ...state, sidePush: { deferredEvent: event } }, commands: [] }
  const step = applyEvent(state, event, context)
  const { phase, hasUnpushedChanges, sidePush, loaded, isForeign, failures } = step.state
  const isBlocked = slowPhases.has(phase) || (phase === 'waiting' && failures > 0)
  const needsSidePush = isBlocked && hasUnpushedChanges
  if (!needsSidePush || sidePush !== undefined) return step
  // A side push sends only the changes, which requires an nginx whose configuration and data are known.
  if (loaded === undefined || isForeign) return step
  return {
    state: { ...step.state, hasUnpushedChanges: false, sidePush: {} },
    commands: [...step.commands, { kind: 'side-push', loaded }],
  }
}

function applyEvent(state: NginxSyncState, event: NginxSyncEvent, context: SyncContext): SyncStep {
  const { nowMs } = context
  switch (event.kind) {
    case 'changed':
      return renderIfDirty({ ...state, isDirty: true, hasUnpushedChanges: true }, nowMs)
    case 'overdue':
      // This makes `stepSyncMachine` start a side push, which also pushes the paths to deny.
      return { state: { ...state, hasUnpushedChanges: true }, commands: [] }
    case 'side-pushed': {
      const deferredEvent = state.sidePush?.deferredEvent
      const next = { ...state, sidePush: undefined }
      return deferredEvent === undefined ? renderIfDirty(next, nowMs) : applyEvent(next, deferredEvent, context)
    }
    case 'elapsed':
      return state.phase === 'waiting' ? renderIfDirty({ ...state, isDirty: true }, nowMs) : { state, commands: [] }
    case 'exited': {
      // If nginx was serving, restart it soon instead of waiting for the backoff of a failed reload.
      const wasServing = state.loaded !== undefined && state.hasSyncedOnce
      const nextRenderMs = wasServing ? Math.min(state.nextRenderMs, nowMs + maxRestartDelayMs) : state.nextRenderMs
      return renderIfDirty(
        { ...state, isDirty: true, wanted: undefined, loaded: undefined, isForeign: false, nextRenderMs },
        nowMs,
      )
    }
    case 'data-lost':
      return renderIfDirty({ ...state, isDirty: true, nextPushScope: 'all' }, nowMs)
    case 'rendered':
      return chooseNextPhase({ ...state, wanted: event.wanted }, context)
    case 'adopted':
      return chooseNextPhase({ ...state, isForeign: false }, context)
    case 'regexes-checked':
      return chooseNextPhase(
        { ...state, wanted: state.wanted && { ...state.wanted, hasUncheckedRegexes: false } },
        context,
      )
    case 'pushed':
      if (state.phase === 'pushing-early') return reloadWhenAllowed(state, context)
      return finishSync({ ...state, hasSyncedOnce: true, failures: 0 }, nowMs, { kind: 'accept' })
    case 'tested':
      // `wanted` is `undefined` if nginx has exited in the meantime. The sync then starts over.
      return state.wanted === undefined ? finishSync(state, nowMs) : enterPhase(state, 'reloading', { kind: 'reload' })
    case 'rejected':
      return enterPhase(state, 'isolating', { kind: 'isolate', message: event.message })
    case 'quarantined':
      // A reload that `nginx -t` rejected does not count against the rate limit.
      return render({ ...state, nextReloadMs: state.phase === 'isolating' ? 0 : state.nextReloadMs }, nowMs)
    case 'reloaded': {
      if (state.wanted === undefined) return finishSync(state, nowMs)
      // The next reload may stop the workers that this one has replaced, so they get the whole interval to finish.
      const nextReloadMs = state.nextReloadMs + (event.waitedMs ?? 0)
      return chooseNextPhase(
        { ...state, loaded: event.loaded, isForeign: false, nextPushScope: 'all-but-routes', nextReloadMs },
        context,
      )
    }
    case 'failed': {
      const failures = state.failures + 1
      const limitMs = slowPhases.has(state.phase) ? maxReloadBackoffMs : maxBackoffMs
      const nextRenderMs = nowMs + Math.min(firstBackoffMs * 2 ** (failures - 1), limitMs)
      const loaded = state.phase === 'reloading' ? configAfterFailedReload(state) : state.loaded
      const hasUnpushedChanges = state.hasUnpushedChanges || event.hasUnpushedChanges === true
      const next = {
        ...state,
        isDirty: true,
        nextPushScope: 'all',
        nextRenderMs,
        failures,
        loaded,
        hasUnpushedChanges,
      } as const
      return finishSync(next, nowMs, { kind: 'report-failure', error: event.error, failures })
    }
  }
}

/**
 * Describes nginx after a failed reload, which may still have taken effect. Its base configuration is then unknown (the
 * empty ID), and only the settings classes in both the old and the new configuration are safe to use.
 */
function configAfterFailedReload({ loaded, wanted }: NginxSyncState): LoadedConfig | undefined {
  return (
    loaded && {
      baseConfigId: '',
      settingsClasses: new Set(wanted?.settingsClasses.filter((name) => loaded.settingsClasses.has(name))),
    }
  )
}

function enterPhase(state: NginxSyncState, phase: SyncPhase, command: NginxSyncCommand): SyncStep {
  return { state: { ...state, phase }, commands: [command] }
}

function render(state: NginxSyncState, nowMs: number): SyncStep {
  const next = { ...state, isDirty: false, hasUnpushedChanges: false, nextRenderMs: nowMs + renderIntervalMs }
  return enterPhase(next, 'rendering', { kind: 'render' })
}

/** Starts or schedules a rendering if something has changed and no command is running. */
function renderIfDirty(state: NginxSyncState, nowMs: number): SyncStep {
  const isIdleOrWaiting = state.phase === 'idle' || state.phase === 'waiting'
  const isCommandRunning = !isIdleOrWaiting || state.sidePush !== undefined
  if (!state.isDirty || isCommandRunning) return { state, commands: [] }
  return nowMs >= state.nextRenderMs
    ? render(state, nowMs)
    : enterPhase(state, 'waiting', { kind: 'wake', atMs: state.nextRenderMs })
}

/** Ends the current sync after the commands `firstCommands`, and starts the next one if something has changed. */
function finishSync(state: NginxSyncState, nowMs: number, ...firstCommands: readonly NginxSyncCommand[]): SyncStep {
  const next = renderIfDirty({ ...state, phase: 'idle' }, nowMs)
  return { state: next.state, commands: [...firstCommands, ...next.commands] }
}

/** Chooses the next phase that brings nginx closer to the wanted configuration. */
function chooseNextPhase(state: NginxSyncState, context: SyncContext): SyncStep {
  const { loaded, isForeign, wanted } = state
  if (wanted === undefined) return finishSync(state, context.nowMs)
  if (!state.hasSyncedOnce && wanted.unreadSecretCount > 0) {
    const paused = { ...state, nextRenderMs: context.nowMs + unreadSecretsPauseMs }
    return finishSync(paused, context.nowMs, { kind: 'report-unread' })
  }
  if (loaded === undefined) return reloadWhenAllowed(state, context)
  const needsReload =
    loaded.baseConfigId !== wanted.baseConfigId ||
    wanted.settingsClasses.some((name) => !loaded.settingsClasses.has(name))
  if (isForeign)
    return needsReload ? reloadWhenAllowed(state, context) : enterPhase(state, 'adopting', { kind: 'adopt' })
  if (wanted.hasUncheckedRegexes) return enterPhase(state, 'checking-regexes', { kind: 'check-regexes' })
  if (needsReload) return enterPhase(state, 'pushing-early', { kind: 'push-early', loaded })
  return enterPhase({ ...state, nextPushScope: 'changes' }, 'pushing', { kind: 'push', scope: state.nextPushScope })
}

function reloadWhenAllowed(state: NginxSyncState, { nowMs, reloadsPerSecond }: SyncContext): SyncStep {
  const nextPollMs = state.wanted?.mustDelayReload ? nowMs + serialReloadPollMs : 0
  // There is no delay if nginx is not running, or runs an unknown configuration. Any other reload waits for the rate
  // limit and, with serial reloads, for the old workers.
  const atMs = state.loaded === undefined ? nowMs : Math.max(state.nextReloadMs, nextPollMs)
  if (atMs <= nowMs)
    return enterPhase({ ...state, nextReloadMs: nowMs + 1000 / reloadsPerSecond }, 'testing', { kind: 'test' })
  // If the input has changed again, the delayed configuration is out of date, so render a new one.
  return state.isDirty ? finishSync(state, nowMs) : enterPhase(state, 'waiting', { kind: 'wake', atMs })
}
