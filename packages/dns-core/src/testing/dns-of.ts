// The entry point `@kubewire/dns-core/testing`. It lets a test query the cluster DNS that a set of Kubernetes objects
// would produce, from an in-process server and without a cluster.

import { type AnyObject, serviceNameLabel, snapshotOf } from '@kubewire/kube-model'
import { manifestObjects } from '@kubewire/kube-model/infer'
import {
  normalizeMatcherInput,
  once,
  parseConnectionEnd,
  resolveConnectionEnd,
  withoutUndefined,
} from '@kubewire/kube-model/internal'
import type { CaseServer } from '../cases/case-server.ts'
import { readDnsCase } from '../cases/dns-case.ts'
import { createLibraryBench } from '../cases/library-bench.ts'
import type { DnsUnderTest } from './match-answer.ts'

export { type DnsUnderTest, dnsMatchers } from './match-answer.ts'

/**
 * Returns a DNS server for the objects, to query with `ask` or the `toAnswer` matcher. Addresses, endpoints and
 * Namespaces that the manifests lack are inferred. The default Corefile has the `errors` plugin, and the `kubernetes`
 * plugin for cluster.local. `options.files` has the contents of the files that a Corefile names, such as zone files.
 *
 * @example
 * const reply = await dnsOf([service('shop/tea', { clusterIP: '10.96.4.4' })]).ask('tea.shop.svc.cluster.local. A')
 */
export function dnsOf(
  objects: readonly AnyObject[],
  options: { readonly corefile?: string; readonly files?: { readonly [name: string]: string } } = {},
): DnsUnderTest {
  let server: Promise<CaseServer> | undefined
  const testedObjects = normalizeMatcherInput(objects)
  const input = once(() => ({ objects: testedObjects, snapshot: snapshotOf(manifestObjects(testedObjects)) }))
  return {
    addressesOf: (name) => addressesOf(name, input()),
    async ask(question, more = {}) {
      // The first query starts the server. The code for test case files is reused, so the input is given as a case.
      // Each query has an `expect`, which stays empty because the caller checks the reply.
      server ??= createLibraryBench().start(
        readDnsCase({ cluster: manifestObjects(objects), ...withoutUndefined(options) }),
      )
      return (await server).ask({ q: question, ...more, expect: {} })
    },
  }
}

/**
 * Returns the addresses of an object such as `svc/shop/api`: the IPs of a workload's Pods, the cluster IPs of a
 * Service, or the ready endpoints of a headless one.
 */
function addressesOf(name: string, input: Parameters<typeof resolveConnectionEnd>[1]): readonly string[] {
  // Expand the short name. `pods` has the Pods of a workload such as a Deployment.
  const { expandedText: text, snapshot, pods = [] } = resolveConnectionEnd(name, input)
  if (pods.length > 0) return pods.flatMap(({ status }) => status?.podIPs ?? []).flatMap(({ ip }) => ip ?? [])
  // `text` is the resolved name, such as `service/shop/api:80`.
  const [, namespace, service = ''] = /^service\/([^/]+)\/([^:]+)/.exec(text) ?? []
  const { clusterIP, clusterIPs = [] } = snapshot.services.get(service, namespace)?.spec ?? {}
  // Unless the Service is headless, `parseConnectionEnd` finds the object's primary IP. `clusterIPs` adds a second IP family.
  if (clusterIP !== 'None') return [...new Set([parseConnectionEnd(text, snapshot).ip.text, ...clusterIPs])]
  return [...snapshot.endpointSlices]
    .filter(({ metadata }) => metadata?.namespace === namespace && metadata?.labels?.[serviceNameLabel] === service)
    .flatMap(({ endpoints = [] }) => endpoints.filter(({ conditions }) => conditions?.ready !== false))
    .flatMap(({ addresses = [] }) => addresses)
}
