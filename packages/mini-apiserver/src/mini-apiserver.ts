// `createMiniApiServer` runs an in-memory Kubernetes API server for development and tests. It starts the HTTP listener
// and the controllers, and returns a handle that reads and writes objects without HTTP. The handle can also inject
// faults: deliberate misbehavior, such as a stalled watch, for testing how a client recovers.

import type { KubeObject } from '@kubewire/kube-model'
import { storageKey } from '@kubewire/kube-model/internal/api'
import type { Clock } from './clock.ts'
import { runEndpointSliceController } from './controllers/endpoint-slices.ts'
import { runGarbageCollector } from './controllers/garbage.ts'
import { runNamespaceController } from './controllers/namespaces.ts'
import { createState } from './create-state.ts'
import { applyDirectly, putUnchecked, requireKindNamed } from './direct-access.ts'
import { createFaultRules, type FaultRule, type FaultRules } from './faults/faults.ts'
import { makeCertificate, type ServerCertificate } from './http/certificate.ts'
import { type HttpListener, listen } from './http/listen.ts'
import { type RecordedRequest, serveRequest } from './http/serve-request.ts'
import { printKubeconfig } from './kubeconfig.ts'
import { type FollowedDirectory, type FollowOptions, followDirectory } from './manifests/follow-directory.ts'
import { makeUid, type ServerState } from './server-state.ts'
import { admin, type User, type UsersByToken, unprivilegedUser } from './users.ts'
import { removeFromStorage } from './verbs/delete.ts'

/** Options of `createMiniApiServer`. All are optional. */
export interface MiniApiServerOptions {
  /** The `address:port` to listen on. Port 0 selects a free port. Defaults to `127.0.0.1:0`. */
  readonly listen?: string
  /**
   * Serves plain HTTP, and treats a request without a token as the administrator's. The default is HTTPS with a
   * self-signed certificate.
   */
  readonly isPlainHttp?: boolean
  /** The certificate to serve. By default a new one is generated. */
  readonly certificate?: ServerCertificate
  /** Additional DNS names and IP addresses for the generated certificate. */
  readonly hosts?: readonly string[]
  /** The administrator's bearer token. Random by default. */
  readonly adminToken?: string
  /** Users without any permission, as a map from bearer token to user name. */
  readonly plainTokens?: { readonly [token: string]: string }
  /** The CIDRs for cluster IPs, the primary family first. Defaults to `10.96.0.0/12` and `fd00:10:96::/112`. */
  readonly serviceCidrs?: readonly string[]
  /**
   * The minimum number of changes kept for each resource. A watch from before the kept changes gets a 410. Defaults to
   * 1000.
   */
  readonly historySize?: number
  /** The initial resourceVersion. Defaults to 1000. */
  readonly firstVersion?: number
  /** The interval between watch bookmarks. Defaults to 60 seconds. */
  readonly bookmarkIntervalMs?: number
  /**
   * Set this to false to reject `sendInitialEvents` with 422, like a server without the WatchList feature. Defaults to
   * true.
   */
  readonly hasWatchList?: boolean
  /** The maximum number of objects in a page, even without `limit`; default 0, which is unlimited. */
  readonly pageCap?: number
  /** Whether Services with a selector get EndpointSlices for their Pods; default true. */
  readonly runsEndpointSlices?: boolean
  /** The clock for timestamps and timers. Defaults to the system clock. */
  readonly clock?: Clock
  /**
   * The random source for uids, addresses, ports and generated names. It must return x with 0 ≤ x < 1. Defaults to
   * `Math.random`.
   */
  readonly random?: () => number
  /** Whether clients can inject faults over HTTP, with `POST /__faults`; default false. */
  readonly allowsFaults?: boolean
  /** Called for each request once its response has started. */
  readonly onRequest?: (seen: RecordedRequest) => void
}

