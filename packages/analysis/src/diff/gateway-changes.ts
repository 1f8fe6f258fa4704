// A diff in which a side has Gateway API objects: both sides get the same requests, and lost protections come first.

import { type KubeObject, keyOf, printRef, refOf } from '@kubewire/kube-model'
import { type GatewayKind, type GatewayRoute, gatewayKindOf, gatewaySchemaFaults } from '@kubewire/kube-model/gateway'
import { appliedObjects } from '@kubewire/kube-model/infer'
import type { SimulatedRequest } from '@kubewire/nginx-gen'
import { gatewayFaults, hasIngressHost } from '@kubewire/nginx-gen/gateway'
import { isReadKind } from '../input/api-versions.ts'
import { listNames } from '../input/describe-skipped.ts'
import { servedRules, unhandledParents } from '../input/gateway-input.ts'
import type { IngressOptions } from '../input/ingress-input.ts'
import type { Input } from '../input/input.ts'
import { diffEffects, type Effect, type EffectChange, leafEffects } from './effect.ts'
import { withSortedKeys } from './flatten-value.ts'
import { gatewaySides, type Side } from './gateway-sides.ts'
import { type LostProtection, lostProtections } from './lost-protections.ts'
import { createObserver, type Observation } from './observe-request.ts'
import { sampleRequests } from './sample-requests.ts'

/** The result. */
export interface GatewayDiff {
  readonly changes: readonly EffectChange[]
  readonly notCompared: readonly string[]
  /** Whether only one side has Ingresses. The requests then cover all hosts. */
  readonly isConversion: boolean
  /** Subjects of the hosts that pass between an Ingress and a Gateway. */
  readonly moved: ReadonlySet<string>
}

/** `undefined` if neither input has Gateway API objects. */
export function diffGateways(inputs: readonly [Input, Input], options: IngressOptions): GatewayDiff | undefined {
  const [before = [], after = []] = inputs.map(({ objects }) => appliedObjects(objects.filter(gatewayKindOf)))
  if (before.length + after.length === 0) return undefined
  const isConversion = inputs.filter(({ snapshot }) => snapshot.ingresses.size > 0).length === 1
  const sides = gatewaySides(inputs, options, isConversion)
  const { changes, moved } = requestChanges(sides, isConversion)
  // Requests do not show every field, such as retries.
  const fields =
    before.length > 0 && after.length > 0 ? diffEffects(before.flatMap(specEffects), after.flatMap(specEffects)) : []
  const isLoss = ({ verdict }: EffectChange): boolean => verdict === 'lost-protection'
  return {
    isConversion,
    moved,
    changes: [
      ...changes.filter(isLoss),
      ...diffEffects(faultEffects(sides[0], isConversion), faultEffects(sides[1], isConversion)),
      ...changes.filter((one) => !isLoss(one)),
      ...fields,
    ],
    notCompared: [
      ...(isConversion || moved.size > 0 ? limitsOf(sides, inputs, isConversion) : []),
      ...shadowedHosts(sides[1]),
      ...gatewayFaults(sides[1].model)
        .filter(({ type }) => type === 'Programmed')
        .map(({ object, message }) => `the routes of ${printRef(object)}, which are not served: ${message}`),
    ],
  }
}

