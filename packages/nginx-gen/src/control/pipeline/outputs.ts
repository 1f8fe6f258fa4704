// The tables that the ingress controller's pipeline fills as it turns Kubernetes objects into nginx's configuration.
// Later stages (steps) of the pipeline read them, and so does the synchronizer, which pushes the results to nginx.
//
// A table maps a string to one or more values (../graph/graph.ts). A *journaled* table also remembers the value of each
// key that was last pushed to nginx or reported ("committed"), so that it can list the changes since then.
//
// The *routing table* is something else: data in nginx's shared memory, from which Lua serves the hosts that have no
// server block. To *translate* an Ingress is to convert it into servers and backends.

import { deepEqual, type Ingress, type Problem, printProblem } from '@kubewire/kube-model'
import type { ListenerRejection } from '@kubewire/kube-model/internal/gateway'
import type { SettingsClass } from '../../generate/routing/classes/settings-class.ts'
import type { IngressHost } from '../../generate/routing/hosts/ingress-hosts.ts'
import type { RouteTable } from '../../generate/routing/table/table.ts'
import { type DynamicData, dynamicData } from '../../generate/shared-memory/backends.ts'
import { storedBytes } from '../../generate/shared-memory/dictionary-sizes.ts'
import type { HostClaimant } from '../../read/claims/claims.ts'
import type { planOwnerRecord } from '../../read/claims/owner-record.ts'
import type { RejectedClaim } from '../../read/claims/ownership.ts'
import type { Backend } from '../../read/model/backend.ts'
import type { Model, RoutingTableHost } from '../../read/model/model.ts'
import type { Server } from '../../read/model/server.ts'
import type { Certificate, NamedFile } from '../../read/model/tls.ts'
import type { ParsedIngress } from '../../read/translate/drafts.ts'
import type { IngressSortKey } from '../../read/translate/select.ts'
import type { RouteAttachment } from '../access/route-changes.ts'
import type { Graph, PipelineTable } from '../graph/graph.ts'
import type { IngressVersion } from '../quarantine/quarantine.ts'

/**
 * A backend (a Service port and its load-balancing settings) as one route, or one set of Ingresses that are translated
 * together, defines it. If several define the same backend, the `backends` stage picks one definition.
 */
export interface BackendDefinition {
  readonly backend: Backend
  /**
   * The Ingress that sets the backend's load balancing, and whether it does so as `spec.defaultBackend`. Its age is
   * precomputed, because thousands of definitions may be compared.
   */
  readonly origin?: (IngressSortKey & { readonly isFromDefaultBackend: boolean }) | undefined
  /** Whether `backend` already has its endpoints. If not, the `backends` stage looks them up. */
  readonly hasResolvedEndpoints: boolean
}

/** Says where a path regex is used. `ingress` is absent if a Gateway API route uses it. */
export interface RegexUse {
  readonly ingress?: { readonly key: string; readonly field: string }
}

/** An Ingress whose requests are served. */
export interface ServedIngress {
  /** The version that is served. If the current one is unusable, it is the last one that nginx accepted. */
  readonly ingress: Ingress
  /** Whether a closed version holds that version back. */
  readonly isDenied: boolean
  /** The Ingress as it is in the cluster. */
  readonly inCluster: Ingress
}

/** An Ingress, with the version of it that is translated. */
export interface ChosenIngress {
  /** The Ingress as it is in the cluster. */
  readonly inCluster: Ingress
  /**
   * Which version was chosen: the one in the cluster, the last one that nginx accepted, or a replacement whose paths
   * answer 503.
   */
  readonly version: IngressVersion
  /** The chosen version, with its annotations parsed. */
  readonly parsed: ParsedIngress
  /** Unless the version is `wanted`: the last good version, which is served or which a closed version holds back. */
  readonly lastGood?: Ingress | undefined
  /** For a rejected or quarantined Ingress: what is served or closed instead, for messages. */
  readonly outcome?: string
}