/** A running server. */
export interface MiniApiServer extends AsyncDisposable {
  readonly url: string
  readonly port: number
  readonly adminToken: string
  /** The server's certificate as PEM, or `undefined` for plain HTTP. */
  readonly certificate: string | undefined
  /** Returns a kubeconfig for the administrator, as YAML. */
  kubeconfig(): string
  /**
   * Creates or replaces objects as the administrator, including their status. A missing namespace is created. Throws if
   * an object is invalid.
   */
  apply<T extends KubeObject>(...objects: readonly T[]): void
  /** The same for objects of several types. */
  apply<T extends readonly KubeObject[]>(...objects: T): void
  /**
   * Stores objects without validation or defaults, to simulate data that another server or an older release accepted.
   * Only the resourceVersion is assigned, so supply the uid and creation time yourself.
   */
  put<T extends KubeObject>(...objects: readonly T[]): void
  /** The same for objects of several types. */
  put<T extends readonly KubeObject[]>(...objects: T): void
  /** Removes an object immediately, ignoring finalizers and grace periods. */
  delete(kind: string, name: string, namespace?: string): void
  /** Applies a directory of manifests and watches it for changes; resolves after the first load. */
  followManifests(directory: string, options: FollowOptions): Promise<FollowedDirectory>
  /** Returns a stored object. `kind` is a kind or a plural, such as `Service` or `services`. */
  get<T extends KubeObject>(kind: string, name: string, namespace?: string): T | undefined
  /** Returns the stored objects of a kind, in one namespace or in all. */
  list<T extends KubeObject>(kind: string, namespace?: string): readonly T[]
  /** Injects faults, and lists or clears the active rules. `faultKinds` describes each fault. */
  readonly faults: { inject(rule: FaultRule): void; clear(): void; list(): readonly FaultRule[] }
  /** Discards the history of changes, like an etcd compaction. Requests that need an older version then get a 410. */
  compact(): void
  /** Closes every connection. Clients can reconnect immediately. */
  dropConnections(): void
  /** Returns the latest resourceVersion. */
  resourceVersion(): string
  close(): Promise<void>
}

/**
 * Starts an in-memory Kubernetes API server in this process. Connect with its `kubeconfig()`, and `close()` it when
 * done.
 */
export async function createMiniApiServer(options: MiniApiServerOptions = {}): Promise<MiniApiServer> {
  const adminToken = options.adminToken ?? makeUid(options.random ?? Math.random)
  const state = createState(options, buildUsersByToken(adminToken, options.plainTokens ?? {}))
  const { address, port } = parseListen(options.listen ?? '127.0.0.1:0')
  const isPlainHttp = options.isPlainHttp === true
  const hosts = ['localhost', 'kubernetes', 'kubernetes.default.svc', '127.0.0.1', '::1', ...(options.hosts ?? [])]
  if (address !== '0.0.0.0' && address !== '::' && !hosts.includes(address)) hosts.push(address)
  const certificate = isPlainHttp ? undefined : (options.certificate ?? (await makeCertificate(hosts)))
  // `faults` and `listener` need each other, so `faults` gets a function that returns the listener once it exists.
  const faults = createFaultRules((rule) => runServerFault(state, () => listener, rule))
  const listener: HttpListener = await listen(
    { address, port, ...(certificate ? { certificate } : {}) },
    (message, response) =>
      serveRequest(
        state,
        {
          treatsAnonymousAsAdmin: isPlainHttp,
          faults,
          servesFaultEndpoint: options.allowsFaults === true,
          ...(options.onRequest ? { onRequest: options.onRequest } : {}),
        },
        message,
        response,
      ),
  )
  const stopCallbacks = [runNamespaceController(state), runGarbageCollector(state)]
  if (options.runsEndpointSlices !== false) stopCallbacks.push(runEndpointSliceController(state))
  return createServerHandle({ state, listener, address, adminToken, certificate, faults, stopCallbacks })
}