function requestChanges(sides: readonly [Side, Side], comparesAll: boolean): Pick<GatewayDiff, 'changes' | 'moved'> {
  const [observeOld, observeNew] = [createObserver(sides[0]), createObserver(sides[1])]
  // Of the requests that differ in the same way, the first one is shown.
  const changes = new Map<string, EffectChange>()
  const moved = new Set<string>()
  for (const [hostname, requests] of sampleRequests(sides.map(({ model }) => model))) {
    const isIngress = sides.map(({ model }) => hasIngressHost(model, hostname))
    if (isIngress.every(Boolean) && !hostname.startsWith('*')) continue
    const observed = requests.map((request) => ({ request, old: observeOld(request), now: observeNew(request) }))
    if (
      !comparesAll &&
      !observed.some(({ old, now }) => [old, now].some(({ isGateway, source }) => isGateway && source))
    )
      continue
    if (isIngress[0] !== isIngress[1]) moved.add(`host ${hostname}`)
    for (const { request, old, now } of observed) {
      const because = [...new Set([old.source ?? [], now.source ?? []].flat())]
      const { question, curl } = printRequest(request)
      const add = (key: string, change: EffectChange): void => {
        const whole = `${hostname} ${because} ${key}`
        if (!changes.has(whole)) changes.set(whole, { ...change, because })
      }
      const losses = lossesOf(old, now)
      for (const { name, before, after, show } of losses)
        add(`${name} ${before}`, {
          subject: 'lost protections',
          verdict: 'lost-protection',
          question: `${name} on ${question}`,
          before,
          after,
          curl: show?.(curl) ?? curl,
        })
      const difference = losses.length > 0 && old.status !== undefined ? undefined : differenceOf(old, now)
      if (difference === undefined) continue
      const isOpen = old.isUncertain || now.isUncertain
      add(difference.join().replaceAll(/ as \w+ \S+|:\/\/\S+/g, ''), {
        subject: `host ${hostname}`,
        verdict: isOpen ? 'implementation-specific' : 'different',
        question: isOpen ? `${question} (depends on the implementation)` : question,
        before: difference[0],
        after: difference[1],
        curl,
      })
    }
  }
  return { changes: [...changes.values()], moved }
}

function lossesOf(old: Observation, now: Observation): readonly LostProtection[] {
  const wasDenied = [401, 403, 444, 503].includes(old.status ?? 0)
  if (now.status !== undefined || (old.status !== undefined && !old.isHttpsRedirect && !wasDenied)) return []
  // A share that kept its protections has lost nothing, even if other shares have stricter ones.
  const ofFeatures = now.protections.flatMap(
    (one) => old.protections.map((was) => lostProtections(was, one)).sort((a, b) => a.length - b.length)[0] ?? [],
  )
  return [
    ...ofFeatures,
    ...old.guards
      .filter((name) => !now.guards.includes(name))
      .map((name) => ({ name, before: 'applies', after: 'does not apply' })),
    ...(old.status === undefined
      ? []
      : [{ name: wasDenied ? 'denial' : 'HTTPS redirect', before: old.answer, after: now.answer }]),
  ]
}

function differenceOf(old: Observation, now: Observation): readonly [before: string, after: string] | undefined {
  if (old.answer !== now.answer) return [old.answer, now.answer]
  const gained = lossesOf(now, old).filter(({ name }) => !lossesOf(old, now).some((lost) => lost.name === name))
  const bothAsk = [old, now].every(({ protections }) => protections[0]?.authUrl)
  const names = Object.keys({ ...old.details, ...now.details }).filter((name) => {
    const [was = '', is = ''] = [old.details[name], now.details[name]]
    // A listener may list the certificates of several hosts, and an Ingress may rely on that of another.
    if (name === 'TLS Secret')
      return was !== '' && is !== '' && !is.split(',').some((one) => was.split(',').includes(one))
    return was !== is && (bothAsk || !name.startsWith('external-auth.'))
  })
  const print = ({ details }: Observation, side: 'before' | 'after'): string =>
    [
      ...names.map((name) => `${name}: ${details[name] || 'not set'}`),
      ...gained.map((one) => `${one.name}: ${one[side]}`),
    ].join('; ')
  return names.length + gained.length === 0 ? undefined : [print(old, 'after'), print(now, 'before')]
}

function printRequest({ scheme, host, port, path, method = 'GET', headers = {} }: SimulatedRequest): {
  readonly question: string
  readonly curl: string
} {
  const url = `${scheme}://${host}${port === (scheme === 'https' ? 443 : 80) ? '' : `:${port}`}${path}`
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}`)
  const quote = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`
  return {
    question: `${method} ${url}${lines.length === 0 ? '' : ` with ${lines.join(', ')}`}`,
    curl: [
      'curl -i',
      ...(method === 'GET' ? [] : [`-X ${method}`]),
      ...lines.map((line) => `-H ${quote(line)}`),
      quote(url),
    ].join(' '),
  }
}

