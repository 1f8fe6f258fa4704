// An offline implementation of `Ports`, the interface through which plugins do I/O, for the CLI, tests and examples. It
// has a fixed clock, files from a map, and a snapshot of Kubernetes objects instead of an API server.

import { type ClusterSnapshot, emptySnapshot, type KubeObject, type Problem } from '@kubewire/kube-model'
import { skippedObjectErrors } from '@kubewire/kube-model/internal'
import type { Ports } from '../chain/ports.ts'
import { simulateInitialList } from './plain-objects.ts'
import { findRecordlessProblems } from './unanswered.ts'
import { watchedObjects } from './watch-selection.ts'

/** The objects, files, addresses and time that `plainPorts` provides. */
export interface PlainWorld {
  readonly snapshot?: ClusterSnapshot
  /** Objects of kinds that a snapshot does not contain, such as custom resources, for plugins that watch them. */
  readonly objects?: readonly KubeObject[]
  /** The fixed time in milliseconds since the epoch, from which SOA serials are derived. The default is 0. */
  readonly nowMs?: number
  /** The server's own addresses, used for the NS records of the cluster's zone. The default is none. */
  readonly localAddresses?: readonly string[]
  /** The contents of files, by path. */
  readonly files?: { readonly [path: string]: string }
}

/**
 * Returns `Ports` for offline use: a fixed snapshot, files from a map, a stopped clock and no network. `problems` names
 * the objects that get no records, such as a Service without its Namespace.
 */
export function plainPorts(fixture: PlainWorld = {}): Ports & { readonly problems?: readonly Problem[] } {
  const { snapshot = emptySnapshot } = fixture
  return { problems: [...skippedObjectErrors(snapshot), ...findRecordlessProblems(snapshot)], ...offlinePorts(fixture) }
}

/** Like `plainPorts`, but does not check the objects for problems. */
export function offlinePorts(fixture: PlainWorld): Ports {
  const { snapshot = emptySnapshot, nowMs = 0, localAddresses = [], files = {} } = fixture
  return {
    nowMs: () => nowMs,
    random: () => 0,
    log: () => {},
    metrics: { add: () => {}, counter: () => ({ value: 0 }), set: () => {}, observe: () => {} },
    // Timers never fire. The returned function would cancel one.
    schedule: () => () => {},
    readFile: (path) => (Object.hasOwn(files, path) ? files[path] : undefined),
    // A stamp identifies a version of a file. These files never change, so it is constant.
    fileStamp: (path) => (Object.hasOwn(files, path) ? '' : undefined),
    listDirectory: () => [],
    // Fills the kubernetes plugin's index once. No further events follow.
    watchCluster(request, index) {
      for (const [kind, object] of watchedObjects(snapshot, request)) {
        const { namespace = '', name = '' } = object.metadata ?? {}
        index.apply({ kind, namespace, name, object }, nowMs)
      }
      index.markSynced()
      return { close: () => {} }
    },
    // Delivers the objects of one resource, also once, to any other plugin that watches them.
    watchObjects(resource, sink) {
      simulateInitialList(resource, sink, snapshot, fixture.objects)
      return { close: () => {} }
    },
    hostAddresses: () => [],
    // Every query to an upstream fails.
    exchange: () => Promise.resolve({ kind: 'error', error: 'no network', isTimeout: false, wasCached: false }),
    // The `loop` plugin's probe queries are never sent.
    probeLoop: () => () => {},
    localAddresses: () => localAddresses,
    hostName: () => 'localhost',
    fatal: (message) => {
      throw new Error(message)
    },
  }
}
