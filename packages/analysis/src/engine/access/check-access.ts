// Evaluates the logins and source ranges of one simulated request, for an Ingress and for a route alike.

import { keyOf, type ObjectRef, parseIp } from '@kubewire/kube-model'
import type { Model } from '@kubewire/nginx-gen'
import type { GatewayTrace } from '@kubewire/nginx-gen/gateway'
import {
  addressRulesOf,
  type RequestBranch,
  simulateController,
  simulateIngressesOnly,
} from '@kubewire/nginx-gen/internal'
import { missingSetting } from '../../cluster/doubt-reason.ts'
import type { ExplainContext } from '../explain-context.ts'
import { type Hop, type HopProblem, unknownHop } from '../hop.ts'
import type { WebRequest } from '../web/web-request.ts'
import { accessControlHops, addSnatWarning, type FieldLocator, prepareSimulation } from './access-hops.ts'
import { extractAccessControls, type RequestAccessControls } from './auth-requirements.ts'
import { authServiceHop } from './auth-service-hop.ts'
import { type AddressCheck, doubtIfBypassable, trustSettingOf } from './bypass.ts'

/** A request, and what the simulated nginx does with it. */
export interface SimulatedAccess {
  readonly model: Model
  readonly request: WebRequest
  readonly branch: RequestBranch
  /** How a Gateway routed the request. Absent for an Ingress. */
  readonly gatewayTrace?: GatewayTrace | undefined
}

/** Returns the access controls of a request, and the hops at which they deny the client or might. */
export function checkAccess(
  context: ExplainContext,
  simulated: SimulatedAccess,
  fieldOf: FieldLocator,
): { readonly access: RequestAccessControls; readonly hops: readonly Hop[] } {
  const { model, request, branch, gatewayTrace } = simulated
  const gateway: ObjectRef | undefined = gatewayTrace?.port.gateway
  const access = extractAccessControls(model, request, branch, gatewayTrace)
  addSnatWarning(context, model, access, gateway)
  const hops = accessControlHops(access, branch.decision, request, fieldOf).map((hop) => {
    const dependsOnAddress = hop.verdict === 'fails' && (hop.ranges !== undefined || access.satisfiesAny)
    if (!dependsOnAddress) return hop
    const denial = hop.ranges ? hop : { ...hop, exemptRanges: access.protections.allowed }
    return doubtIfBypassable(context, denial, request, addressCheckOf(simulated, access, hop))
  })
  const url = fieldOf('external authentication')
  const signIn = { ...url, field: url.field?.replace('auth-url', 'auth-signin') ?? '' }
  const authHop = authServiceHop(context, model, access, request, { url, signIn }, gateway)
  // nginx checks the client's address before it sends the auth subrequest, so keep the hops about source `ranges`.
  return { access, hops: authHop ? [...hops.filter(({ ranges }) => ranges !== undefined), authHop] : hops }
}

/** Describes the check behind a failing hop. It simulates the request again for each other address. */
function addressCheckOf(
  { model, request, branch, gatewayTrace }: SimulatedAccess,
  { protections }: RequestAccessControls,
  denial: Hop,
): AddressCheck {
  const port = gatewayTrace?.port
  const admits = (address: string, proxyAddress?: string): boolean => {
    const sent = { ...request, clientIp: parseIp(address), ...(proxyAddress && { proxyAddress }) }
    const [prepared, { port: listenerPort, ...toIngress }] = prepareSimulation(model, sent, 'assumed')
    const { branches, gatewayTrace: otherTrace } = port
      ? simulateController(
          prepared,
          { ...toIngress, port: listenerPort ?? port.port },
          keyOf({ metadata: port.gateway }),
        )
      : { branches: [simulateIngressesOnly(prepared, toIngress)], gatewayTrace: undefined }
    const other = branches[gatewayTrace?.branches.findIndex(({ trace }) => trace === branch.trace) ?? 0] ?? branch
    const hops = accessControlHops(
      extractAccessControls(model, sent, other, otherTrace),
      other.decision,
      sent,
      () => ({}),
    )
    // A login that remains gets a hop of its own.
    return hops.every(({ ranges }) => denial.ranges !== undefined && ranges === undefined)
  }
  return {
    model,
    rules: addressRulesOf(model, port, branch.trace),
    lists: [protections.allowed, protections.denied],
    trustSetting: port && trustSettingOf(port),
    admits,
  }
}

/** Returns the hop for a login, if the client's credentials are not known. */
export function unknownCredentialsHop(origin: Pick<HopProblem, 'object' | 'field'>): Hop {
  const reason = missingSetting({ name: 'credentials' })
  return unknownHop('route', { ...origin, what: "the client's credentials decide", reason, needsLogin: true })
}
