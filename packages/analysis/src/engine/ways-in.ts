// The ways to a Service through controllers. A way counts as closed only if that holds for every request, not just the sample.
import { keyOf, type ObjectRef, printRef, refOf, type Service } from '@kubewire/kube-model'
import { controllersOf } from '../input/find-controller.ts'
import { otherRoutes } from '../input/vendor-objects.ts'
import { decidingHop, unknown, verdictOf } from './hop.ts'
import { nginx } from './ingress-rules.ts'
import { type Followed, type Publication, publicationsOf } from './publications.ts'
import type { Question } from './read-question.ts'
import type { Scene } from './scene.ts'

/** One way that a client may try. */
export interface Way extends Followed {
  /** Such as a URL. */
  readonly name: string
}

/** The way that gets furthest. */
export function mostOpen<T extends Followed>(ways: readonly T[]): T | undefined {
  return (['reaches', 'partly', 'unknown', 'fails'] as const)
    .map((verdict) => ways.find(({ hops }) => verdictOf(hops) === verdict))
    .find(Boolean)
}

/** A way that is not evaluated. */
export function doubtfulWay(what: string, object?: ObjectRef): Way {
  return {
    name: object ? printRef(object) : 'another way',
    hops: [unknown('route', { what, object, fix: 'check it, or try the connection' })],
    arrivals: [],
  }
}

/**
 * A way for each rule that names the Service, and one for anything else that may send traffic to it.
 *
 * @param port - the name or number of one port; empty for all
 */
export function publishedWays(
  scene: Scene,
  service: Service,
  port: string,
  send: (question: Question) => Followed,
): readonly Way[] {
  const name = printRef(refOf(service, 'Service'))
  const entry = service.spec?.ports?.find((one) => one.name === port || String(one.port) === port)
  const rules = publicationsOf(scene.input).filter((one) => printRef(one.service) === name)
  const ways = rules
    .filter(
      (one) => port === '' || (entry !== undefined && [entry.port, entry.name, entry.targetPort].includes(one.port)),
    )
    .map((one) => judged(one, send(one.question)))
  return port === '' || entry !== undefined ? [...ways, ...otherWays(scene, service, rules.length > 0)] : ways
}

function judged({ owner, service, question }: Publication, { hops, arrivals }: Followed): Way {
  const isService = (ref: ObjectRef | undefined): boolean => ref !== undefined && printRef(ref) === printRef(service)
  const way = { name: question.to, hops, arrivals: arrivals.filter((one) => isService(one.service)) }
  const { verdict, stage, cause } = decidingHop(hops) ?? {}
  if (way.arrivals.length > 0 || verdict === 'unknown') return way
  const endsEarly = !hops.some((hop) => hop.stage === 'route')
  const endsBehind = stage !== 'route' && hops.some(({ objects }) => objects.some(isService))
  // Not for want of a matching path, and not by a snippet, which may depend on the request.
  const isBarred =
    cause?.object !== undefined &&
    !['', 'spec.rules'].includes(cause.field) &&
    (printRef(cause.object) === printRef(owner) || ['ConfigMap', 'Gateway'].includes(cause.object.kind))
  if (verdict === 'fails' && (endsEarly || endsBehind || isBarred)) return way
  return doubtfulWay(
    `${printRef(owner)} names ${printRef(service)}; ${question.to} does not get there, but another request may`,
    owner,
  )
}

function otherWays({ input, options }: Scene, service: Service, hasRules: boolean): readonly Way[] {
  const ref = refOf(service, 'Service')
  const isService = (one: { readonly service?: ObjectRef | undefined }): boolean =>
    one.service !== undefined && printRef(one.service) === printRef(ref)
  const models = controllersOf(input, options.ingress).map(({ translation }) => translation.value)
  const mentions = (object: object): boolean =>
    JSON.stringify(object)
      .split(/[^\w.-]+/)
      .some((word) => word === ref.name || `${word}.`.startsWith(`${ref.name}.${ref.namespace}.`))
  const vendors = otherRoutes(input.objects).filter((one) => 'spec' in one && mentions([one.spec]))
  // Such as default-backend, mirror-target, auth-url or a snippet.
  const annotated = [...input.snapshot.ingresses].filter(({ metadata: { namespace, annotations = {} } = {} }) =>
    Object.entries(annotations).some(
      ([key, value]) =>
        key.startsWith(nginx) &&
        (String(value).includes(`//${ref.name}.${ref.namespace}`) ||
          (key === `${nginx}default-backend` && value === ref.name && namespace === ref.namespace)),
    ),
  )
  const isStream = models.some(({ stream }) => stream.some(isService))
  const isBackend = !hasRules && models.some(({ backends }) => backends.some(isService))
  return [
    ...annotated.map((one) =>
      doubtfulWay(`an annotation of ${printRef(refOf(one))} sends requests to ${keyOf(service)}`, refOf(one)),
    ),
    ...vendors.map((one) => doubtfulWay(`${printRef(refOf(one))} names ${ref.name} and is not evaluated`, refOf(one))),
    ...(isStream ? [doubtfulWay(`the controller's tcp-services or udp-services name ${keyOf(service)}`, ref)] : []),
    ...(isBackend
      ? [
          doubtfulWay(
            `the controller uses ${keyOf(service)} as a default backend, mirror or authentication service`,
            ref,
          ),
        ]
      : []),
  ]
}
