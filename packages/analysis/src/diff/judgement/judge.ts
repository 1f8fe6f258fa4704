// The one classifier: what it means that two sides answer the same question differently.

import { type Answer, type Backend, type Guard, guardLike, mayGetIn } from '../answers/answer.ts'
import { printBackend } from '../answers/backends.ts'

/** One thing that a difference means. */
export interface Finding {
  /** A `doubtful` connection may be cut. The others are the sections of a diff. */
  readonly section: 'exposed' | 'lostProtections' | 'cut' | 'opened' | 'doubtful' | 'changes'
  /** The protection that is lost or new. */
  readonly protection?: string | undefined
  readonly before: string
  readonly after: string
  /** The new side lacks the guard altogether. */
  readonly isGone?: boolean
  /** Only headers, settings or new guards differ. */
  readonly isDetail?: boolean
  readonly show?: Guard['show']
}

/** What is known about a question besides its two answers. */
export interface Circumstances {
  /**
   * `entry` asks whether somebody outside is let in, and `policy` whether NetworkPolicy allows a connection. `function`
   * asks whether a way works to its end; that one begins to work protects nobody less.
   */
  readonly kind: 'entry' | 'policy' | 'function'
  /** For `policy`: the client stands for everybody, or for those whom the old side names as an exception. */
  readonly isUnwelcome?: boolean
  /** Two refusals that differ are a change, although the client stays out. */
  readonly isExact?: boolean
  /** For a request: its scheme, and whether the same client gets in with the other one, before and after. */
  readonly schemes?: { readonly isSecure: boolean; readonly wasOtherOpen: boolean; readonly isOtherOpen: boolean }
  /** Whether a rule of the old side with this path has led some request of the host to this backend. */
  readonly hasLedTo?: (path: string, backend: Backend) => boolean
  /** The workloads of the old side, with their ports. */
  readonly oldWorkloads?: () => ReadonlyMap<string, ReadonlySet<number>>
}

/** Empty if the answers mean the same. */
export function judge(old: Answer, now: Answer, circumstances: Circumstances): readonly Finding[] {
  const finding = (section: Finding['section'], protection?: string): Finding => {
    const [before, after] = [old.ranges ?? old.text, now.ranges ?? now.text]
    const showsRanges = protection === 'source ranges' && before !== after
    return showsRanges
      ? { section, protection, before, after }
      : { section, protection, before: old.text, after: now.text }
  }
  const { kind, schemes, isUnwelcome, isExact } = circumstances
  if (schemes && isOnlyDefaultCertificate(old, now, schemes)) return []
  if (mayGetIn(old) && now.doubts?.some((doubt) => !old.doubts?.includes(doubt))) return [finding('doubtful')]
  if (old.outcome === now.outcome) {
    if (kind !== 'entry') return []
    if (mayGetIn(now)) return judgeAdmitted(old, now, circumstances)
    const isSameRefusal = old.text === now.text || (!isExact && (old.barrier ?? now.barrier) !== undefined)
    return isSameRefusal ? [] : [finding('changes')]
  }

  if (now.outcome === 'out' || (now.outcome === 'partly' && old.outcome !== 'out')) {
    const hasMovedToTls = schemes !== undefined && !schemes.isSecure && schemes.isOtherOpen
    return [finding(hasMovedToTls ? 'changes' : 'cut', now.barrier)]
  }
  if (kind === 'function' || old.outcome === 'in') return [finding('changes')]
  if (kind === 'policy')
    return isUnwelcome && now.outcome !== 'unknown'
      ? [finding('opened'), finding('lostProtections')]
      : [finding('opened')]
  if (old.barrier !== undefined) return [finding('lostProtections', old.barrier)]
  if (schemes?.wasOtherOpen) return [schemes.isSecure ? finding('changes') : finding('lostProtections', 'TLS')]
  return [finding('exposed')]
}

/** An Ingress without a `tls` section also answers HTTPS, and a listener for HTTP does not. Nobody relies on that. */
function isOnlyDefaultCertificate(old: Answer, now: Answer, schemes: NonNullable<Circumstances['schemes']>): boolean {
  if (now.rule === undefined) return old.rule?.lacksCertificate === true && (schemes.wasOtherOpen || !mayGetIn(old))
  return old.rule === undefined && now.rule.lacksCertificate === true && (schemes.isOtherOpen || !mayGetIn(now))
}

