// Parses the annotations `affinity` and `session-cookie-*`, which pin a client to one endpoint with a cookie.
// Source: ingress-nginx 1.15 annotations/sessionaffinity.

import type { ValueParser } from '../../language/values/value-parser.ts'
import { anyLine, basicChars, flag, oneOf, url } from '../../language/values/values.ts'
import { defineAnnotation } from '../model/annotation.ts'
import type { CookieAffinity } from '../model/backend.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'

/** The affinity settings of one Ingress. read/translate/backends.ts merges those of Ingresses that share a backend. */
export interface AffinitySettings {
  readonly isOn: boolean
  readonly mode: CookieAffinity['mode'] | undefined
  readonly canaryBehavior: 'sticky' | 'legacy'
  readonly cookie: Omit<CookieAffinity, 'mode' | 'locations'>
}

// COMPAT: the regex of ingress-nginx anchors `0` only at the start and other numbers only at the end, so it accepts
// some text that is not a number. This parser accepts only integers.
const seconds: ValueParser<number> = {
  expected: 'a number of seconds',
  parse: (text) => (/^(?:0|-?[1-9][0-9]{0,9})$/.test(text) ? Number(text) : undefined),
}

const cookieName: ValueParser<string> = {
  expected: 'a cookie name',
  parse: (text) => (/^[A-Za-z0-9._~-]+$/.test(text) ? text : undefined),
}

// The fields of an annotation's definition (read/model/annotation.ts has all of them):
// - `invalid`: the effect of a malformed value: `ignore` it.
// - `access`: `harmless` if a change cannot affect who is admitted; otherwise, whether `kubewire diff` simulates it.
// - `risk`: the Ingress is rejected if this is above the ConfigMap's `annotations-risk-level`.
// - `fallback` (the default), `tier` (1 is common, 3 is rare) and `gatewayApi` (the Gateway API equivalent, or empty)
//   are documentation.
const common = { group: 'balancing', scope: 'ingress', invalid: 'ignore' } as const

const affinityType = defineAnnotation({
  ...common,
  names: ['affinity'],
  access: 'harmless',
  risk: 'Low',
  value: oneOf(['cookie']),
  fallback: 'no affinity',
  summary: 'set to cookie for session affinity',
  tier: 1,
})

const affinityMode = defineAnnotation({
  ...common,
  names: ['affinity-mode'],
  access: 'harmless',
  risk: 'Medium',
  value: oneOf(['balanced', 'persistent']),
  fallback: 'balanced',
  summary: 'whether sessions move when endpoints are added',
  tier: 2,
})

const canaryBehavior = defineAnnotation({
  ...common,
  names: ['affinity-canary-behavior'],
  access: 'harmless',
  risk: 'Low',
  value: oneOf(['sticky', 'legacy']),
  fallback: 'sticky',
  summary: 'whether a client stays on the canary',
  tier: 3,
})

const sessionCookieName = defineAnnotation({
  ...common,
  names: ['session-cookie-name'],
  access: 'harmless',
  risk: 'Medium',
  value: cookieName,
  fallback: 'INGRESSCOOKIE',
  summary: 'name of the affinity cookie',
  tier: 1,
})

const sessionCookieSecure = defineAnnotation({
  ...common,
  names: ['session-cookie-secure'],
  access: 'harmless',
  risk: 'Low',
  value: flag,
  fallback: 'as the scheme of the request',
  summary: 'sets Secure on the cookie',
  tier: 2,
})

const sessionCookieExpires = defineAnnotation({
  ...common,
  names: ['session-cookie-expires'],
  access: 'harmless',
  risk: 'Medium',
  value: seconds,
  fallback: 'a session cookie',
  summary: 'Expires of the cookie, seconds from now',
  tier: 2,
})

const sessionCookieMaxAge = defineAnnotation({
  ...common,
  names: ['session-cookie-max-age'],
  access: 'harmless',
  risk: 'Medium',
  value: seconds,
  fallback: 'a session cookie',
  summary: 'Max-Age of the cookie, seconds',
  tier: 1,
})

