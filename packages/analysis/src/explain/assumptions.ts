// Lists the assumptions behind a `reaches` verdict of `explain`, each with a command that checks it. The verdict only
// means that the configuration allows the connection: manifests cannot show, for example, that a process listens on the
// port.

import { type ObjectRef, printRef } from '@kubewire/kube-model'
import { resolveClients } from '../engine/clients/resolve-clients.ts'
import type { ExplainContext } from '../engine/explain-context.ts'
import type { Arrival, Assumption, Diagnosis } from '../engine/hop.ts'
import { parseConnectionTarget, type Question } from '../engine/read-question.ts'
import type { KnownPod } from '../input/known-pods.ts'
import { quoteShellArg } from '../report/escape.ts'

/**
 * Returns the assumptions, led by the one most likely to be false: that the backend's process listens. In reports
 * of unreachable Services, that is the most common cause that the objects do not show.
 *
 * `question` holds the client and destination that the user asked about. `hops` are the simulated steps of the
 * connection, and `backends` the Pods or workloads that may receive it. Only the first client and backend are used in
 * the commands.
 */
export function listAssumptions(
  context: ExplainContext,
  question: Question,
  { hops, backends = [] }: Diagnosis,
): readonly Assumption[] {
  // `request` is set if the destination is a URL, and `isServiceReference` if it is `svc/NAME`.
  const { request, host, ip, port, isServiceReference, protocol = 'TCP' } = parseConnectionTarget(question)
  const clients = resolveClients(context, question)
  // If `resolveClients` cannot find the client's Pods, it returns a hop, recognized by its `stage` property.
  const client = 'stage' in clients ? undefined : clients[0]
  const commandOnClient = (...args: readonly string[]): string =>
    client?.kind === 'pod' ? printKubectlExec(client.pod.ref, ...args) : printShellCommand(...args)
  const { workload, port: podPort } = backends[0] ?? {}
  // The stage `route` is the step at which an ingress controller or Gateway routes the request.
  const goesThroughController = hops.some(({ stage }) => stage === 'route')
  const headers = (question.headers ?? []).flatMap((line) => ['-H', line])
  const resolve = question.resolve ? ['--resolve', question.resolve] : []
  const connectCommand = request
    ? ['curl', '-sv', '-o', '/dev/null', ...headers, ...resolve, question.to]
    : ['nc', protocol === 'UDP' ? '-vzu' : '-vz', host, port]
  const isTls = request?.scheme === 'https'
  const assumptions: Assumption[] = []
  if (workload)
    assumptions.push({
      what: `${printRef(workload)} listens on port ${podPort}, and not on loopback only`,
      check: printKubectlExec(workload, 'ss', protocol === 'UDP' ? '-lnu' : '-lnt'),
    })
  const ready = readinessAssumption(context, clients, backends[0])
  if (ready) assumptions.push(ready)
  if (request) {
    const directProtocol = isTls ? 'over TLS' : 'without TLS'
    const backendProtocol = goesThroughController ? 'in the protocol that the controller uses' : directProtocol
    const certificate = isTls ? ', and the client accepts the certificate' : ''
    assumptions.push({
      what: `it answers ${request.path ?? '/'} ${backendProtocol}${certificate}`,
      check: commandOnClient(...connectCommand),
    })
  }
  // `svc/NAME` is not a host name, so the commands below could not use it.
  if (isServiceReference) return assumptions
  if (goesThroughController && ip === undefined)
    assumptions.push({ what: `${host} resolves to the controller`, check: commandOnClient('nslookup', host) })
  if (!request)
    assumptions.push({
      what: 'no firewall or network fault drops the packets',
      check: commandOnClient(...connectCommand),
    })
  return assumptions
}

/**
 * Returns the assumption that the backend passes its readiness probe, if it has one. No assumption is needed for a live
 * cluster, which reports readiness, or for a Service with `publishNotReadyAddresses`.
 *
 * If the client is a Pod of the backend's own workload, the text includes a warning: Pods that must reach each other
 * through the Service in order to become ready never do.
 */
function readinessAssumption(
  { input, snapshot, pods }: ExplainContext,
  clients: ReturnType<typeof resolveClients>,
  { service: ref, workload }: Partial<Arrival> = {},
): Assumption | undefined {
  const service = ref && snapshot.services.get(ref.name, ref.namespace)
  if (workload === undefined || service === undefined) return undefined
  if (input.isCluster || service.spec?.publishNotReadyAddresses) return undefined
  const isBackend = (pod: KnownPod): boolean => printRef(pod.ref) === printRef(workload)
  const containers = pods.select(workload.namespace, {}).find(isBackend)?.spec.containers ?? []
  if (!containers.some((container) => 'readinessProbe' in container)) return undefined
  const isClientABackendPod = !('stage' in clients) && clients.some((one) => one.kind === 'pod' && isBackend(one.pod))
  const peerWarning = '; if its Pods must find each other first, the Service needs publishNotReadyAddresses: true'
  return {
    what: `${printRef(workload)} passes its readiness probe${isClientABackendPod ? peerWarning : ''}`,
    check: printShellCommand(
      'kubectl',
      'get',
      '-n',
      workload.namespace ?? 'default',
      `${workload.kind.toLowerCase()}/${workload.name}`,
    ),
  }
}

function printKubectlExec({ kind, namespace = 'default', name }: ObjectRef, ...args: readonly string[]): string {
  return printShellCommand('kubectl', 'exec', '-n', namespace, `${kind.toLowerCase()}/${name}`, '--', ...args)
}

function printShellCommand(...args: readonly string[]): string {
  return args.map(quoteShellArg).join(' ')
}
