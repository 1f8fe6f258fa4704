// One change after the other reaches nginx: wanted state → plan → data push, or test, rename, reload. What nginx accepted
// last goes on running whatever happens here; our idea of it advances only after nginx took the new state.

import { systemClock } from '@kubewire/daemon-kit'
import { type ClusterSnapshot, deepEqual, type Ingress, keyOf, type ObjectKey, objectKey } from '@kubewire/kube-model'
import { withoutGatewayKinds } from '@kubewire/kube-model/gateway'
import { type DataChange, externalNames, isEmptyChange, planUpdate, withChange, withDataOf } from '@kubewire/nginx-gen'
import {
  createPatternAudit,
  type IngressFate,
  isSameIngress,
  mainConfigMap,
  type WantedState,
  withoutLeftOut,
} from '@kubewire/nginx-gen/quarantine'
import { createAdditions } from './additions.ts'
import { createGatewaySync } from './gateway-sync.ts'
import { createHandover, retryPush } from './handover.ts'
import { renderSettled, testWithoutExtension } from './render-wanted.ts'
import { type Quarantined, setAside, setAsideOne } from './set-aside.ts'
import type { SyncParts } from './sync-parts.ts'

/** Applies snapshots. Calls must not overlap. */
export interface Synchronizer {
  /**
   * @param scope - Services whose endpoints are all that changed since the last sync that applied everything
   * @returns milliseconds until a reload is allowed that had to wait, `undefined` when all is applied
   */
  sync(snapshot: ClusterSnapshot, scope: SyncScope): Promise<number | undefined>
  /** Serves new Ingresses ahead of a full sync, which must follow; false where that is not possible. */
  add(snapshot: ClusterSnapshot, changed: ReadonlySet<ObjectKey>): Promise<boolean>
  /** The same for the Gateway API routes of these hostnames. */
  changeRoutes(snapshot: ClusterSnapshot, hostnames: ReadonlySet<string>): Promise<boolean>
  /** ConfigMap values that nginx rejected, by key. */
  readonly leftOut: ReadonlyMap<string, string>
  /** The next sync starts nginx anew with everything. */
  forgetRunning(): void
  readonly running: WantedState | undefined
  readonly quarantined: ReadonlyMap<ObjectKey, Quarantined>
}

/** How long until it is looked again whether old workers have ended, with `enable-serial-reloads`. */
const serialWaitMs = 1000
/** A Secret that arrives starts a sync itself; this only repeats the log line. */
const secretWaitMs = 5000

/** What may differ from what runs: everything, or the endpoints of some Services. */
export type SyncScope = 'all' | ReadonlySet<ObjectKey>

