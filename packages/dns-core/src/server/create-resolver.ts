// `createResolver`, the library's main entry point, which answers DNS queries from Kubernetes objects without a
// network. It reads and indexes the objects, starts the Corefile's plugins in memory, and collects warnings about the
// input. Given the previous resolver, it reuses the work for the objects that have not changed.

import { type ClusterSnapshot, type KubeObject, type ObjectSource, type Problem, refOf } from '@kubewire/kube-model'
import { withApiDefaults } from '@kubewire/kube-model/infer'
import { misspeltOptionWarnings } from '@kubewire/kube-model/internal'
import {
  addWarningsAndPositions,
  assumeNamespaces,
  indexObjects,
  type ReadObjectsResult,
  readObjects,
} from '@kubewire/kube-model/internal/input'
import { type OfflineOptions, startOfflineServer } from './offline-server.ts'
import { buildResolver, type Resolver, type WireResolver } from './packet-resolver.ts'
import { offlinePorts, type PlainWorld } from './plain-ports.ts'
import { ReusableIndexes } from './reusable-indexes.ts'
import { findRecordlessCandidates, findRecordlessProblems, type RecordlessCandidates } from './unanswered.ts'

/** The options of `createResolver`. */
export interface ResolverOptions extends OfflineOptions, Pick<PlainWorld, 'localAddresses'> {
  /** The text of a Corefile. The default serves `cluster.local` and the reverse zones, and refuses other names. */
  readonly corefile?: string
  /**
   * Whether to invent the cluster IPs and endpoints that manifests lack. The default is false. Do not serve real
   * traffic with it.
   */
  readonly isPreview?: boolean
  /**
   * Receives the plugins' log messages, and the first exception that caused a SERVFAIL. By default they are discarded.
   */
  readonly log?: (level: string, message: string) => void
  /**
   * A source of randomness, such as `Math.random`, with which `loadbalance` shuffles records. Without it, their order
   * is deterministic.
   */
  readonly random?: () => number
  /**
   * An earlier result of `createResolver`, whose work is reused. Objects are compared by identity, so replace a changed
   * object, as an informer does, instead of mutating it.
   */
  readonly previous?: Resolver | undefined
}

const optionNames: readonly (keyof ResolverOptions)[] = [
  'corefile',
  'isPreview',
  'log',
  'random',
  'previous',
  'files',
  'env',
  'plugins',
  'localAddresses',
]

/** The state that a later resolver reuses through the `previous` option. */
interface ReusableState {
  /** The parsed and validated objects. */
  readonly input: ReadObjectsResult
  /** The same objects and the assumed Namespaces, by kind and name. */
  readonly snapshot: ClusterSnapshot
  /** The lookup tables from which the plugins answer. */
  readonly indexes: ReusableIndexes
  /** The Namespaces that objects refer to but the input lacks, which are assumed to exist. */
  readonly assumedNamespaces: readonly KubeObject[]
  /** The Services and EndpointSlices that might get no DNS records. Only these are examined for a warning about it. */
  readonly recordlessCandidates: RecordlessCandidates
}

const reusableStates = new WeakMap<Resolver, ReusableState>()

const defaultCorefile = 'cluster.local in-addr.arpa ip6.arpa {\n kubernetes cluster.local in-addr.arpa ip6.arpa\n}'

/**
 * Creates a resolver that answers as CoreDNS would in a cluster with these objects. `objects` may be YAML or JSON text,
 * a list of objects or an informer's store (see `ObjectSource`).
 *
 * The resolver has no network, so a name that the Corefile forwards gets SERVFAIL. It has no clock and never changes:
 * when the objects change, create a new one and pass this one as `previous`.
 *
 * @throws Error when the Corefile or a zone file is invalid. An invalid object is reported in `problems` instead.
 * @example
 * ```ts
 * import { readFileSync } from 'node:fs'
 * import { createResolver } from '@kubewire/dns-core'
 *
 * const resolver = createResolver(readFileSync('cluster.yaml', 'utf8'))
 * const response = await resolver.answer({ questions: [{ type: 'A', name: 'tea.shop.svc.cluster.local' }] })
 * console.log(response?.rcode, response?.answers)
 * ```
 */
export function createResolver(objects: ObjectSource, options: ResolverOptions = {}): Resolver & WireResolver {
  const { corefile = defaultCorefile, localAddresses = [], log, random, previous } = options
  const previousState = previous && reusableStates.get(previous)
  // Parse and validate the objects. `{}` means that no checks are added to the standard ones.
  const input = readObjects(objects, options, {}, previousState?.input)
  // Names resolve only in Namespaces that exist, so assume those that objects refer to but the input lacks. If no
  // object was added or removed (`hasOnlyUpdates`), they are the same as before.
  const assumedNamespaces =
    previousState && input.hasOnlyUpdates
      ? previousState.assumedNamespaces
      : assumeNamespaces(input.objects).map(withApiDefaults)
  const snapshot = indexObjects(input.objects.concat(assumedNamespaces), previousState?.snapshot)
  const indexes = new ReusableIndexes(snapshot, previousState?.indexes)
  // `ports` are not network ports, but the plugins' interface to the outside: clock, files, cluster objects and log.
  // `lookalikeResources` are custom resources that share their kind with a built-in one, such as Knative Services.
  const ports = {
    ...offlinePorts({ localAddresses, snapshot, objects: input.objects.concat(input.lookalikeResources) }),
    // The kubernetes plugin gets its lookup table from here, instead of building one from a watch.
    sharedIndex: indexes.open.bind(indexes),
    ...(log && { log }),
    ...(random && { random }),
  }
  const server = startOfflineServer(corefile, ports, options)
  const recordlessCandidates = findRecordlessCandidates(snapshot, previousState?.recordlessCandidates)
  // Accept a Service without ports. Its name resolves anyway, and programs that only need DNS often omit them.
  const validationWarnings = input.validationWarnings.filter(({ path }) => path !== 'spec.ports')
  const problems = addWarningsAndPositions({ ...input, validationWarnings }, [
    ...input.problems,
    ...misspeltOptionWarnings(options, optionNames, 'DNS_NEEDS_OPTION'),
    ...findRecordlessProblems(snapshot, recordlessCandidates),
    ...assumedNamespaceWarnings(snapshot, assumedNamespaces),
    ...server.missingInputWarnings, // Files and variables that the Corefile names but the options lack.
    ...server.offlineLimitWarnings, // Parts of the Corefile that do not work offline.
  ])
  const resolver = buildResolver(server, problems)
  reusableStates.set(resolver, { input, snapshot, indexes, assumedNamespaces, recordlessCandidates })
  return resolver
}

/**
 * Warns about each assumed Namespace, but only if the input has other Namespaces. An input without any has probably
 * omitted that kind on purpose.
 */
function assumedNamespaceWarnings(
  { namespaces }: ClusterSnapshot,
  assumedNamespaces: readonly KubeObject[],
): readonly Problem[] {
  // `namespaces` includes the assumed ones, so equal counts mean that the input had none.
  if (namespaces.size === assumedNamespaces.length) return []
  return assumedNamespaces.map((namespace) => ({
    code: 'MODEL_ASSUMED',
    severity: 'warning',
    object: refOf(namespace),
    path: '',
    message: 'the objects have other Namespaces, but not this one',
    fallback: 'it is assumed to exist; a cluster would not answer for its Services',
  }))
}