/** The client gets in on both sides. */
function judgeAdmitted(old: Answer, now: Answer, circumstances: Circumstances): readonly Finding[] {
  const texts = { before: old.text, after: now.text }
  const lost = weakenedGuards(old, now).map((one): Finding => ({ section: 'lostProtections', ...one }))
  if (now.backends?.some((backend) => !backend.isAbsent && reachesMore(backend, old, now, circumstances)))
    return [...lost, { section: 'exposed', ...texts }]
  if (old.text !== now.text) return [...lost, { section: 'changes', ...texts }]
  return [...lost, ...changedDetails(old, now)]
}

function weakenedGuards(old: Answer, now: Answer): readonly Omit<Finding, 'section'>[] {
  const involvesRoute = old.rule?.isRoute || now.rule?.isRoute
  const isWeakened = (guard: Guard): boolean => {
    const twin = guardLike(guard, now)
    if (guard.matterOfRoutes && !involvesRoute) return false
    if (guard.partOf !== undefined && !now.guards?.some(({ name }) => name === guard.partOf)) return false
    return twin === undefined ? !guard.isImplicit : (twin.level ?? 0) > (guard.level ?? 0)
  }
  return (old.guards ?? []).filter(isWeakened).map((guard) => ({
    protection: guard.name,
    before: guard.text ?? 'applies',
    after: guardLike(guard, now)?.text ?? 'does not apply',
    isGone: guardLike(guard, now) === undefined,
    show: guard.show,
  }))
}

/** Whether a backend is a Service, a workload, a port or a path of one that this request did not reach. */
function reachesMore(backend: Backend, old: Answer, now: Answer, { hasLedTo, oldWorkloads }: Circumstances): boolean {
  const { backends = [] } = old
  const oldEnds = backends.flatMap(({ ends }) => ends)
  const newEnds = backend.ends.filter(
    ({ workload, port }) => !oldEnds.some((one) => one.workload === workload && one.port === port),
  )
  // A Service that is renamed still leads to the same Pods.
  const same = backends.filter((one) => isSamePort(one, backend) || (backend.ends.length > 0 && newEnds.length === 0))
  const isOtherRule = old.rule?.path !== now.rule?.path
  const wasPublished = hasLedTo?.(now.rule?.path ?? '', backend) ?? false
  if (same.length === 0) return !wasPublished
  const isOtherPath = ({ path }: Backend): boolean => path !== undefined && (backend.path ?? path) !== path
  if (same.every(isOtherPath) && !(isOtherRule && wasPublished)) return true
  // A workload that is renamed, or that moves to another port, was not there before.
  return newEnds.some(({ workload, port }) => {
    const ports = oldWorkloads?.().get(workload)
    const wasBehind = oldEnds.some((one) => one.workload === workload)
    return ports !== undefined && (!wasBehind || ports.has(port))
  })
}

function isSamePort(a: Backend, b: Backend): boolean {
  return a.port === undefined || b.port === undefined ? a.service === b.service : printBackend(a) === printBackend(b)
}

/** The headers and settings that differ, and the guards that are new or stricter. */
function changedDetails(old: Answer, now: Answer): readonly Finding[] {
  const gained = weakenedGuards(now, old)
  const [was, is] = [old.details ?? {}, now.details ?? {}]
  const names = Object.keys({ ...was, ...is }).filter((name) => {
    const [before = '', after = ''] = [was[name], is[name]]
    // A listener may list the certificates of several hosts, and an Ingress may rely on that of another.
    if (name === 'TLS Secret')
      return before !== '' && after !== '' && !after.split(',').some((one) => before.split(',').includes(one))
    const bothAsk = [old, now].every(({ guards = [] }) => guards.some((one) => one.name === 'external authentication'))
    return before !== after && (bothAsk || !name.startsWith('external-auth.'))
  })
  if (names.length + gained.length === 0) return []
  const print = (details: typeof was, side: 'before' | 'after'): string =>
    [
      ...names.map((name) => `${name}: ${details[name] || 'not set'}`),
      ...gained.map((one) => `${one.protection}: ${one[side]}`),
    ].join('; ')
  // `gained` was found by comparing backwards.
  return [{ section: 'changes', isDetail: true, before: print(was, 'after'), after: print(is, 'before') }]
}
