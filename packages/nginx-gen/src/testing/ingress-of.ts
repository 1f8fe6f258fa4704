// The front of some objects for tests: the configuration of their Ingresses, and what it does with a request.

import { type AnyObject, keyOf, type Problem } from '@kubewire/kube-model'
import { manifestSnapshot } from '@kubewire/kube-model/infer'
import { definedOptions, objectsUnderTest } from '@kubewire/kube-model/internal'
import { translateCluster } from '../generate/translate-cluster.ts'
import type { ControllerOptions } from '../read/flags/controller-options.ts'
import { offlineGatewayOptions } from '../read/flags/gateway-options.ts'
import type { Model } from '../read/model/model.ts'
import { askController } from '../simulate/ask-controller.ts'
import type { SimulatedRequest } from '../simulate/request.ts'
import type { Trace } from '../simulate/trace.ts'
import { otherClaim } from './other-claims.ts'
import { readRequest } from './read-request.ts'

/** Serves requests as an ingress controller with these objects would; no network. */
export interface IngressUnderTest {
  readonly model: Model
  /** What is wrong with the objects, and what was inferred. */
  readonly problems?: readonly Problem[]
  /** For each Service port, its names: `namespace/name:number` and `namespace/name:port-name`. */
  readonly servicePorts?: readonly (readonly string[])[]
  /** Why the trace of a request may not be what happens to it. `isServed`: a rule of this controller takes it. */
  doubt?(request: SimulatedRequest, trace: Trace, isServed: boolean): string | undefined
  /** The same objects with other ages, where these are not known and may decide a request. */
  inOtherOrders?(request: SimulatedRequest): readonly IngressUnderTest[]
  /** Traces `[METHOD ][http[s]://]host/path`. Of the weighted backends of a route, the first is taken. */
  request(request: string | SimulatedRequest): Trace
}

/**
 * Simulates an ingress controller with these objects. Endpoints and an IngressClass that they lack are inferred, as by the command line.
 *
 * @param isAlone - the test is about this controller alone; otherwise `.not.toServe` throws for a host of another class
 * @example
 * const trace = ingressOf(objects).request('GET https://shop.example.org/tea')
 */
export function ingressOf(
  objects: readonly AnyObject[],
  options: Partial<ControllerOptions> = {},
  isAlone: boolean = options.ingressClass !== undefined,
): IngressUnderTest {
  const inferred = manifestSnapshot(objectsUnderTest(objects), options)
  const {
    value: model,
    problems,
    accepted,
    refused,
  } = translateCluster(inferred.snapshot, {
    gateway: offlineGatewayOptions,
    ...definedOptions(options),
  })
  return {
    model,
    problems: [...problems, ...inferred.problems],
    servicePorts: [...inferred.snapshot.services].flatMap((service) =>
      (service.spec?.ports ?? []).map(({ port, name }) =>
        [port, name ?? port].map((one) => `${keyOf(service)}:${one}`),
      ),
    ),
    doubt: ({ host }, _, isServed) => {
      const name = host.replace(/:\d+$/, '').toLowerCase()
      const claim = isAlone
        ? undefined
        : otherClaim(inferred.snapshot, model, [...accepted, ...refused], name, isServed)
      return claim && `${claim} may serve ${name}; use toReach, or name the class to simulate with ingressClass`
    },
    request: (request) => askController(model, readRequest(request)).branches[0].trace,
  }
}
