// Which protections of a request are gone or weaker, and how a client would notice.

import { type Cidr, contains, ipOf, parseCidrSloppy, parseIp } from '@kubewire/kube-model'
import type { Protections } from '@kubewire/nginx-gen/gateway'

/** One protection. */
export interface LostProtection {
  readonly name: string
  readonly before: string
  readonly after: string
  /** Turns the `curl` line of the request into one that shows the loss. */
  readonly show?: (curl: string) => string
}

/** A client on the internet. */
export const outsideClient = '192.0.2.99'

const rangeOf = (text: string): Cidr | undefined =>
  parseCidrSloppy(text.includes('/') ? text : `${text}/${text.includes(':') ? 128 : 32}`)

/** Whether the source ranges let this address pass. */
export function admits({ allowed, denied }: Protections, address: string): boolean {
  const ip = parseIp(address)
  const isIn = (ranges: readonly string[]): boolean =>
    ranges.map(rangeOf).some((range) => range && ip && contains(range, ip))
  return !isIn(denied) && (allowed.length === 0 || isIn(allowed))
}

/** An address of each interval into which the ranges divide all addresses. */
export function clientsAround(...all: readonly Protections[]): readonly string[] {
  const ranges = all.flatMap(({ allowed, denied }) => [...allowed, ...denied]).flatMap((text) => rangeOf(text) ?? [])
  const edges = ranges.flatMap(({ family, first, last }) =>
    [first + 1n, first, last + 1n, first - 1n].map(
      (value) => ipOf(family, BigInt.asUintN(family === 4 ? 32 : 128, value)).text,
    ),
  )
  return [outsideClient, ...edges, '2001:db8::99']
}

/** What `old` demands and `now` does not. */
export function lostProtections(old: Protections, now: Protections): readonly LostProtection[] {
  const client =
    old.allowed.length + old.denied.length === 0
      ? undefined
      : clientsAround(old, now).find((one) => !admits(old, one) && admits(now, one))
  const forged = now.authUrl && old.authHeaders.find((name) => !now.authHeaders.includes(name))
  const losses: readonly (LostProtection | false)[] = [
    old.basicAuth !== undefined &&
      old.basicAuth !== now.basicAuth && {
        name: 'basic authentication',
        before: 'answers 401 without a password',
        after: now.basicAuth ? 'uses other passwords, or a Secret that is not in the files' : 'requires no password',
      },
    old.authUrl !== undefined &&
      old.authUrl !== now.authUrl && {
        name: 'external authentication',
        before: `${old.authUrl} decides`,
        after: now.authUrl ? `${now.authUrl} decides` : 'sends no auth subrequest',
      },
    !!forged && {
      name: 'auth-response-headers',
      before: `${forged} comes from the authentication service`,
      after: 'the client can set it',
      show: (curl) => `${curl} -H '${forged}: forged'`,
    },
    client !== undefined && {
      name: 'source ranges',
      before: `answers 403 to ${client}`,
      after: `admits ${client}`,
      show: (curl) => `${curl}  # from ${client}`,
    },
    !old.satisfiesAny &&
      now.satisfiesAny &&
      !!(old.basicAuth ?? old.authUrl ?? old.allowed[0]) && {
        name: 'satisfy',
        before: 'every check must pass',
        after: 'one check suffices',
      },
    ...Object.entries(old.limits).map(
      ([name, limit]) =>
        !(name === 'proxy-body-size' && old.hasDefaultBodyLimit && !now.limits[name]) &&
        limit > 0 &&
        (now.limits[name] || Infinity) > limit &&
        lostLimit(name, limit, now.limits[name]),
    ),
  ]
  return losses.filter((loss) => loss !== false)
}

function lostLimit(annotation: string, limit: number, now: number | undefined): LostProtection {
  const isBody = annotation === 'proxy-body-size'
  const print = (value: number): string => `${annotation} ${value}${isBody ? ' bytes' : ''}`
  return {
    name: isBody ? 'body size limit' : 'rate limit',
    before: print(limit),
    after: now ? print(now) : 'no limit',
    // The default burst is five times the rate.
    show: (curl) =>
      isBody
        ? `head -c ${limit + 1} /dev/zero | ${curl} --data-binary @-`
        : `seq ${10 * limit} | xargs -P 50 -I{} ${curl}`,
  }
}
