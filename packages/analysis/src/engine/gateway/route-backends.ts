// Follows a Gateway API route rule to its backends for `explain`, taking weights and ReferenceGrants into account.

import { type ObjectRef, printPercent } from '@kubewire/kube-model'
import {
  type GatewaySnapshot,
  gatewayGroup,
  type ResolvedRoute,
  type ResolvedRule,
  type RouteRule,
} from '@kubewire/kube-model/gateway'
import { isStreamRouteKind } from '@kubewire/kube-model/internal/gateway'
import { invalidField, missingObject, unsimulated } from '../../cluster/doubt-reason.ts'
import { placeholderFix } from '../../input/repository-files.ts'
import { backendRefsWithWeight } from '../../input/served-routes.ts'
import {
  caRefsOf,
  extensionRefsOf,
  findMissingReference,
  quotesSecretVariable,
} from '../../input/settings-references.ts'
import type { FlowEnd } from '../../policy/network-policy.ts'
import { type ExplainContext, missingObjectHop } from '../explain-context.ts'
import { failingHop, type Hop, needing, unknownHop } from '../hop.ts'
import { continueAfter, nextStep, type StepPlan, splitTraffic } from '../plan.ts'
import { printBackendNeed } from '../web/backend-hop.ts'
import { keepChosenBackend, routeBackendId } from '../web/chosen-backend.ts'
import type { ParentGateway } from './gateway-checks.ts'

/** Lists the backends that receive traffic, with their percentages if there are several. */
export function printBackendRefs(backendRefs: RouteRule['backendRefs']): string {
  const references = backendRefsWithWeight(backendRefs).map(({ reference }) => reference)
  const total = references.reduce((sum, { weight = 1 }) => sum + weight, 0)
  const share = (weight: number): string => (references.length === 1 ? '' : ` (${printPercent(weight / total)})`)
  return (
    references.map(({ kind = 'Service', name, weight = 1 }) => `${kind} ${name}${share(weight)}`).join(' and ') ||
    'no backend'
  )
}

/** Returns the ID of each backend of these rules that has a positive weight. */
export function listBackendIds({ ref, object }: ResolvedRoute, rules: readonly ResolvedRule[]): readonly string[] {
  return rules.flatMap(({ index }) =>
    backendRefsWithWeight(object.spec?.rules?.[index]?.backendRefs).map(({ reference }) =>
      routeBackendId(ref, isStreamRouteKind(ref.kind) ? undefined : index, reference),
    ),
  )
}

/** Returns a plan that follows every backend of these rules that has a positive weight, and combines the results. */
export function planRouteBackends(
  context: ExplainContext,
  parent: ParentGateway,
  from: FlowEnd,
  route: ResolvedRoute,
  rules: readonly ResolvedRule[],
): StepPlan {
  const { ref, object } = route
  const backends = rules.flatMap(({ index, targets }) =>
    // `targets` has the resolved forms of the backendRefs with a positive weight, in the same order.
    backendRefsWithWeight(object.spec?.rules?.[index]?.backendRefs).map(({ reference, refIndex }, targetIndex) => ({
      origin: { object: ref, field: `spec.rules[${index}].backendRefs[${refIndex}]` },
      reference,
      target: targets[targetIndex] ?? targets[0],
      settingRefs: settingRefsOfBackend(context, object.spec?.rules?.[index] ?? {}, reference, ref.namespace),
    })),
  )
  const ids = listBackendIds(route, rules)
  const branches = keepChosenBackend(context, backends, (_, at) => ids[at]).map((backend) =>
    planBackendRef(context, parent, from, backend),
  )
  if (branches.length > 0) return [splitTraffic(branches, 'backends')]
  return [
    failingHop('route', {
      what: 'the rule has no backend with a weight above 0',
      object: ref,
      field: `spec.rules[${rules[0]?.index ?? 0}].backendRefs`,
      fix: 'add a backend, or give one a weight',
    }),
  ]
}

function settingRefsOfBackend(
  { snapshot }: ExplainContext,
  rule: RouteRule,
  reference: RouteBackend['reference'],
  namespace = '',
): readonly ObjectRef[] {
  const authServices = [...(rule.filters ?? []), ...(reference.filters ?? [])].flatMap(({ externalAuth }) => {
    const { kind = 'Service', name, namespace: authNamespace = namespace } = externalAuth?.backendRef ?? {}
    return kind === 'Service' && name ? { kind, name, namespace: authNamespace } : []
  })
  const policies = [...((snapshot as GatewaySnapshot).backendTlsPolicies ?? [])].filter(
    ({ metadata, spec }) =>
      metadata?.namespace === (reference.namespace ?? namespace) &&
      spec?.targetRefs?.some(({ name }) => name === reference.name),
  )
  return [
    ...extensionRefsOf({ ...rule, backendRefs: [reference] }, namespace),
    ...authServices,
    ...policies.flatMap(caRefsOf),
  ]
}

