// The main loop of `explain`, which simulates a connection through the cluster to show whether and why it works. A
// *step* is a function that simulates one part of the path, such as DNS or kube-proxy. Each step returns a `StepPlan`:
// the hops that it produced, and the steps to run next. See docs/development/adding-a-hop.md.

import { runDnsStep } from './dns/dns-hop.ts'
import { runPublicNameStep } from './dns/public-name-step.ts'
import type { ExplainContext } from './explain-context.ts'
import type { Hop } from './hop.ts'
import type { PendingStep, StepInputs, StepPlan } from './plan.ts'
import { runPolicyStep } from './policy/policy-hop.ts'
import { runAddressStep } from './service/address-step.ts'
import { runEndpointStep } from './service/endpoint-hop.ts'
import { runNamedServiceStep } from './service/named-service-step.ts'
import { runServiceStep } from './service/service-hop.ts'
import { backendHop } from './web/backend-hop.ts'
import { runEntryPointStep, runRouteStep } from './web/web-hops.ts'

/**
 * The steps, in the order in which a connection reaches them. After `backend`, the connection goes through `service`
 * and the later steps again.
 */
const stepHandlers: {
  readonly [Name in keyof StepInputs]: (context: ExplainContext, stepInput: StepInputs[Name]) => StepPlan
} = {
  /** Chooses the address that the client would use for `svc/NAMESPACE/NAME`. */
  namedService: runNamedServiceStep,
  /** Evaluates the DNS query, the search list and the Corefile. */
  name: runDnsStep,
  /** For a name that the cluster DNS does not answer, finds the Ingress class, Gateway or Service that publishes it. */
  publicName: runPublicNameStep,
  /** Finds the Service, node port, controller or Pod that an IP address belongs to. */
  address: runAddressStep,
  /**
   * Follows the connection to the Pods of an ingress controller or Gateway, through its load balancer if it has one.
   */
  entryPoint: runEntryPointStep,
  /** Applies kube-proxy's rules, and finds the endpoints. */
  service: runServiceStep,
  /** Applies NetworkPolicy. */
  policy: runPolicyStep,
  /** Checks the Pod or address that receives the connection. */
  endpoint: runEndpointStep,
  /** Routes the request in the controller. */
  route: runRouteStep,
  /** Resolves the Service port that a rule refers to. */
  backend: backendHop,
}

/** Runs a plan depth first until it ends or fails, and returns the hops. `onStep` is called before each step. */
export function runPlan(context: ExplainContext, plan: StepPlan, onStep?: (step: PendingStep) => void): readonly Hop[] {
  const path: Hop[] = []
  const pending = [...plan]
  for (let item = pending.shift(); item !== undefined; item = pending.shift()) {
    // A plan item is a finished hop, a step to run, or a fork. A fork has branches, such as one for each endpoint, and
    // its `join` combines their hops into the rest of the plan. After a failure, finished hops are still reported, but
    // the loop stops at the next step or fork.
    if ('verdict' in item) path.push(item)
    else if (path.some(endsPath)) break
    else if ('stepName' in item) {
      onStep?.(item)
      pending.unshift(...runStep(context, item))
    } else pending.unshift(...item.join(item.branches.map((branch) => runPlan(context, branch, onStep))))
  }
  return path
}

function runStep<Name extends keyof StepInputs>(
  context: ExplainContext,
  { stepName, stepInput }: PendingStep<Name>,
): StepPlan {
  return stepHandlers[stepName](context, stepInput)
}

/**
 * Reports whether a hop ends the path. A DNS query that a NetworkPolicy denies does not, because the same policies
 * often deny the connection too, and both need fixing.
 */
function endsPath({ verdict, stage, cause }: Hop): boolean {
  const isDeniedDnsQuery = stage === 'dns' && cause?.object?.kind === 'NetworkPolicy'
  return verdict === 'fails' && !isDeniedDnsQuery
}