/** Creates a synchroniser; nginx is started by its first sync. */
export function createSynchronizer(parts: SyncParts): Synchronizer {
  const quarantined = new Map<ObjectKey, Quarantined>()
  /** Keys of the main ConfigMap with the values that nginx refuses. */
  const leftOut = new Map<string, string>()
  let running: WantedState | undefined
  let nextReloadMs = 0
  let hasStarted = false
  let settingTexts: unknown
  let waiting: ReadonlySet<Ingress> = new Set()
  const additions = createAdditions(parts)
  const gateways = createGatewaySync(parts)
  const usable = (given: ClusterSnapshot): ClusterSnapshot =>
    withoutLeftOut(given, parts.configMap, leftOut, parts.renderer.goodSettings)
  const fateOf = (ingress: Ingress): IngressFate => {
    const fate = fateIn(quarantined, ingress)
    return fate === 'serve' && waiting.has(ingress) ? 'previous' : fate
  }
  // The ConfigMap may define what a rejected snippet or setting was missing.
  const releaseOnNewSettings = (given: ClusterSnapshot): void => {
    const data = mainConfigMap(given, parts.configMap)?.data
    if (deepEqual(data, settingTexts)) return
    settingTexts = data
    quarantined.clear()
    leftOut.clear()
  }
  /** `undefined` while nginx must not start, because Secrets are still being read. */
  const renderReadable = async (snapshot: ClusterSnapshot): Promise<WantedState | undefined> => {
    waiting = new Set()
    const wanted = await renderSettled(parts, snapshot, fateOf, !hasStarted)
    const unread = parts.unreadSecrets()
    if (!hasStarted && unread.size > 0) return undefined
    waiting = new Set(
      unread.size === 0 ? [] : [...wanted.served.values()].filter((one) => hasCertificateIn(unread, one)),
    )
    const names = hasStarted ? [] : externalNames(wanted.model)
    if (names.length > 0) await parts.resolveNames(names)
    return waiting.size > 0 || names.length > 0 ? parts.renderer.render(snapshot, fateOf) : wanted
  }
  const pushData = (change: DataChange): Promise<void> => retryPush(parts, () => parts.push.pushChange(change))
  // While a reload is under way or has to wait, what the running text can serve need not.
  const pushEarly = async (change: DataChange): Promise<void> => {
    if (running === undefined || isEmptyChange(change)) return
    await pushData(change)
    running = withChange(running, change)
  }
  const { adopt, applyReload } = createHandover(parts)
  const audit = createPatternAudit(parts.push)
  const setAsidePaths = async (wanted: WantedState): Promise<boolean> =>
    [
      setAsideRefused(parts, await audit(wanted), { wanted, running, quarantined }),
      await gateways?.rejectRegexes(wanted),
    ].includes(true)
  const syncEndpoints = async (snapshot: ClusterSnapshot, services: ReadonlySet<ObjectKey>): Promise<boolean> => {
    const wanted = running && parts.renderer.refresh(running, snapshot, services)
    if (wanted === undefined) return false
    const plan = planUpdate(running, wanted)
    if (plan.kind === 'reload') return false
    if (plan.kind === 'data') await pushData(plan.change)
    running = wanted
    return true
  }
  const syncAll = async (given: ClusterSnapshot): Promise<number | undefined> => {
    releaseChanged(given, quarantined)
    releaseOnNewSettings(given)
    running = additions.merge(gateways?.merge(running) ?? running)
    const snapshot = usable(given)
    const readable = await renderReadable(snapshot)
    if (readable === undefined) {
      parts.log.info('waiting for referenced Secrets before starting nginx', { unread: parts.unreadSecrets().size })
      return secretWaitMs
    }
    let wanted = readable
    running ??= await adopt(wanted)
    if (running !== undefined && (await setAsidePaths(wanted))) wanted = parts.renderer.render(snapshot, fateOf)
    let plan = planUpdate(running, wanted)
    if (plan.kind === 'reload') {
      // A route may name a file of passwords.
      await parts.files.writeFiles(wanted.files)
      await pushEarly(plan.early)
      const waitMs = waitBeforeReload(parts, running, nextReloadMs)
      if (waitMs > 0) return waitMs
      nextReloadMs = systemClock.nowMs() + 1000 / parts.reloadsPerSecond
      const refusal = await testWithoutExtension(parts, wanted, () => {
        wanted = parts.renderer.render(snapshot, fateOf)
        plan = planUpdate(running, wanted)
        return plan.kind === 'reload' ? wanted : undefined
      })
      if (refusal !== undefined) {
        parts.onReload({ isAccepted: false, reasons: [refusal.message] })
        await gateways?.rejectInvalid(wanted, snapshot)
        wanted = await setAside(parts, { snapshot: given, wanted, refusal, fateOf }, quarantined, leftOut)
        plan = planUpdate(running, wanted)
      }
    }
    const isStart = running === undefined
    if (plan.kind === 'reload') await applyReload(wanted, plan.reasons, running)
    else if (plan.kind === 'data') {
      await parts.files.writeFiles(newFiles(running, wanted))
      await pushData(plan.change)
    }
    if (isStart && (await setAsidePaths(wanted))) {
      running = wanted
      return syncAll(given)
    }
    running = plan.kind === 'reload' || running === undefined ? wanted : withDataOf(running, wanted)
    hasStarted = true
    if (parts.takeRetry()) await retryPush(parts, () => parts.push.pushAll(wanted.data))
    parts.renderer.accept(running)
    parts.renderer.keepClasses(running.rendered)
    parts.onAccepted()
    return undefined
  }
  return {
    get running() {
      return running
    },
    quarantined,
    leftOut,
    add: async (snapshot, changed) =>
      running !== undefined &&
      ![...changed].some((key) => quarantined.has(key)) &&
      additions.apply(running, withoutGatewayKinds(usable(snapshot)), changed),
    changeRoutes: async (snapshot, hostnames) =>
      hostnames.size === 0 ||
      (running !== undefined && (await gateways?.changeRoutes(running, usable(snapshot), hostnames)) === true),
    forgetRunning: () => {
      running = undefined
    },
    sync: async (snapshot, scope) => {
      try {
        if (scope !== 'all' && (await syncEndpoints(snapshot, scope))) return undefined
        return await syncAll(snapshot)
      } finally {
        // It may have ended right after it took everything.
        if (parts.nginx.pid === undefined) running = undefined
      }
    },
  }
}

