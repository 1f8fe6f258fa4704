// Prints the live heap that one subject needs for a Service with ten endpoints. It uses only released exports.

import { createZoneIndex } from '@kubewire/dns-core/internal'
import { createStore } from '@kubewire/informer'
import { createRulesetBuilder, proxyOptions } from '@kubewire/iptables-gen'
import { type KubeObject, snapshotOf } from '@kubewire/kube-model'
import { clusterOf, nodeName } from '../large/objects.ts'

const services = 5000

/** Parsed from text, so that they share no more than objects from an API server do. */
function* received(kind: string): Iterable<KubeObject> {
  for (const object of clusterOf({ services, endpoints: 10, ingresses: 0 }))
    if (object.kind === kind) yield JSON.parse(JSON.stringify(object))
}

const kinds = ['Service', 'EndpointSlice'] as const
// The proxy's objects belong to the store, so they exist before the measurement.
const snapshot = snapshotOf(kinds.flatMap((kind) => [...received(kind)]))

const subjects: Readonly<Record<string, () => unknown>> = {
  store: () =>
    kinds.map((kind) => {
      const { store, writer } = createStore()
      writer.apply({ type: 'init' })
      for (const object of received(kind)) writer.apply({ type: 'initApply', object })
      writer.apply({ type: 'initDone', resourceVersion: '1' })
      return [store, writer]
    }),
  dns() {
    const index = createZoneIndex()
    for (const kind of kinds) {
      for (const object of received(kind)) {
        const { namespace = '', name = '' } = object.metadata ?? {}
        index.apply({ kind, namespace, name, object }, 0)
      }
    }
    index.markSynced()
    return index
  },
  proxy() {
    const builder = createRulesetBuilder()
    return [builder, builder.build(snapshot, proxyOptions({ family: 4, nodeName }), { rewritesAll: true })]
  },
}

function liveBytes(): number {
  for (let round = 0; round < 3; round++) globalThis.gc?.()
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  return heapUsed + arrayBuffers
}

const before = liveBytes()
Object.assign(globalThis, { kept: [snapshot, subjects[process.argv[2] ?? '']?.()] })
console.log(Math.round((liveBytes() - before) / services))