/** Executes an injected fault that affects the whole server. `faultKinds` describes each one. */
function runServerFault(state: ServerState, getListener: () => HttpListener, rule: FaultRule): void {
  const execute = (): void => {
    // `rollback` simulates restoring an etcd backup that is `by` resourceVersions old.
    if (rule.kind === 'rollback') state.storage.rollBack(Math.max(1, state.storage.currentVersion() - (rule.by ?? 1)))
    // A simulated restart keeps the objects, but loses the history that watches resume from.
    if (rule.kind === 'restart' || rule.kind === 'compact') state.storage.compact()
    if (rule.kind === 'dropConnections') getListener().dropConnections()
    // Both faults reset every connection and stop listening for `downMs`.
    if (rule.kind === 'restart' || rule.kind === 'rollback') getListener().restart(rule.downMs ?? 0)
  }
  if (rule.afterMs) state.clock.after(rule.afterMs, execute)
  else execute()
}

/** The parts of a running server. */
interface ServerParts {
  readonly state: ServerState
  readonly listener: HttpListener
  readonly address: string
  readonly adminToken: string
  readonly certificate: ServerCertificate | undefined
  readonly faults: FaultRules
  /** The functions that stop the controllers and the watches of manifest directories, which `close` calls. */
  readonly stopCallbacks: (() => void)[]
}

function createServerHandle({
  state,
  listener,
  address,
  adminToken,
  certificate,
  faults,
  stopCallbacks,
}: ServerParts): MiniApiServer {
  const host = address.includes(':') ? `[${address}]` : address
  const url = `${certificate ? 'https' : 'http'}://${host}:${listener.port}`
  const close = () => {
    for (const stop of stopCallbacks.splice(0)) stop()
    return listener.close()
  }
  return {
    url,
    port: listener.port,
    adminToken,
    certificate: certificate?.cert,
    kubeconfig: () =>
      printKubeconfig({ url, token: adminToken, ...(certificate ? { certificate: certificate.cert } : {}) }),
    apply: (...objects: readonly KubeObject[]) => {
      for (const object of objects) applyDirectly(state, object)
    },
    put: (...objects: readonly KubeObject[]) => {
      for (const object of objects) putUnchecked(state, object)
    },
    delete: (kind, name, namespace) => {
      const apiKind = requireKindNamed(state, kind)
      const object = state.storage.collection(apiKind.collectionName).get(storageKey(namespace, name))
      if (object) removeFromStorage(state, apiKind, apiKind.fromStorage(object))
    },
    followManifests: async (directory, options) => {
      const followed = await followDirectory(state, directory, options)
      stopCallbacks.push(() => followed.close())
      return followed
    },
    get: <T extends KubeObject>(kind: string, name: string, namespace?: string) => {
      const apiKind = requireKindNamed(state, kind)
      const object = state.storage.collection(apiKind.collectionName).get(storageKey(namespace, name))
      return object && (apiKind.fromStorage(object) as KubeObject as T)
    },
    list: <T extends KubeObject>(kind: string, namespace?: string) => {
      const apiKind = requireKindNamed(state, kind)
      const all = state.storage.collection(apiKind.collectionName).list()
      const wanted = namespace === undefined ? all : all.filter(({ metadata }) => metadata.namespace === namespace)
      return wanted.map((object) => apiKind.fromStorage(object) as KubeObject as T)
    },
    faults: {
      inject: (rule) => faults.add(rule),
      clear: () => faults.clear(),
      list: () => faults.list(),
    },
    compact: () => state.storage.compact(),
    dropConnections: () => listener.dropConnections(),
    resourceVersion: () => String(state.storage.currentVersion()),
    close,
    [Symbol.asyncDispose]: close,
  }
}

function buildUsersByToken(adminToken: string, userNamesByToken: { readonly [token: string]: string }): UsersByToken {
  const users = Object.entries(userNamesByToken).map(([token, name]) => [token, unprivilegedUser(name)] as const)
  return new Map<string, User>([...users, [adminToken, admin]])
}

/** Parses `address:port`, `[address]:port` or `:port`, which means 127.0.0.1. Throws for anything else. */
function parseListen(text: string): { readonly address: string; readonly port: number } {
  const match = /^(?:\[([^\]]+)\]|([^:]*)):(\d{1,5})$/.exec(text)
  if (!match) throw new Error(`expected address:port, got ${JSON.stringify(text)}`)
  return { address: match[1] ?? (match[2] || '127.0.0.1'), port: Number(match[3]) }
}
