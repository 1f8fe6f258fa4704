// Parses and renders the annotations for basic authentication: `auth-type`, `auth-secret`, `auth-secret-type` and
// `auth-realm`. They fail closed: if the Secret is missing or unusable, the paths of the Ingress return 503.
// Source: ingress-nginx 1.15 annotations/auth.

import { decodeBase64 } from '../../language/encoding/base64.ts'
import { hashText } from '../../language/encoding/hash.ts'
import { directive, literal, word } from '../../language/syntax/node.ts'
import { basicCharsWithSpace, objectName, oneOf } from '../../language/values/values.ts'
import { resourceLimits } from '../flags/budgets.ts'
import { defineAnnotation, parseObjectReference, type ResolveContext } from '../model/annotation.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'
import { at, markPerRoute } from '../model/placed-output.ts'
import { isHashTooCostly } from './password-cost.ts'
import { crossNamespaceError, missingObjectError, unresolvedVariableError } from './reference-errors.ts'

/** The basic authentication of a location. */
export interface BasicAuth {
  readonly realm: string
  /** The name of the generated htpasswd file. */
  readonly file: string
  /**
   * Whether authentication is required even on the paths that the ConfigMap's `no-auth-locations` exempts. It is set
   * when a Gateway imposes authentication on its routes.
   */
  readonly isMandatory?: boolean
}

// The fields of an annotation's definition (read/model/annotation.ts has all of them):
// - `invalid`: the effect of a malformed value: `refuse` the whole Ingress, or `deny` its paths with 503.
// - `access`: `harmless` if a change cannot affect who is admitted; otherwise, whether `kubewire diff` simulates it.
// - `protective`: the annotation restricts access.
// - `risk`: the Ingress is rejected if this is above the ConfigMap's `annotations-risk-level`.
// - `fallback` (the default), `tier` (1 is common, 3 is rare) and `gatewayApi` (the Gateway API equivalent, or empty)
//   are documentation.
const authType = defineAnnotation({
  names: ['auth-type'],
  access: 'simulated',
  protective: true,
  group: 'access',
  scope: 'location',
  risk: 'Low',
  value: oneOf(['basic', 'digest']),
  invalid: 'refuse',
  fallback: 'no basic authentication',
  summary: 'enables basic authentication; digest is not supported and answers 503',
  tier: 1,
})

const authSecret = defineAnnotation({
  names: ['auth-secret'],
  access: 'simulated',
  protective: true,
  group: 'access',
  scope: 'location',
  risk: 'Medium',
  value: objectName,
  invalid: 'deny',
  fallback: 'none; required with auth-type',
  summary: 'Secret with the htpasswd entries',
  tier: 1,
})

const authSecretType = defineAnnotation({
  names: ['auth-secret-type'],
  access: 'simulated',
  protective: true,
  group: 'access',
  scope: 'location',
  risk: 'Low',
  value: oneOf(['auth-file', 'auth-map']),
  invalid: 'refuse',
  fallback: 'auth-file',
  summary: 'auth-file: key auth holds lines; auth-map: each key is a user',
  tier: 2,
})

const authRealm = defineAnnotation({
  names: ['auth-realm'],
  access: 'harmless',
  group: 'access',
  scope: 'location',
  risk: 'Medium',
  value: basicCharsWithSpace,
  invalid: 'refuse',
  fallback: 'empty',
  summary: 'realm that browsers show',
  tier: 1,
})

/**
 * The four annotations as one group. `resolve` turns them into a `BasicAuth`, or `undefined` if the Ingress does not
 * use them or its paths are denied. `render` turns that value into the directives of a location.
 */
