// The checks that run once at startup: that the ports are free, the API server responds, and the Services and namespace
// named by flags exist. Also finds the controller's own Pod.
// Source: ingress-nginx 1.15 cmd/nginx/main.go and pkg/flags.

import { createServer } from 'node:net'
import { type Clock, type Log, systemClock, systemRandom } from '@kubewire/daemon-kit'
import { type Cluster, resourcePath, WatchError } from '@kubewire/informer'
import { Namespaces, Services } from '@kubewire/informer/resources'
import { messageOf } from '@kubewire/kube-model/internal'
import type { IngressFlags } from '@kubewire/nginx-gen/internal'
import { StartError } from '../start-error.ts'

/** Tries to listen on a TCP port on all addresses. Returns the error code, or `undefined` on success. */
export type PortProbe = (port: number) => Promise<string | undefined>

const checkedPorts = [
  'http-port',
  'https-port',
  'default-server-port',
  'status-port',
  'stream-port',
  'profiler-port',
] as const

/** Returns an error message for each checked port that cannot be bound, unless only the permission is missing. */
export async function checkPorts(flags: IngressFlags, probe: PortProbe = tryPort): Promise<readonly string[]> {
  const names = flags['enable-ssl-passthrough']
    ? ([...checkedPorts, 'ssl-passthrough-proxy-port'] as const)
    : checkedPorts
  const errors: string[] = []
  for (const name of names) {
    const code = await probe(flags[name])
    // EACCES is ignored: nginx may have a file capability to bind the port, and reports its own error if not.
    if (code === undefined || code === 'EACCES') continue
    const problem = code === 'EADDRINUSE' ? 'is already in use' : `cannot be listened on (${code})`
    errors.push(`port ${flags[name]} ${problem}, check the flag --${name}`)
  }
  return errors
}

function tryPort(port: number): Promise<string | undefined> {
  return new Promise((resolve) => {
    const server = createServer()
    server.once('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message))
    server.listen(port, () => server.close(() => resolve(undefined)))
  })
}

/** The number of attempts to reach the API server. */
const maxAttempts = 10

interface CheckOptions {
  readonly clock?: Clock
  readonly random?: () => number
  /** Aborts the wait for the API server. `checkCluster` then skips the remaining checks, and does not throw. */
  readonly signal?: AbortSignal
}

/**
 * Waits until the API server responds, then checks that the Services and the namespace named by flags exist.
 *
 * @throws StartError if the server is unreachable or too old, a Service is not given as `namespace/name`, or a named
 * object cannot be read
 */
export async function checkCluster(
  cluster: Cluster,
  flags: IngressFlags,
  log: Log,
  options: CheckOptions = {},
): Promise<void> {
  if ((await waitForApiServer(cluster, log, options)) === 'aborted') return
  for (const name of ['default-backend-service', 'publish-service'] as const) {
    if (flags[name] === '') continue
    const [namespace = '', service = ''] = flags[name].split('/')
    if (namespace === '' || service === '')
      throw new StartError(`expected namespace/name in --${name}, got ${flags[name]}`)
    await requireObjectExists(
      cluster,
      resourcePath(Services, { namespace, name: service }),
      `Service ${flags[name]}`,
      name,
    )
  }
  const namespace = flags['watch-namespace']
  if (namespace !== '')
    await requireObjectExists(
      cluster,
      resourcePath(Namespaces, { name: namespace }),
      `Namespace ${namespace}`,
      'watch-namespace',
    )
}

/** The delay between attempts starts at 1 s and grows by a factor of 1.5, with ±10% jitter. */
async function waitForApiServer(
  cluster: Cluster,
  log: Log,
  { clock = systemClock, random = systemRandom, signal }: CheckOptions,
): Promise<'reachable' | 'aborted'> {
  let delayMs = 1000
  for (let attempt = 1; ; attempt++) {
    const error = await whyUnreachable(cluster)
    if (signal?.aborted) return 'aborted'
    if (error === undefined) return 'reachable'
    if (attempt === maxAttempts) throw new StartError(`the API server is unreachable: ${error}`)
    log.warn('the API server is unreachable, retrying', { error, left: maxAttempts - attempt })
    const jitter = (random() - 0.5) / 5
    await clock.sleep(delayMs * (1 + jitter), signal)
    if (signal?.aborted) return 'aborted'
    delayMs *= 1.5
  }
}

/**
 * Returns the error message if the API server cannot be reached, or `undefined` if it responds at all, even with an
 * HTTP error. Throws if it is too old.
 */
function whyUnreachable(cluster: Cluster): Promise<string | undefined> {
  return cluster.request<ServerVersion>({ method: 'GET', path: '/version' }).then(
    (version) => {
      requireSupportedVersion(version)
      return undefined
    },
    (error: unknown) => (isHttpResponse(error) ? undefined : messageOf(error)),
  )
}

interface ServerVersion {
  readonly major?: string
  readonly minor?: string
}

// Throws for Kubernetes before 1.19, which added the networking.k8s.io/v1 Ingress. Managed clusters report a minor
// version such as `27+`.
function requireSupportedVersion({ major, minor }: ServerVersion): void {
  if (Number.parseInt(major ?? '', 10) === 1 && Number.parseInt(minor ?? '', 10) < 19)
    throw new StartError(`expected Kubernetes 1.19 or newer, the API server is ${major}.${minor}`)
}

async function requireObjectExists(cluster: Cluster, path: string, objectName: string, flag: string): Promise<void> {
  try {
    await cluster.request({ method: 'GET', path })
  } catch (error) {
    const isAbsent = error instanceof WatchError && error.status?.code === 404
    throw new StartError(
      `${objectName} of --${flag} ${isAbsent ? 'does not exist' : `cannot be read: ${messageOf(error)}`}`,
    )
  }
}

/** Returns the controller's own Pod from `POD_NAME` and `POD_NAMESPACE`, or `undefined` if either is unset. */
export function ownPod(env: {
  readonly [name: string]: string | undefined
}): { readonly name: string; readonly namespace: string } | undefined {
  const { POD_NAME: name, POD_NAMESPACE: namespace } = env
  return name && namespace ? { name, namespace } : undefined
}

// Reports whether the error is an HTTP response, which proves that the API server is reachable. Despite its name,
// `WatchError` is the error of any failed `cluster.request`, not only of a watch.
function isHttpResponse(error: unknown): boolean {
  return error instanceof WatchError && error.status?.code !== undefined
}