/** The tables that all stages share. A table's comment says "as keys" if the keys are the data. */
export class PipelineOutputs {
  // What nginx receives

  /**
   * The contents of nginx's shared dictionaries (`lua_shared_dict`), as text by key. `backends` has the endpoints,
   * `servers` the certificate ID of each host, `certificates` the PEM of each ID, and `routes` the routing table.
   */
  readonly sharedDictData: { readonly [K in keyof DynamicData]: PipelineTable<string> }
  /** The bytes that each kind of data takes in its shared dictionary. */
  readonly sharedDictBytes: Record<keyof DynamicData, number> = { backends: 0, servers: 0, certificates: 0, routes: 0 }
  /** The *settings classes* in use, by name. Each is an nginx named location, shared by paths with equal settings. */
  readonly settingsClasses: PipelineTable<SettingsClass>
  /** The files that nginx reads from disk, such as CA bundles, by file name. */
  readonly files: PipelineTable<NamedFile>
  /** The regexes in paths and route matches, as keys. They are pushed only once nginx has shown that they compile. */
  readonly regexUses: PipelineTable<RegexUse>
  /**
   * The host names of the routing table that a `server_name` must list, because a wildcard or regex server block would
   * otherwise take their requests.
   */
  readonly listedServerNames: PipelineTable<RoutingTableHost>

  // Ingresses, by `namespace/name`

  /**
   * The Ingresses that are served in their current or last good version, or whose closed version holds the latter back.
   */
  readonly servedIngresses: PipelineTable<ServedIngress>
  /**
   * The Ingresses to translate, without the host names that they may not use. A rejected Ingress may have a replacement
   * that answers 503.
   */
  readonly ingressesToTranslate: PipelineTable<ChosenIngress>
  /** Called when an entry of `ingressesToTranslate` has changed. ingress-stages.ts sets it. */
  onIngressToTranslate: (key: string, chosen: ChosenIngress | undefined) => void = () => {}

  // The results of translation

  /**
   * The servers, by lower-case host. The last committed values of this table and of `routeAttachments` show which
   * access checks the running nginx applies.
   */
  readonly servers: PipelineTable<Server>
  /** Each Gateway API route as it is attached to a listener, by routing table key and route. */
  readonly routeAttachments: PipelineTable<RouteAttachment>
  /** The parsed certificates, by ID. `sharedDictData.certificates` has the text that nginx gets for them. */
  readonly certificates: PipelineTable<Certificate>
  /** All definitions of each backend, by backend name. Several Ingresses and routes may use the same Service port. */
  readonly backendDefinitions: PipelineTable<BackendDefinition>
  /** Called when the definitions of a backend have changed. backend-stages.ts sets it. */
  onBackendDefinition: (name: string) => void = () => {}
  /**
   * The chosen definition of each backend, with its endpoints. `sharedDictData.backends` has the text that nginx gets
   * for it.
   */
  readonly backends: PipelineTable<Backend>
  /** The DNS names of ExternalName Services, as keys. The daemon must resolve them. */
  readonly externalNames: PipelineTable<true>

  // The ownership of host names. An object "claims" the names that it wants, and loses those that belong to another.

  /** The Ingress that serves each host name. */
  readonly ingressByHost: PipelineTable<IngressHost>
  /** The claims of Gateway API routes and listeners that are served on the same address as the Ingresses, by object. */
  readonly gatewayClaimants: PipelineTable<HostClaimant>
  /** The host names that each object may not use, by a reference such as `Ingress shop/web`. */
  readonly rejectedClaims: PipelineTable<readonly RejectedClaim[]>
  /** The listeners whose hostname belongs to another object, by `listenerId`. */
  readonly takenListeners: PipelineTable<ListenerRejection>
  /**
   * For each namespace that has a route without hostnames, the hostnames whose requests that route must not receive.
   */
  readonly foreignHosts: PipelineTable<readonly string[]>
  /** With `--host-ownership`, the pending write to the ConfigMap that records the owners of host names. */
  readonly hostOwnersWrite: PipelineTable<NonNullable<ReturnType<typeof planOwnerRecord>>>

