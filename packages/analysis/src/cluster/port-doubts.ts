// Says when the Services of ingress-nginx or ingress-ts do not lead a web port to nginx. A proxy outside the cluster may
// make up for that, so the answer is undecided.

import { printRef, refOf, type Service, type ServicePort } from '@kubewire/kube-model'
import type { KnownPod } from '../input/known-pods.ts'
import { commandArgsOf, declaredPorts } from '../input/pod-ports.ts'
import { valuesAt } from '../input/values-at.ts'
import type { InferredController } from './controllers.ts'
import type { Doubt } from './doubt.ts'
import { invalidField } from './doubt-reason.ts'

/** A controller with one of its Pods, and the Services that select it. */
export interface ExposedController {
  readonly controller: InferredController
  readonly pod: KnownPod
  readonly services: readonly Service[]
}

/** Doubts a request to port 80 or 443 if no Service leads that port to a suitable listener. */
export function webPortDoubt(exposed: ExposedController, port: number): Doubt | undefined {
  const { pod, services } = exposed
  if ((port !== 80 && port !== 443) || isExposedOnNode(pod, port)) return undefined
  const doubts = services.flatMap((service) => {
    const servicePort = findTcpPort(service, port)
    return servicePort === undefined ? [] : [targetPortDoubt(exposed, service, servicePort)]
  })
  if (doubts.length > 0) return doubts.includes(undefined) ? undefined : doubts[0]
  // A load balancer with neither port is behind something that maps them.
  const otherPort = port === 80 ? 443 : 80
  const loadBalancer = services.find((service) => isLoadBalancer(service) && findTcpPort(service, otherPort))
  return loadBalancer && doubtAbout(loadBalancer, `has no port ${port}`, 'add the port')
}

function targetPortDoubt(
  { controller, pod }: ExposedController,
  service: Service,
  { port, targetPort = port }: ServicePort,
): Doubt | undefined {
  const target = declaredPorts(pod).find(({ name }) => name === targetPort)?.port ?? targetPort
  const [httpPort, httpsPort] = [listenPortOf(pod, 'http-port', 80), listenPortOf(pod, 'https-port', 443)]
  const hasSidecar = (pod.spec.containers ?? []).length > 1
  if (typeof target !== 'number' || Number.isNaN(httpPort + httpsPort) || hasSidecar) return undefined
  const expected = port === 443 ? httpsPort : httpPort
  const isOffloaded = port === 443 && target === httpPort && mayTerminateTls(service)
  if (target === expected || isOffloaded || hasSnippetListener(controller, target)) return undefined
  const scheme = port === 443 ? 'HTTPS' : 'HTTP'
  const what = `sends port ${port} to ${target}, but nginx serves ${scheme} on ${expected}`
  return doubtAbout(service, what, 'correct its targetPort')
}

function doubtAbout(service: Service, what: string, fix: string): Doubt {
  const object = refOf(service, 'Service')
  return {
    what: `${printRef(object)} ${what}`,
    reason: invalidField('spec.ports'),
    fix: `${fix}, or ask for the URL that a proxy in front of it requests`,
    object,
    field: 'spec.ports',
  }
}

function findTcpPort({ spec }: Service, number: number): ServicePort | undefined {
  return spec?.ports?.find(({ port, protocol = 'TCP' }) => port === number && protocol === 'TCP')
}

function isLoadBalancer({ spec }: Service): boolean {
  return spec?.type === 'LoadBalancer'
}

function isExposedOnNode({ spec }: KnownPod, port: number): boolean {
  return spec.hostNetwork === true || valuesAt(spec, 'containers.ports.hostPort').includes(port)
}

/** Returns NaN if the flag's value is a variable. */
function listenPortOf(pod: KnownPod, flag: string, defaultPort: number): number {
  const [, value = defaultPort] = new RegExp(`--${flag}[= ](\\S+)`).exec(commandArgsOf(pod).join(' ')) ?? []
  return Number(value)
}

/** Each cloud has its own annotations for a load balancer's certificate. */
function mayTerminateTls(service: Service): boolean {
  const annotations = Object.keys(service.metadata?.annotations ?? {})
  return !isLoadBalancer(service) || annotations.some((key) => /ssl|tls|cert/i.test(key))
}

function hasSnippetListener({ effective: { config } }: InferredController, port: number): boolean {
  const listen = new RegExp(`\\blisten\\s+(?:\\S*:)?${port}\\b`)
  return ['http-snippet', 'server-snippet', 'stream-snippet'].some((key) => listen.test(config[key] ?? ''))
}
