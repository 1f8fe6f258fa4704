// A diff in which a side has Gateway API objects: both sides get the same requests, and lost protections come first.

import { printRef, refOf } from '@kubewire/kube-model'
import { type GatewayRoute, gatewayKindOf } from '@kubewire/kube-model/gateway'
import { appliedObjects } from '@kubewire/kube-model/infer'
import type { SimulatedRequest } from '@kubewire/nginx-gen'
import { hasIngressHost } from '@kubewire/nginx-gen/gateway'
import type { IngressOptions } from '../input/ingress-input.ts'
import type { Input } from '../input/input.ts'
import { gatewaySides, type Side } from './answers/sides.ts'
import { differenceOf, lossesOf } from './compare-observations.ts'
import { diffEffects, type Effect, type EffectChange, leafEffects } from './effect.ts'
import { faultEffects, limitsOf, unservedRoutes } from './fields/gateway-gaps.ts'
import { withSortedKeys } from './flatten-value.ts'
import { createObserver } from './observe-request.ts'
import { sampleRequests } from './questions/sample-requests.ts'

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
      ...unservedRoutes(sides[1]),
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
