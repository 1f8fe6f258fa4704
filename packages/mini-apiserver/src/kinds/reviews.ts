// Defines the review kinds of authentication.k8s.io and authorization.k8s.io, such as TokenReview. Creating one returns
// it with a computed status, and stores nothing.

import { type ApiObject, isObject, type JsonObject, objectAt, textAt, textsAt } from '@kubewire/kube-model/internal/api'
import { mayReadPath, mayUseResource, type Tokens, type User } from '../users.ts'
import { type ApiKind, defineKind, type KindDefinition } from './define-kind.ts'

/**
 * Defines a review kind. `statusOf` computes the `status` of the response from the submitted review, the user who sent
 * it, and the server's map of bearer tokens to users.
 */
function review(
  group: string,
  kind: string,
  statusOf: (object: ApiObject, user: User, tokens: Tokens) => JsonObject,
  overrides: Partial<KindDefinition> = {},
): ApiKind {
  return defineKind({
    group: `${group}.k8s.io`,
    kind,
    plural: `${kind.toLowerCase()}s`,
    type: `${group}.${kind}`,
    isNamespaced: false,
    verbs: ['create'],
    review: (object, user, { tokens }) => ({ ...object, status: statusOf(object, user, tokens) }),
    ...overrides,
  })
}

/**
 * Returns the status of an access review. The server has a fixed policy instead of RBAC: an administrator may do
 * everything, and other authenticated users may only read health, version and discovery, and create self-reviews. Every
 * allowed request gets the same `reason` text, even if the user is not an administrator.
 */
function accessStatus(spec: JsonObject, user: User): JsonObject {
  const resource = spec['resourceAttributes']
  const path = objectAt(spec, 'nonResourceAttributes')
  const allowed = isObject(resource)
    ? mayUseResource(user, textAt(resource, 'verb'), textAt(resource, 'resource'))
    : mayReadPath(user, textAt(path, 'path'))
  return allowed ? { allowed, reason: 'this user may do everything here' } : { allowed }
}

/**
 * Returns the user that a SubjectAccessReview is about. If no token belongs to that name, the user is an
 * administrator only if `spec.groups` includes `system:masters`.
 */
function namedUser(spec: JsonObject, tokens: Tokens): User {
  const name = textAt(spec, 'user')
  const groups = textsAt(spec, 'groups')
  const known = [...tokens.values()].find((user) => user.name === name)
  return known ?? { name, groups, isAdmin: groups.includes('system:masters') }
}

function tokenStatus(object: ApiObject, tokens: Tokens): JsonObject {
  const user = tokens.get(textAt(objectAt(object, 'spec'), 'token'))
  if (!user) return { user: {}, error: 'invalid bearer token' }
  return { authenticated: true, user: { username: user.name, groups: [...user.groups] } }
}

/** The review kinds, in the order in which discovery lists them. */
export const reviewKinds: readonly ApiKind[] = [
  review('authentication', 'TokenReview', (object, _user, tokens) => tokenStatus(object, tokens)),
  review('authentication', 'SelfSubjectReview', (_object, user) => ({
    userInfo: { username: user.name, groups: [...user.groups] },
  })),
  review('authorization', 'SelfSubjectAccessReview', (object, user) => accessStatus(objectAt(object, 'spec'), user)),
  review('authorization', 'SelfSubjectRulesReview', (_object, user) => ({
    resourceRules: user.isAdmin ? [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'] }] : [],
    nonResourceRules: user.isAdmin ? [{ verbs: ['*'], nonResourceURLs: ['*'] }] : [],
    incomplete: false,
  })),
  review('authorization', 'SubjectAccessReview', (object, _user, tokens) => {
    const spec = objectAt(object, 'spec')
    return accessStatus(spec, namedUser(spec, tokens))
  }),
  review(
    'authorization',
    'LocalSubjectAccessReview',
    (object, _user, tokens) => {
      const spec = objectAt(object, 'spec')
      return accessStatus(spec, namedUser(spec, tokens))
    },
    { isNamespaced: true },
  ),
]
