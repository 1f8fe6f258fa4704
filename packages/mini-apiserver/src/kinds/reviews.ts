// Defines the review kinds of authentication.k8s.io and authorization.k8s.io, such as TokenReview. Creating one returns
// it with a computed status, and stores nothing.

import { type ApiObject, isObject, type JsonObject, objectAt, textAt, textsAt } from '@kubewire/kube-model/internal/api'
import { mayReadPath, mayUseResource, type User, type UsersByToken } from '../users.ts'
import { type ApiKind, defineKind, type KindDefinition } from './define-kind.ts'

/**
 * Defines a review kind. `statusOf` computes the `status` of the response from the submitted review, the user who sent
 * it, and the server's map of bearer tokens to users.
 */
function defineReviewKind(
  group: string,
  kind: string,
  statusOf: (object: ApiObject, user: User, tokens: UsersByToken) => JsonObject,
  overrides: Partial<KindDefinition> = {},
): ApiKind {
  return defineKind({
    group: `${group}.k8s.io`,
    kind,
    plural: `${kind.toLowerCase()}s`,
    goTypeName: `${group}.${kind}`,
    isNamespaced: false,
    verbs: ['create'],
    answerReview: (object, user, { usersByToken }) => ({ ...object, status: statusOf(object, user, usersByToken) }),
    ...overrides,
  })
}

/**
 * Returns the status of an access review. The server has a fixed policy instead of RBAC: an administrator may do
 * everything, and other authenticated users may only read health, version and discovery, and create self-reviews. Every
 * allowed request gets the same `reason` text, even if the user is not an administrator.
 */
function accessReviewStatus(spec: JsonObject, user: User): JsonObject {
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
function reviewedUser(spec: JsonObject, tokens: UsersByToken): User {
  const name = textAt(spec, 'user')
  const groups = textsAt(spec, 'groups')
  const userWithToken = [...tokens.values()].find((user) => user.name === name)
  return userWithToken ?? { name, groups, isAdmin: groups.includes('system:masters') }
}

function tokenReviewStatus(object: ApiObject, tokens: UsersByToken): JsonObject {
  const user = tokens.get(textAt(objectAt(object, 'spec'), 'token'))
  if (!user) return { user: {}, error: 'invalid bearer token' }
  return { authenticated: true, user: { username: user.name, groups: [...user.groups] } }
}

/** The review kinds, in the order in which discovery lists them. */
export const reviewKinds: readonly ApiKind[] = [
  defineReviewKind('authentication', 'TokenReview', (object, _user, tokens) => tokenReviewStatus(object, tokens)),
  defineReviewKind('authentication', 'SelfSubjectReview', (_object, user) => ({
    userInfo: { username: user.name, groups: [...user.groups] },
  })),
  defineReviewKind('authorization', 'SelfSubjectAccessReview', (object, user) =>
    accessReviewStatus(objectAt(object, 'spec'), user),
  ),
  defineReviewKind('authorization', 'SelfSubjectRulesReview', (_object, user) => ({
    resourceRules: user.isAdmin ? [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'] }] : [],
    nonResourceRules: user.isAdmin ? [{ verbs: ['*'], nonResourceURLs: ['*'] }] : [],
    incomplete: false,
  })),
  defineReviewKind('authorization', 'SubjectAccessReview', (object, _user, tokens) => {
    const spec = objectAt(object, 'spec')
    return accessReviewStatus(spec, reviewedUser(spec, tokens))
  }),
  defineReviewKind(
    'authorization',
    'LocalSubjectAccessReview',
    (object, _user, tokens) => {
      const spec = objectAt(object, 'spec')
      return accessReviewStatus(spec, reviewedUser(spec, tokens))
    },
    { isNamespaced: true },
  ),
]
