// Chooses the sample queries with which `kubewire dns compare` compares the answers of a running CoreDNS with
// Kubewire's. They cover the records of the cluster zones, the reverse names of their addresses, similar names that
// should not exist, every Service, and the names that appear in the Corefile.

import { type ListedZone, rrType } from '@kubewire/dns-core'
import type { CorefileBlock } from '@kubewire/dns-core/corefile'
import { printRef, refOf, type Service } from '@kubewire/kube-model'
import type { MountedFiles } from '../cluster/corefile.ts'
import { directiveQueries, domainNameIn, tokenQueries } from './corefile-queries.ts'
import { printSampleQuery, type SampleQuery } from './sample-query.ts'
import { zoneQueries } from './zone-queries.ts'

/** Returns the sample queries for the given zones, Services and Corefile, without duplicates. */
export function dnsSampleQueries(
  zones: readonly ListedZone[],
  services: readonly Service[],
  blocks: readonly CorefileBlock[],
  files: MountedFiles,
): readonly SampleQuery[] {
  const directives = blocks.flatMap((block) => block.directives)
  // The zones in which `k8s_external` publishes Services: its arguments, or else the zones of its server block.
  const externalZones = blocks.flatMap(({ keys, directives: blockDirectives }) =>
    blockDirectives
      .filter(({ name }) => name.text === 'k8s_external')
      .flatMap(({ args }) => (args.length > 0 ? args : keys)),
  )
  const domains = [
    ...zones.map(({ zone }) => `svc.${zone}`),
    ...externalZones.flatMap(({ text }) => domainNameIn(text) ?? []),
  ]
  const all = [
    ...zones.flatMap(zoneQueries),
    ...domains.flatMap((domain) => services.map((service) => serviceQuery(service, domain))),
    ...blocks.flatMap(({ keys }) => keys.flatMap(({ text }) => tokenQueries(text, [rrType.A]))),
    ...directives.flatMap((directive) => directiveQueries(directive, files)),
  ]
  const queries = new Map<string, SampleQuery>()
  for (const query of all) {
    const key = printSampleQuery(query)
    // Among duplicates, prefer a cluster record, because its query is never skipped silently.
    if (query.isClusterRecord || !queries.has(key)) queries.set(key, query)
  }
  return [...queries.values()]
}

function recordTypeOf({ spec }: Service): number {
  if (spec?.type === 'ExternalName') return rrType.CNAME
  return spec?.clusterIP?.includes(':') ? rrType.AAAA : rrType.A
}

function serviceQuery(service: Service, domain: string): SampleQuery {
  const ref = refOf(service, 'Service')
  return {
    name: `${ref.name}.${ref.namespace}.${domain}`,
    type: recordTypeOf(service),
    service: printRef(ref),
    isClusterRecord: false,
    isConfiguredName: true,
  }
}