function specEffects(object: GatewayRoute): readonly Effect[] {
  // Lists become objects, so that each field is a leaf. A listener is known by its name, whatever its position.
  const fields: unknown = JSON.parse(JSON.stringify(withSortedKeys(object.spec ?? {})), (key, value: unknown) => {
    if (!Array.isArray(value)) return value
    if (key !== 'listeners') return { ...value }
    return Object.fromEntries(value.map(({ name, ...listener }: { name: string }) => [name, JSON.stringify(listener)]))
  })
  return leafEffects(printRef(refOf(object)), { spec: fields })
}

/** What is not served as written. Missing certificates are assumed to exist. */
function faultEffects({ snapshot, translation, model, foreign }: Side, isConversion: boolean): readonly Effect[] {
  const { gateways = [], routes = [] } = model.gateway?.resolution ?? {}
  const faults = [
    ...translation.problems.filter(
      ({ code, severity, object }) =>
        severity === 'error' && (code === 'NGX_GATEWAY' || (isConversion && object.kind === 'Ingress')),
    ),
    ...routes.flatMap((route) =>
      unhandledParents(snapshot, route).map((parent) => ({
        ...parent,
        object: route.ref,
        fallback: 'it does not attach',
      })),
    ),
    ...[...gateways, ...routes].flatMap(({ ref, object }) =>
      gatewaySchemaFaults(ref.kind as GatewayKind, object).map((fault) => ({
        ...fault,
        object: ref,
        fallback: 'the API server rejects the object',
      })),
    ),
  ]
  // What ingress-ts does not support says nothing about the Gateway of another controller.
  const isOwnLimit = ({ object, message }: (typeof faults)[number]): boolean =>
    [printRef(object), `${object.namespace}/${object.name}`].some((name) => foreign.has(name)) &&
    /not supported|parametersRef|tls\.mode|unsupported route kinds|another listener uses port/.test(message)
  return faults
    .filter((fault) => !isOwnLimit(fault))
    .map(({ object, path, message, fallback }) => ({
      subject: printRef(object),
      question: path,
      answer: `${message}; ${fallback}`,
    }))
}

function shadowedHosts({ model }: Side): readonly string[] {
  const hosts = servedRules(model)
    .map(({ hostname }) => hostname)
    .filter((host) => hasIngressHost(model, host))
  return hosts.length === 0
    ? []
    : [`routes for hosts that an Ingress of the new side still serves (remove it to compare them): ${listNames(hosts)}`]
}

function limitsOf(sides: readonly Side[], inputs: readonly Input[], isConversion: boolean): readonly string[] {
  const named = (what: string, names: readonly string[]): readonly string[] =>
    names.length === 0 ? [] : [`${what}: ${listNames(names)}`]
  const isPolicy = (
    one: KubeObject & { readonly spec?: { readonly targetRef?: unknown; readonly targetRefs?: unknown } },
  ): boolean =>
    /^(TLS|TCP|UDP)Route$/.test(one.kind ?? '') ||
    (!isReadKind(one) && (one.spec?.targetRef ?? one.spec?.targetRefs) !== undefined)
  const hasRegex = sides.some(
    ({ model }) =>
      model.servers.some(({ usesRegex }) => usesRegex) ||
      model.gateway?.resolution.routes.some(({ rules }) =>
        rules.some(({ matches }) => matches.some(({ pathType }) => pathType === 'RegularExpression')),
      ),
  )
  return [
    "ingress-nginx's defaults, which routes do not have: the 1 MB body limit, the HSTS header and the fallback certificate",
    ...(hasRegex ? ['all requests that a regex matches: regexes are only sampled'] : []),
    ...named(
      'regex precedence, URL normalization and defaults of the implementation behind Gateways of another class',
      sides.flatMap(({ foreign }) => [...foreign]),
    ),
    ...named(
      'vendor policies and stream routes, which may restore what is listed as lost',
      inputs.flatMap(({ objects }) => objects.filter(isPolicy)).map((one) => printRef(refOf(one))),
    ),
    ...(isConversion
      ? [
          ...named(
            'Ingresses of another class (see --ingress-class)',
            sides.flatMap(({ others }) => others.map(keyOf)),
          ),
          ...named(
            'TCP and UDP services',
            sides.flatMap(({ model }) => model.stream.map(({ port, protocol }) => `${port}/${protocol}`)),
          ),
        ]
      : []),
  ]
}
