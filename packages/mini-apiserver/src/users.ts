// Authentication by bearer token, and a fixed authorization policy. The administrator may do everything. Other users
// may only read health, version and discovery, and create reviews of themselves, as `kubectl auth can-i` does.
// Anonymous users may only read health and version.

/** The identity of a requester. */
export interface User {
  readonly name: string
  readonly groups: readonly string[]
  readonly isAdmin: boolean
}

/** Maps bearer tokens to their users. */
export type UsersByToken = ReadonlyMap<string, User>

const authenticatedGroup = 'system:authenticated'

/** The administrator, who may do everything. */
export const admin: User = { name: 'admin', groups: ['system:masters', authenticatedGroup], isAdmin: true }

/** Returns an authenticated user who is not an administrator. */
export function unprivilegedUser(name: string): User {
  return { name, groups: [authenticatedGroup], isAdmin: false }
}

const anonymous: User = { name: 'system:anonymous', groups: ['system:unauthenticated'], isAdmin: false }

/**
 * Returns the user of a request, or `undefined` if its token is unknown.
 *
 * @param authorization - the request's `Authorization` header
 * @param treatsAnonymousAsAdmin - treats a request without a token as the administrator's instead of as anonymous. It
 * is set when the server uses plain HTTP, over which Kubernetes clients send no token.
 */
export function authenticate(
  authorization: string | undefined,
  tokens: UsersByToken,
  treatsAnonymousAsAdmin: boolean,
): User | undefined {
  const token = /^Bearer\s+(.*)$/i.exec(authorization ?? '')?.[1]
  if (token === undefined) return treatsAnonymousAsAdmin ? admin : anonymous
  return tokens.get(token.trim())
}

const publicPaths = new Set(['/healthz', '/livez', '/readyz', '/version'])
const discoveryPaths = /^\/(api|apis|openapi)(\/|$)/
const selfReviews = new Set(['selfsubjectaccessreviews', 'selfsubjectreviews', 'selfsubjectrulesreviews'])

/** Reports whether a user may access a non-resource path. */
export function mayReadPath(user: User, path: string): boolean {
  // A single health check, such as `/healthz/ping`, counts as its parent path.
  const basePath = path.replace(/^(\/(?:healthz|livez|readyz)).*/, '$1')
  if (user.isAdmin || publicPaths.has(basePath)) return true
  return user.groups.includes(authenticatedGroup) && discoveryPaths.test(path)
}

/** Reports whether a user may use a verb on a resource. */
export function mayUseResource(user: User, verb: string, plural: string): boolean {
  const createsSelfReview = verb === 'create' && selfReviews.has(plural)
  return user.isAdmin || (createsSelfReview && user.groups.includes(authenticatedGroup))
}
