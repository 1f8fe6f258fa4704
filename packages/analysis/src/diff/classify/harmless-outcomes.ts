// The changes of a sample request's answer that need no review. Any other change does, so a new one needs no entry.

import { type AccessAnswer, mayBeAdmitted } from '../evaluate/answer.ts'
import { hasDetailChanged } from './compare-guards.ts'

/** A change that `classifyDifference` lists under `changes`, and that passes if it loses no detail. */
interface HarmlessOutcome {
  readonly outcome: string
  matches(before: AccessAnswer, after: AccessAnswer): boolean
}

export const harmlessOutcomes: readonly HarmlessOutcome[] = [
  {
    outcome: 'A client that got in over HTTP is sent to HTTPS on the default port, or may now use HTTPS too',
    matches: (before, after) => mayBeAdmitted(before) !== mayBeAdmitted(after) && after.location === undefined,
  },
  {
    outcome:
      "A request that got an error, or the controller's own answer for an unknown host, gets an error or a redirect",
    matches: (before) =>
      !mayBeAdmitted(before) &&
      before.redirect === undefined &&
      (before.rule === undefined || (before.status ?? 400) >= 400),
  },
  {
    // Any other loss of this redirect is `cut`.
    outcome:
      'A redirect to HTTPS disappears, if no rule had the path, the client is denied, or the Gateway is not in the files',
    matches: (before, after) => before.redirect === 'https' && after.redirect === undefined,
  },
  {
    outcome: 'A redirect keeps its target, or a CORS preflight its status',
    matches: (before, after) =>
      !mayBeAdmitted(before) &&
      before.redirect === after.redirect &&
      before.location === after.location &&
      (before.redirect !== undefined || before.status === after.status),
  },
  {
    outcome: 'A client gets in on both sides, and the protocol to the backend stays the same',
    matches: (before, after) =>
      mayBeAdmitted(before) && before.outcome === after.outcome && protocolOf(before) === protocolOf(after),
  },
]

/** The details that may be changed or lost. A name also covers those below it, as `proxy` does `proxy.readTimeout`. */
export const harmlessDetails: readonly { readonly names: readonly string[]; readonly reason: string }[] = [
  {
    names: ['affinity', 'balancing', 'mirror', 'mirrors', 'error-handling', 'proxy', 'external-auth', 'TLS Secret'],
    reason: 'The annotation or field that sets them is checked instead. The exception is `external-auth.signin`',
  },
  {
    names: [
      ...['deadline', 'compression', 'proxy-request-buffering', 'proxy-redirect', 'service-upstream'],
      ...['request header connection', 'request header x-forwarded-prefix'],
      ...['response header access-control-max-age', 'response header access-control-expose-headers'],
    ],
    reason: 'They tune how an admitted client is served',
  },
]

const isHarmlessDetail = (name: string): boolean =>
  name !== 'external-auth.signin' && harmlessDetails.some(({ names }) => names.includes(name.replace(/\..*/, '')))

/** Describes each part of a change that is not harmless, such as `now answers 301 to https://example.org/`. */
export function describeChangesToReview(before: AccessAnswer, after: AccessAnswer): readonly string[] {
  // An answer by the specification has no details. A move to or from its controller is checked as a doubt or a class.
  if (
    mayBeAdmitted(before) &&
    mayBeAdmitted(after) &&
    (before.rule?.isEvaluatedFromSpec || after.rule?.isEvaluatedFromSpec)
  )
    return []
  if (!harmlessOutcomes.some(({ matches }) => matches(before, after)))
    return [`now ${after.text}${protocolOf(before) === protocolOf(after) ? '' : ` ${protocolOf(after)}`}`.trim()]
  if (mayBeAdmitted(before) !== mayBeAdmitted(after)) return []
  // The annotation or filter that sets a header is compared as written, where `harmlessValues` can exempt it.
  const isSameObject = before.rule?.servedBy === after.rule?.servedBy
  const lostDetails = Object.entries(before.details ?? {})
    .filter(([name]) => !(isSameObject && /^(?:request|response) header /.test(name)))
    .filter(([name, value]) => value && !isHarmlessDetail(name) && hasDetailChanged(name, before, after))
    .map(([name]) => `${name} is now ${after.details?.[name] || 'not set'}`)
  const [oldCors, newCors] = [before, after].map(({ guards }) => guards?.find(({ name }) => name === 'CORS'))
  const isCorsNarrowed = (newCors?.permissiveness ?? 0) < (oldCors?.permissiveness ?? 0)
  return isCorsNarrowed ? [...lostDetails, 'CORS allows less'] : lostDetails
}

/** Empty unless a simulated controller proxies the request. */
function protocolOf({ details, guards }: AccessAnswer): string {
  const usesTls = guards?.some(({ name }) => name === 'TLS to the backend')
  return details?.['protocol'] ? `over ${details['protocol']}${usesTls ? ' with TLS' : ''}` : ''
}