/** One entry of a rule's `backendRefs`. */
interface RouteBackend {
  /** The route, and the path of the entry in it. */
  readonly origin: { readonly object: ObjectRef; readonly field: string }
  /** The entry as in the manifest. */
  readonly reference: NonNullable<RouteRule['backendRefs']>[number]
  /** The result of resolving the entry. Its `failure` says why it is invalid, if it is. */
  readonly target: ResolvedRule['targets'][number] | undefined
  /** The objects that the entry's filters and its Service's BackendTLSPolicy need. */
  readonly settingRefs: readonly ObjectRef[]
}

function planBackendRef(
  context: ExplainContext,
  { nginxModel }: ParentGateway,
  from: FlowEnd,
  { origin, reference, target, settingRefs }: RouteBackend,
): StepPlan {
  const route = origin.object
  const { kind = 'Service', name, namespace = route.namespace ?? '', port } = reference
  // `nginxModel` is set only if Kubewire's own controller serves the Gateway. Another controller may support further
  // kinds.
  if (kind !== 'Service' && nginxModel === undefined)
    return [
      unknownHop('backend', {
        ...origin,
        what: `a backend of kind ${kind} is not evaluated`,
        reason: unsimulated(kind),
        fix: 'try the request',
      }),
    ]
  const service = { kind: 'Service', namespace, name }
  const protocol = route.kind === 'UDPRoute' ? 'UDP' : 'TCP'
  const plan = [
    nextStep('backend', { from, reference: { owner: route, field: origin.field, service, port, protocol } }),
  ]
  if (target?.failure === undefined) return plan
  const problem = { ...origin, what: target.failure }
  if (target.lacksGrant) {
    const need = `a grant from ${route.kind}s of ${route.namespace} to ${printBackendNeed({ service, port, protocol })}`
    return [needing(missingGrantHop(context, problem, service), need)]
  }
  if (quotesSecretVariable(target.failure, context.snapshot, settingRefs))
    return [unknownHop('route', { ...problem, reason: invalidField(origin.field), fix: placeholderFix }), ...plan]
  const missing = findMissingReference(context.snapshot, settingRefs)
  if (nginxModel !== undefined && missing !== undefined && !context.inputHasAll(missing.kind, missing.namespace))
    return [missingObjectHop(context, 'route', missing, { fix: `create the ${missing.kind}` }), ...plan]
  // The target is known to fail, but the `backend` step gives a more precise cause for a missing Service or port. So
  // run it first, and report the known failure only if its first hop succeeds.
  return [
    continueAfter(plan, (hops) =>
      hops[0]?.verdict === 'reaches' ? [failingHop('route', { ...problem, fix: 'correct the rule' })] : hops,
    ),
  ]
}

/** Reports a backend in another namespace that no ReferenceGrant allows, and offers that grant as the fix. */
function missingGrantHop(
  context: ExplainContext,
  problem: RouteBackend['origin'] & { readonly what: string },
  { namespace, name }: { readonly namespace: string; readonly name: string },
): Hop {
  const route = problem.object
  // The grant counts as missing if the input has all ReferenceGrants of the namespace. It also does if manifest files
  // define the Service, because they would probably define its grant too.
  const isServiceInFiles = !context.input.isCluster && context.snapshot.services.get(name, namespace) !== undefined
  const isCertain = context.inputHasAll('ReferenceGrant', namespace) || isServiceInFiles
  const fix = `add a ReferenceGrant in namespace ${namespace} from ${route.kind}s of namespace ${route.namespace} to Service ${name}`
  const grant = {
    apiVersion: `${gatewayGroup}/v1beta1`,
    kind: 'ReferenceGrant',
    metadata: { namespace, name: 'added-by-the-fix' },
    spec: {
      from: [{ group: gatewayGroup, kind: route.kind, namespace: route.namespace }],
      to: [{ group: '', kind: 'Service', name }],
    },
  }
  // `explain` applies each of `candidateFixes` in memory, to verify the fix before it suggests it.
  return (isCertain ? failingHop : unknownHop)('route', {
    ...problem,
    reason: missingObject({ kind: 'ReferenceGrant', namespace }),
    fix,
    candidateFixes: [{ instruction: fix, changedObject: grant }],
  })
}
