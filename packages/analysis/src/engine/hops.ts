// Every hop of a connection, and the loop that follows them. See docs/adding-a-hop.md.
import { backendHop } from './backend-hop.ts'
import { addressHop, namedServiceHop, publicNameHop } from './destination.ts'
import { nameHop } from './dns-hop.ts'
import { endpointHop } from './endpoint-hop.ts'
import type { Hop } from './hop.ts'
import type { Leg, Legs, Plan } from './plan.ts'
import { policyHop } from './policy-hop.ts'
import type { Scene } from './scene.ts'
import { serviceHop } from './service-hop.ts'
import { entranceHop, routeHop } from './web-hops.ts'

/** In the order in which a connection meets them. From `backend`, it meets `service` and the rest again. */
const hops: { readonly [Name in keyof Legs]: (scene: Scene, given: Legs[Name]) => Plan } = {
  /** `svc/NAMESPACE/NAME`: by which of its addresses the client would connect. */
  namedService: namedServiceHop,
  /** The DNS query, the search list and the Corefile. */
  name: nameHop,
  /** A name that the cluster's DNS does not answer: who publishes it. */
  publicName: publicNameHop,
  /** Who has an address. */
  address: addressHop,
  /** From a client to the Pods of an ingress controller or Gateway. */
  entrance: entranceHop,
  /** kube-proxy's rules, and the endpoints. */
  service: serviceHop,
  /** NetworkPolicy. */
  policy: policyHop,
  /** The Pod or address that gets the connection. */
  endpoint: endpointHop,
  /** What a controller does with the request. */
  route: routeHop,
  /** The Service port that a rule names. */
  backend: backendHop,
}

/** Follows a plan until it ends or fails. `onLeg` is called before each hop, depth first. */
export function follow(scene: Scene, plan: Plan, onLeg?: (leg: Leg) => void): readonly Hop[] {
  const path: Hop[] = []
  const ahead = [...plan]
  for (let item = ahead.shift(); item !== undefined; item = ahead.shift()) {
    if ('verdict' in item) path.push(item)
    else if (path.some(endsPath)) break
    else if ('hop' in item) {
      onLeg?.(item)
      ahead.unshift(...take(scene, item))
    } else ahead.unshift(...item.join(item.branches.map((branch) => follow(scene, branch, onLeg))))
  }
  return path
}

function take<Name extends keyof Legs>(scene: Scene, { hop, given }: Leg<Name>): Plan {
  return hops[hop](scene, given)
}

/** Policies that deny the DNS query often deny the connection too, so that path goes on. */
function endsPath({ verdict, stage, cause }: Hop): boolean {
  return verdict === 'fails' && !(stage === 'dns' && cause?.object?.kind === 'NetworkPolicy')
}
