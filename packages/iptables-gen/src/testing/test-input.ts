// Infers the cluster state from the objects of a packet test, once for all assertions on the same objects.

import { deepEqual } from '@kubewire/kube-model'
import { manifestSnapshot } from '@kubewire/kube-model/infer'
import { normalizeMatcherInput } from '@kubewire/kube-model/internal'
import { withNodeForDaemonSets } from './assumed-setup.ts'
import type { PacketSetup } from './packet-setup.ts'
import type { TestInput } from './resolve-address.ts'

// A test may change its objects between assertions, so `source` is a copy to compare with.
const cache = new WeakMap<object, { readonly source: unknown; readonly input: TestInput }>()

/** Validates the objects, and invents any missing IPs and EndpointSlices. */
export function testInputOf(setup: PacketSetup): TestInput {
  const source = [setup?.objects, setup?.node]
  const cached = cache.get(setup?.objects)
  if (cached !== undefined && deepEqual(cached.source, source)) return cached.input
  const objects = withNodeForDaemonSets(normalizeMatcherInput(setup?.objects), setup.node)
  const { snapshot, problems } = manifestSnapshot(objects)
  const input = { objects, snapshot, problems }
  // A value that JSON lacks makes the copy differ, so such objects are read each time.
  const json = JSON.stringify(source, (_key, value: unknown) => (typeof value === 'bigint' ? null : value))
  cache.set(setup.objects, { source: JSON.parse(json), input })
  return input
}