  // Reports, each by its printed text

  /** The errors and warnings about the objects themselves, such as an invalid annotation. */
  readonly problems: PipelineTable<Problem>
  /**
   * The warnings about the live state of the cluster, such as a Service without endpoints (diagnostics.ts). The daemon
   * commits them when it logs them, without waiting for a sync to succeed.
   */
  readonly diagnostics: PipelineTable<Problem>

  constructor(graph: Graph) {
    const journaled = <V>(): PipelineTable<V> => graph.table<V>({ hasJournal: true })
    const dataTableOf = (kind: keyof DynamicData): PipelineTable<string> =>
      graph.table({
        hasJournal: true,
        onChange: (key, before, after) => {
          this.sharedDictBytes[kind] += storedBytes(key, after) - storedBytes(key, before)
        },
      })
    this.sharedDictData = {
      backends: dataTableOf('backends'),
      servers: dataTableOf('servers'),
      certificates: dataTableOf('certificates'),
      routes: dataTableOf('routes'),
    }
    this.settingsClasses = graph.table()
    this.files = journaled()
    this.certificates = graph.table()
    this.backendDefinitions = graph.table({ onChange: (name) => this.onBackendDefinition(name) })
    this.backends = journaled()
    this.externalNames = journaled()
    this.regexUses = journaled()
    this.servedIngresses = journaled()
    this.ingressesToTranslate = graph.table({ onChange: (key, _, chosen) => this.onIngressToTranslate(key, chosen) })
    this.gatewayClaimants = graph.table<HostClaimant>({ isEqual: deepEqual })
    this.takenListeners = graph.table<ListenerRejection>({ isEqual: deepEqual })
    this.foreignHosts = graph.table<readonly string[]>({ isEqual: deepEqual })
    this.hostOwnersWrite = graph.table()
    this.rejectedClaims = graph.table<readonly RejectedClaim[]>({ isEqual: deepEqual })
    this.listedServerNames = graph.table<RoutingTableHost>({ isEqual: deepEqual })
    this.ingressByHost = graph.table<IngressHost>({ isEqual: deepEqual })
    this.problems = journaled()
    this.diagnostics = journaled()
    this.servers = journaled()
    this.routeAttachments = journaled()
  }

  putProblems(problems: Iterable<Problem>): void {
    for (const problem of problems) this.problems.put(printProblem(problem), problem)
  }

  putDiagnostics(problems: Iterable<Problem>): void {
    for (const problem of problems) this.diagnostics.put(printProblem(problem), problem)
  }

  /** Adds to `listedServerNames` those of `names` that a `server_name` must list, as `needsListing` decides. */
  putListedServerNames(names: readonly RoutingTableHost[], needsListing: (name: RoutingTableHost) => boolean): void {
    for (const one of names) if (needsListing(one)) this.listedServerNames.put(JSON.stringify(one), one)
  }

  /** Adds entries to the routing table, together with the settings classes that they use. */
  putRoutingEntries(
    entries: Iterable<readonly [string, string]> | RouteTable,
    settingsClasses: Iterable<SettingsClass>,
  ): void {
    const pairs = Symbol.iterator in entries ? entries : Object.entries(entries)
    for (const [key, text] of pairs) this.sharedDictData.routes.put(key, text)
    for (const one of settingsClasses) this.settingsClasses.put(one.name, one)
  }

  /** Adds the certificates and files of a translation's result to their tables. */
  putCertificatesAndFiles(model: Model): void {
    // Only the certificate data is needed here, so the backends are omitted.
    const { servers, certificates } = dynamicData({ ...model, backends: [] })
    for (const [host, id] of Object.entries(servers)) this.sharedDictData.servers.put(host, id)
    for (const [id, pem] of Object.entries(certificates)) this.sharedDictData.certificates.put(id, pem)
    for (const one of model.tls.certificates) this.certificates.put(one.id, one)
    for (const file of model.files) this.files.put(file.name, file)
  }
}