function hasCertificateIn(secrets: ReadonlySet<ObjectKey>, { metadata, spec }: Ingress): boolean {
  return (spec?.tls ?? []).some(({ secretName = '' }) => secrets.has(objectKey(metadata?.namespace, secretName)))
}

function fateIn(quarantined: ReadonlyMap<ObjectKey, Quarantined>, ingress: Ingress): IngressFate {
  const entry = quarantined.size === 0 ? undefined : quarantined.get(keyOf(ingress))
  return entry === undefined || !isSameIngress(entry.ingress, ingress) ? 'serve' : entry.fate
}

/** Milliseconds; the first start waits for nothing. */
function waitBeforeReload({ nginx }: SyncParts, running: WantedState | undefined, nextReloadMs: number): number {
  if (running === undefined) return 0
  const isSerial = running.model.settings['enable-serial-reloads']
  const waitMs = nextReloadMs - systemClock.nowMs()
  return waitMs <= 0 && isSerial && nginx.hasOldWorkers() ? serialWaitMs : waitMs
}

/** Sets Ingresses aside of which nginx cannot use a path that is data; whether there were any. */
function setAsideRefused(
  parts: SyncParts,
  refused: Awaited<ReturnType<ReturnType<typeof createPatternAudit>>>,
  {
    wanted,
    running,
    quarantined,
  }: {
    readonly wanted: WantedState
    readonly running: WantedState | undefined
    readonly quarantined: Map<ObjectKey, Quarantined>
  },
): boolean {
  for (const { ingress: key, field, message } of refused) {
    const ingress = wanted.served.get(key)
    if (ingress === undefined || quarantined.has(key)) continue
    const fate = running?.served.has(key) ? 'previous' : 'drop'
    const refusal = { message: `${field}: ${message}`, line: undefined }
    setAsideOne(parts, ingress, { fate, refusal }, quarantined)
  }
  return refused.length > 0
}

// Something changed it: it gets another chance.
function releaseChanged(snapshot: ClusterSnapshot, quarantined: Map<ObjectKey, Quarantined>): void {
  for (const [key, { ingress }] of quarantined) {
    const { name = '', namespace } = ingress.metadata ?? {}
    const now = snapshot.ingresses.get(name, namespace)
    if (now === undefined || !isSameIngress(now, ingress)) quarantined.delete(key)
  }
}

// Contents decide names: what has been written is right.
function newFiles(running: WantedState | undefined, wanted: WantedState): WantedState['files'] {
  if (running === undefined || running.files === wanted.files) return []
  const known = new Set(running.files.map(({ name }) => name))
  return wanted.files.filter(({ name }) => !known.has(name))
}