const sessionCookiePath = defineAnnotation({
  ...common,
  names: ['session-cookie-path'],
  access: 'harmless',
  risk: 'Medium',
  // The `unvalidated` parser applies with `--enable-annotation-validation=false`.
  value: { ...url, unvalidated: anyLine },
  fallback: 'the rule path',
  summary: 'Path of the cookie; needed with use-regex',
  tier: 2,
})

const sessionCookieDomain = defineAnnotation({
  ...common,
  names: ['session-cookie-domain'],
  access: 'harmless',
  risk: 'Medium',
  value: basicChars,
  fallback: 'no Domain',
  summary: 'Domain of the cookie',
  tier: 3,
})

const sessionCookieSameSite = defineAnnotation({
  ...common,
  names: ['session-cookie-samesite'],
  access: 'harmless',
  risk: 'Low',
  value: {
    expected: 'None, Lax or Strict',
    parse: (text) => (/^(?:none|lax|strict)$/i.test(text) ? text : undefined),
  },
  fallback: 'no SameSite',
  summary: 'SameSite of the cookie; other spellings than None, Lax and Strict are ignored',
  tier: 2,
})

const conditionalSameSiteNone = defineAnnotation({
  ...common,
  names: ['session-cookie-conditional-samesite-none'],
  access: 'harmless',
  risk: 'Low',
  value: flag,
  fallback: 'false',
  summary: 'omits SameSite=None for browsers that do not support it',
  tier: 3,
})

const changeOnFailure = defineAnnotation({
  ...common,
  names: ['session-cookie-change-on-failure'],
  access: 'harmless',
  risk: 'Low',
  value: flag,
  fallback: 'false',
  summary: 'gives a new endpoint and cookie after a failed try',
  tier: 2,
})

/**
 * The annotation family for cookie affinity. It renders no directives, because the Lua balancer applies the settings.
 */
export const affinity: BuiltInFamily<AffinitySettings> = {
  name: 'affinity',
  annotations: [
    affinityType,
    affinityMode,
    canaryBehavior,
    sessionCookieName,
    sessionCookieSecure,
    sessionCookieExpires,
    sessionCookieMaxAge,
    sessionCookiePath,
    sessionCookieDomain,
    sessionCookieSameSite,
    conditionalSameSiteNone,
    changeOnFailure,
  ],
  // The Gateway API equivalent of these annotations. ingress-ts is this controller.
  gatewayApi: 'HTTPRoute: an ExtensionRef of ingress-ts',
  changesBackends: ({ isOn, mode }) => isOn || mode !== undefined,
  // Affinity adds no access control or limit.
  protections: () => ({}),
  resolve: (read) => ({
    isOn: read(affinityType) === 'cookie',
    mode: read(affinityMode),
    canaryBehavior: read(canaryBehavior) ?? 'sticky',
    cookie: {
      cookieName: read(sessionCookieName) ?? 'INGRESSCOOKIE',
      path: read(sessionCookiePath),
      domain: read(sessionCookieDomain),
      sameSite: exactSameSite(read(sessionCookieSameSite)),
      conditionalSameSiteNone: read(conditionalSameSiteNone) ?? false,
      // `false` counts as unset: the cookie is then Secure only on HTTPS connections.
      secure: read(sessionCookieSecure) || undefined,
      expiresSeconds: read(sessionCookieExpires),
      maxAgeSeconds: read(sessionCookieMaxAge),
      changeOnFailure: read(changeOnFailure) ?? false,
    },
  }),
}

/**
 * COMPAT: ingress-nginx accepts the annotation in any letter case, but its cookie library writes only these exact
 * spellings (`bake` in lua-resty-cookie).
 */
function exactSameSite(text: string | undefined): string | undefined {
  return text === 'None' || text === 'Lax' || text === 'Strict' ? text : undefined
}
