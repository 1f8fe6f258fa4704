// Lets `explain --probe` find out why a running Pod is not ready, by repeating the request of its readiness probe and
// interpreting the reply.

import { type Ip, joinHostPort, printRef } from '@kubewire/kube-model'
import { failingHop, type Hop, inconclusiveHop } from '../engine/hop.ts'
import type { KnownPod } from '../input/known-pods.ts'
import { declaredPorts } from '../input/pod-ports.ts'
import { checkTimeoutSeconds, type ProbeCheck } from './commands.ts'
import type { ListeningSocket } from './parse-sockets.ts'
import { isSuccess, type ProbeReply, printReply } from './read-output.ts'

/** The readiness probe of a container that is running but not ready. */
export interface ReadinessProbe {
  /** The probe's path in the Pod, such as `spec.containers[0].readinessProbe`. */
  readonly fieldPath: string
  readonly port: number
  /** The request to repeat. Defined only for an `httpGet` probe that sets no header other than Host. */
  readonly check: ProbeCheck | undefined
  readonly timeoutSeconds: number
  readonly cpuLimit: string | undefined
}

interface Container {
  readonly name?: string
  readonly resources?: { readonly limits?: { readonly cpu?: string } }
  readonly readinessProbe?: {
    readonly timeoutSeconds?: number
    readonly httpGet?: ProbeAction
    readonly tcpSocket?: ProbeAction
    readonly grpc?: ProbeAction
  }
}

/** The fields that a probe's `httpGet`, `tcpSocket` and `grpc` actions may have. */
interface ProbeAction {
  readonly port?: number | string
  readonly host?: string
  readonly scheme?: string
  readonly path?: string
  readonly httpHeaders?: readonly { readonly name: string; readonly value: string }[]
}

interface PodStatus {
  readonly containerStatuses?: readonly {
    readonly name?: string
    readonly ready?: boolean
    readonly started?: boolean
    readonly state?: { readonly running?: object }
  }[]
}

/**
 * Returns the readiness probe of the Pod's first running but unready container. Returns undefined if there is no such
 * probe, or if the probe does not connect to the Pod's own address.
 */
export function findFailingReadinessProbe(pod: KnownPod, ip: Ip): ReadinessProbe | undefined {
  const { containerStatuses = [] } = (pod.object as { readonly status?: PodStatus }).status ?? {}
  // Skip containers that have not started, because their startup probe applies instead.
  const unready = containerStatuses.find(({ ready, started, state }) => !ready && started !== false && state?.running)
  const containers = (pod.spec.containers ?? []) as readonly Container[]
  const index = containers.findIndex(({ name }) => name === unready?.name)
  const { readinessProbe = {}, resources } = containers[index] ?? {}
  const { httpGet, tcpSocket, grpc, timeoutSeconds = 1 } = readinessProbe
  const { port: probePort, host, scheme, path = '/', httpHeaders = [] } = httpGet ?? tcpSocket ?? grpc ?? {}
  const port =
    typeof probePort === 'string' ? declaredPorts(pod).find(({ name }) => name === probePort)?.port : probePort
  // A probe with a `host` does not connect to the Pod's own address.
  if (port === undefined || host) return undefined
  const isPlainGet = httpGet !== undefined && httpHeaders.every(({ name }) => /^host$/i.test(name))
  const kind = scheme === 'HTTPS' ? 'https' : 'http'
  const hostHeader = httpHeaders[0]?.value ?? joinHostPort(ip.text, port)
  return {
    fieldPath: `spec.containers[${index}].readinessProbe`,
    port,
    check: isPlainGet ? { kind, address: ip.text, port, hostHeader, path } : undefined,
    timeoutSeconds,
    cpuLimit: resources?.limits?.cpu,
  }
}

/**
 * Explains why the readiness probe fails, as a hop. Returns undefined if the observations do not show it. `sockets` are
 * the Pod's listening sockets, if known. `reply` is the result of repeating the probe's request through a port-forward.
 */
export function diagnoseReadiness(
  pod: KnownPod,
  { fieldPath, port, check, timeoutSeconds, cpuLimit }: ReadinessProbe,
  sockets: readonly ListeningSocket[] | undefined,
  reply: ProbeReply | undefined,
): Hop | undefined {
  const probeLocation = { object: pod.ref, field: fieldPath }
  const name = printRef(pod.ref)
  if (sockets?.every((one) => one.port !== port || one.protocol !== 'TCP'))
    return failingHop('backend', {
      what: `${name} does not listen on port ${port}, which its readiness probe uses`,
      ...probeLocation,
      fix: "correct the probe's port",
    })
  if (check === undefined || reply === undefined) return undefined
  const request = `the request of its readiness probe, GET ${check.path} on port ${port}`
  const slownessFix = `see its logs and its CPU use${cpuLimit ? `, which is limited to ${cpuLimit}` : ''}; if it is only slow, raise timeoutSeconds`
  // `silent` means that the connection succeeded, but no response came within `checkTimeoutSeconds`.
  if (reply.outcome === 'silent')
    return failingHop('backend', {
      what: `${name} does not answer ${request}, within ${checkTimeoutSeconds} s; the kubelet waits ${timeoutSeconds} s`,
      ...probeLocation,
      fix: slownessFix,
    })
  // Success is not conclusive: a port-forward connects over loopback, and the kubelet may allow less time.
  if (isSuccess(reply))
    return inconclusiveHop('backend', {
      what: `${name} answers ${reply.status} to ${request}, on loopback; the kubelet uses ${check.address} and waits ${timeoutSeconds} s`,
      ...probeLocation,
      fix: slownessFix,
    })
  return failingHop('backend', {
    what: `in ${name}, ${request}, ${printReply(reply)}`,
    ...probeLocation,
    fix: "correct the probe's path, port or scheme, or see the logs for why it is not served",
  })
}
