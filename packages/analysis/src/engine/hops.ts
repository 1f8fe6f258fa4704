// The main loop of `explain`, which simulates a connection through the cluster to show whether and why it works.
// A *step* is a function that simulates one part of the path, such as DNS or kube-proxy. A *hop* is a result that is
// reported to the user, with a verdict such as `fails`. Each step returns a `Plan`: the hops that it produced, and the
// steps to run next. Despite their names, the imported `…Hop` functions are steps. See docs/adding-a-hop.md.
import { backendHop } from './backend-hop.ts'
import { addressHop, namedServiceHop, publicNameHop } from './destination.ts'
import { nameHop } from './dns-hop.ts'
import { endpointHop } from './endpoint-hop.ts'
import type { ExplainContext } from './explain-context.ts'
import type { Hop } from './hop.ts'
import type { PendingStep, Plan, StepInputs } from './plan.ts'
import { policyHop } from './policy-hop.ts'
import { serviceHop } from './service-hop.ts'
import { entryPointHop, routeHop } from './web-hops.ts'

/**
 * The steps, in the order in which a connection reaches them. After `backend`, the connection goes through `service`
 * and the later steps again.
 */
const stepHandlers: {
  readonly [Name in keyof StepInputs]: (context: ExplainContext, stepInput: StepInputs[Name]) => Plan
} = {
  /** Chooses the address that the client would use for `svc/NAMESPACE/NAME`. */
  namedService: namedServiceHop,
  /** Evaluates the DNS query, the search list and the Corefile. */
  name: nameHop,
  /** For a name that the cluster DNS does not answer, finds the Ingress class, Gateway or Service that publishes it. */
  publicName: publicNameHop,
  /** Finds the Service, node port, controller or Pod that an IP address belongs to. */
  address: addressHop,
  /**
   * Follows the connection to the Pods of an ingress controller or Gateway, through its load balancer if it has one.
   */
  entryPoint: entryPointHop,
  /** Applies kube-proxy's rules, and finds the endpoints. */
  service: serviceHop,
  /** Applies NetworkPolicy. */
  policy: policyHop,
  /** Checks the Pod or address that receives the connection. */
  endpoint: endpointHop,
  /** Routes the request in the controller. */
  route: routeHop,
  /** Resolves the Service port that a rule refers to. */
  backend: backendHop,
}

/** Runs a plan depth first until it ends or fails, and returns the hops. `onStep` is called before each step. */
export function follow(context: ExplainContext, plan: Plan, onStep?: (step: PendingStep) => void): readonly Hop[] {
  const path: Hop[] = []
  const pending = [...plan]
  for (let item = pending.shift(); item !== undefined; item = pending.shift()) {
    // A plan item is a finished hop, a step to run (its `hop` field is a key of `stepHandlers`), or a fork. A fork has
    // branches, such as one for each endpoint, and its `join` combines their hops into the rest of the plan. After a
    // failure, finished hops are still reported, but the loop stops at the next step or fork.
    if ('verdict' in item) path.push(item)
    else if (path.some(endsPath)) break
    else if ('hop' in item) {
      onStep?.(item)
      pending.unshift(...runStep(context, item))
    } else pending.unshift(...item.join(item.branches.map((branch) => follow(context, branch, onStep))))
  }
  return path
}

function runStep<Name extends keyof StepInputs>(context: ExplainContext, { hop, stepInput }: PendingStep<Name>): Plan {
  return stepHandlers[hop](context, stepInput)
}

/**
 * Reports whether a hop ends the path. A DNS query that a NetworkPolicy denies does not, because the same policies
 * often deny the connection too, and both need fixing.
 */
function endsPath({ verdict, stage, cause }: Hop): boolean {
  const isDeniedDnsQuery = stage === 'dns' && cause?.object?.kind === 'NetworkPolicy'
  return verdict === 'fails' && !isDeniedDnsQuery
}
