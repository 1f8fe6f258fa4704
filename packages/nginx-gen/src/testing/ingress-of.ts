// `ingressOf`, which simulates an ingress controller for objects in memory, so that a test can check how requests are
// served.

import { type AnyObject, type ClusterSnapshot, keyOf, type Problem } from '@kubewire/kube-model'
import { manifestSnapshot } from '@kubewire/kube-model/infer'
import { normalizeMatcherInput, withoutUndefined } from '@kubewire/kube-model/internal'
import { translateCluster } from '../generate/translate-cluster.ts'
import type { ControllerOptions } from '../read/flags/controller-options.ts'
import { offlineGatewayOptions } from '../read/flags/gateway-options.ts'
import { imageModules } from '../read/flags/image-modules.ts'
import { inferControllerOptions } from '../read/flags/infer-options.ts'
import type { Model } from '../read/model/model.ts'
import { findOtherControllerRule } from '../simulate/other-claims.ts'
import type { SimulatedRequest } from '../simulate/request.ts'
import { simulateController } from '../simulate/simulate-controller.ts'
import type { Trace } from '../simulate/trace.ts'
import { readRequest } from './read-request.ts'

/** A simulated ingress controller. It answers requests as a real one with the same objects would, without a network. */
export interface IngressUnderTest {
  /** The servers and backends that the objects translate to, for `renderConfig`. */
  readonly model: Model
  /** The problems in the objects, and notes about what was inferred. */
  readonly problems?: readonly Problem[]
  /** The two names by which a test may refer to each Service port, such as `['shop/api:80', 'shop/api:http']`. */
  readonly servicePorts?: readonly (readonly string[])[]
  /**
   * Returns the reason why the trace may differ from what a cluster does, or `undefined` if no reason is known.
   * `trace` is the result of simulating the request. `isServed` says whether a rule of this controller matches it.
   */
  doubt?(request: SimulatedRequest, trace: Trace, isServed: boolean): string | undefined
  /** Like `doubt`, but the reason holds even if the result is the expected one. `ingressOf` does not provide it. */
  whyUndecided?(request: SimulatedRequest): string | undefined
  /**
   * Returns simulations of the same objects in other orders of creation, if their ages are unknown and could affect the
   * request: when Ingresses conflict, the oldest wins. `ingressOf` does not provide this method.
   */
  inOtherOrders?(request: SimulatedRequest): readonly IngressUnderTest[]
  /**
   * Simulates a request, given as an object or as `[METHOD ][http[s]://]host/path`. If a route has several weighted
   * backends, the first is used.
   */
  request(request: string | SimulatedRequest): Trace
}

/**
 * Simulates an ingress controller with these objects. Missing endpoints and a missing IngressClass are inferred, as the
 * `kubewire` command does.
 *
 * @param options - the controller's flags; by default those of its workload among the objects, or else of ingress-nginx
 * @param isAlone - whether to assume that there is no other ingress controller. If false, `doubt` gives a reason for a
 * host that another controller may serve, and the test assertion `.not.toServe` then throws. By default it is true if
 * `options.ingressClass` names the class to simulate.
 * @example
 * const trace = ingressOf(objects).request('GET https://shop.example.org/tea')
 */
export function ingressOf(
  objects: readonly AnyObject[],
  options: Partial<ControllerOptions> = {},
  isAlone: boolean = options.ingressClass !== undefined,
): IngressUnderTest {
  const manifests = normalizeMatcherInput(objects)
  const flags = withoutUndefined(inferControllerOptions(manifests, options).options)
  const inferred = manifestSnapshot(manifests, flags)
  const {
    value: model,
    problems,
    accepted,
    refused: rejected,
  } = translateCluster(inferred.snapshot, {
    gateway: offlineGatewayOptions,
    modules: imageModules(inferred.snapshot),
    ...flags,
  })
  return {
    ...ingressUnderTest(inferred.snapshot, model, [...problems, ...inferred.problems]),
    doubt: ({ host }, _, isServed) => {
      const name = host.replace(/:\d+$/, '').toLowerCase()
      const otherRule = isAlone
        ? undefined
        : findOtherControllerRule(inferred.snapshot, model, [...accepted, ...rejected], name, isServed)
      return (
        otherRule &&
        `${otherRule.description} may serve ${name}; use toReach, or name the class to simulate with ingressClass`
      )
    },
  }
}

/** Wraps the model to which `snapshot` was translated. */
export function ingressUnderTest(
  snapshot: ClusterSnapshot,
  model: Model,
  problems: readonly Problem[],
): IngressUnderTest {
  return {
    model,
    problems,
    servicePorts: [...snapshot.services].flatMap((service) =>
      (service.spec?.ports ?? []).map(({ port, name }) =>
        [port, name ?? port].map((numberOrName) => `${keyOf(service)}:${numberOrName}`),
      ),
    ),
    // There is one branch for each weighted backend that the request may go to.
    request: (request) => simulateController(model, readRequest(request)).branches[0].trace,
  }
}