export const basicAuth: BuiltInFamily<BasicAuth | undefined> = {
  name: 'basic-auth',
  annotations: [authType, authSecret, authSecretType, authRealm],
  gatewayApi: "HTTPRoute: an ExtensionRef of ingress-ts, or the Gateway's parametersRef",
  changesBackends: () => false,
  // `kubewire diff` compares these hashes, of the file and of each entry, to detect a change of the passwords.
  // `isExempt` is true if `no-auth-locations` exempts the rule's path from authentication.
  protections: (value, { isNoAuthLocation, readFile }) => {
    if (value === undefined || (isNoAuthLocation && !value.isMandatory)) return {}
    const text = readFile(value.file)
    const entries = text.split('\n').filter((line) => line.trim() !== '' && !line.startsWith('#'))
    return { basicAuth: hashText(text), passwords: entries.map((line) => hashText(line)) }
  },
  resolve: (read, context) => {
    const type = read(authType)
    if (type === undefined) return undefined
    if (type === 'digest') {
      context.deny(authType, 'digest needs an nginx module that is not available')
      return undefined
    }
    const name = read(authSecret)
    const layout = read(authSecretType) ?? 'auth-file'
    const realm = escapeRealmOff(read(authRealm) ?? '')
    if (name === undefined) {
      // If the annotation is set but invalid, `read` has already denied the paths.
      if (!context.has(authSecret)) context.deny(authSecret, 'auth-type needs auth-secret')
      return undefined
    }
    const content = readPasswordFile(name, layout, context)
    if (content === undefined) return undefined
    return { realm, file: context.addFile('passwd', withoutCostlyHashes(content, context)) }
  },
  render: (value, { location, settings, filePath }) => {
    const isExempt = settings['no-auth-locations'].some((prefix) => location.route.path.startsWith(prefix))
    if (value === undefined || (isExempt && !value.isMandatory)) return []
    // `at` names the section of the location that gets the directives. With dynamic routing, `markPerRoute` lets Lua
    // supply the value through the named nginx variable, so that changing it needs no reload.
    return [
      at(
        'auth',
        directive('auth_basic', markPerRoute('route_realm', literal(value.realm))),
        directive('auth_basic_user_file', markPerRoute('route_passwords', literal(filePath(value.file)))),
      ),
      // An empty value removes the header, so that the backend does not see the password.
      { kind: 'request-header', name: 'Authorization', value: word(''), isDefault: true },
    ]
  },
}

/**
 * Appends a space to the realm `off`. nginx would otherwise disable authentication, even if `off` comes from a
 * variable.
 */
function escapeRealmOff(realm: string): string {
  return realm === 'off' ? 'off ' : realm
}

/**
 * Removes the htpasswd entries that take longer to verify than `--max-password-cost` allows, and warns about them.
 * Verifying a password blocks an nginx worker, which other Ingresses need too.
 */
function withoutCostlyHashes(entries: string, context: ResolveContext): string {
  const { maxPasswordCost = resourceLimits.maxPasswordCost } = context.options
  const lines = entries.split('\n')
  const kept = lines.filter((line) => {
    if (line.startsWith('#')) return true
    const [, hash = ''] = line.split(':')
    return !isHashTooCostly(hash, maxPasswordCost)
  })
  if (kept.length < lines.length)
    context.warn(
      authSecret,
      `${lines.length - kept.length} of its password hashes cost more than bcrypt at ${maxPasswordCost} (--max-password-cost)`,
      'those users cannot sign in',
    )
  return kept.join('\n')
}

/**
 * Returns the contents of the htpasswd file from a Secret. On any error, denies the Ingress's paths and returns
 * `undefined`.
 */
function readPasswordFile(name: string, layout: 'auth-file' | 'auth-map', context: ResolveContext): string | undefined {
  const reference = parseObjectReference(name, context.namespace)
  if (reference.namespace !== context.namespace && !context.settings['allow-cross-namespace-resources']) {
    context.deny(authSecret, crossNamespaceError('Secret', name))
    return undefined
  }
  const secret = context.snapshot.secrets.get(reference.name, reference.namespace)
  if (secret === undefined) {
    context.deny(authSecret, missingObjectError('Secret', name, reference))
    return undefined
  }
  const keys = layout === 'auth-file' ? ['auth'] : Object.keys(secret.data ?? {})
  const unresolved = unresolvedVariableError(name, secret.data, keys)
  if (unresolved !== undefined) {
    context.deny(authSecret, unresolved)
    return undefined
  }
  if (layout === 'auth-file') {
    const text = decodeBase64(secret.data?.['auth'])
    if (text === undefined) context.deny(authSecret, `Secret ${name} has no key "auth"`)
    return text
  }
  const users = Object.entries(secret.data ?? {}).map(([user, hash]) => [user, decodeBase64(hash)?.trimEnd()] as const)
  const areValid = users.every(([user, hash]) => isValidEntry(user, hash))
  if (!areValid) {
    context.deny(authSecret, `Secret ${name} holds a user or password that spans lines`)
    return undefined
  }
  return users
    .map(([user, hash]) => `${user}:${hash}\n`)
    .sort()
    .join('')
}

/** Reports whether a user and hash make exactly one line. A line break would add further users to the file. */
function isValidEntry(user: string, hash: string | undefined): boolean {
  return !/[:\s]/.test(user) && hash !== undefined && !/[\r\n\0]/.test(hash)
}
