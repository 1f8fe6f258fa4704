// The entries about a protection that a request has lost. Programs select them by `subject` and `question`, so both
// forms are stable: one names the request, and the other the rule and what it no longer has.

import type { Input } from '../../input/input.ts'
import type { Answer, AnsweringRule, Guard } from '../answers/answer.ts'
import { annotatedProtections, filterGuards, gatewayPlace } from '../answers/specified-ways.ts'
import type { JudgedRequest } from '../judgement/judge-requests.ts'
import { printRequest } from '../judgement/witness.ts'
import type { EffectChange, Witness } from '../report/effect.ts'

/** The form `PROTECTION on REQUEST`, for a simulated request that a route takes on either side. */
export function lostOnRequest(judged: JudgedRequest, witness: Witness): EffectChange {
  return {
    subject: 'lost protections',
    verdict: 'lost-protection',
    question: `${judged.finding.protection} on ${witness.request}`,
    ...evidenceOf(judged),
    witness,
  }
}

/** The form `PATH: PROTECTION`, where the protection is an annotation or filter if one is gone. */
export function lostOnRule(
  [before, after]: readonly [Input, Input],
  judged: JudgedRequest,
  witness: Witness,
): readonly EffectChange[] {
  const { hostname, old, now, finding } = judged
  const { protection = '', isGone } = finding
  const named = (name: string): EffectChange => ({
    subject: `host ${hostname}`,
    question: `${pathOf(old.rule ?? now.rule)}: ${name}`,
    ...evidenceOf(judged),
    ...(isGone && { after: 'none' }),
    witness,
  })
  const kept = new Set(writtenGuards(after, now).map(({ name }) => name))
  const removed = writtenGuards(before, old)
    .filter(({ name }) => !kept.has(name) && mayProvide(name, protection))
    .map(({ name, text = 'applies' }) => ({ ...named(name), before: text, after: 'none' }))
  const isNamedElsewhere = removed.length > 0 || isOfSimulatedRoute(judged)
  return isNamedElsewhere && !alwaysNamed.includes(protection) ? removed : [named(protection), ...removed]
}

/** Whether the request is simulated on both sides, and a route takes it on either. */
export function isOfSimulatedRoute({ old, now }: JudgedRequest): boolean {
  const rules = [old.rule, now.rule]
  return rules.some((rule) => rule?.isRoute) && !rules.some((rule) => rule?.isBySpecification)
}

/** The path by which an entry names a rule. */
export function pathOf(rule: AnsweringRule | undefined): string {
  return (rule?.path ?? '/').replace(/(.)\/$/, '$1')
}

/** The rules that take a request on the two sides. */
export function sourcesOf({ old, now }: JudgedRequest): readonly string[] {
  return [...new Set([old, now].flatMap(({ rule }) => rule?.source ?? []))]
}

function evidenceOf(judged: JudgedRequest): Pick<EffectChange, 'before' | 'after' | 'curl' | 'because' | 'url'> {
  const { protection, before, after, show } = judged.finding
  const { url, curl } = printRequest(judged.request)
  const fromAddress = protection === 'source ranges' ? `${curl}  # from ${judged.client.address}` : curl
  return { before, after, curl: show?.(curl) ?? fromAddress, because: sourcesOf(judged), url }
}

const alwaysNamed = ['source ranges', 'TLS']

const providers = new Map([
  ['basic authentication', /auth-(?:type|secret)/],
  ['external authentication', /auth-url|^filter ExternalAuth$/],
  ['client certificate', /auth-tls-/],
  ['source ranges', /denylist-|denial of/],
])

/** The ConfigMap of a filter can hold any protection. */
function mayProvide(guardName: string, protection: string): boolean {
  return guardName.startsWith('filter ConfigMap ') || providers.get(protection)?.test(guardName) === true
}

function writtenGuards(input: Input, { objects = [], rule }: Answer): readonly Guard[] {
  return objects.flatMap((ref) => {
    if (ref.kind === 'Ingress')
      return annotatedProtections(input.snapshot.ingresses.get(ref.name, ref.namespace) ?? {}).guards
    if (ref.kind.endsWith('Route') && rule?.index !== undefined) return filterGuards(input, ref, rule.index)
    if (ref.kind !== 'Gateway') return []
    const { authentication, denied } = gatewayPlace(input, ref)
    return [
      ...authentication.map((key) => ({ name: `${key} of the Gateway` })),
      ...denied.map((range) => ({ name: `the Gateway's denial of ${range}` })),
    ]
  })
}
