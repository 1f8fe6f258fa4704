// Scenarios of `flows`. See test/conformance/cases/proxy/README.md.
import type { ProxyCase } from '@kubewire/iptables-gen/cases'
import { mapping, mappingOf, scalar, sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'
import {
  assertion,
  changeKeys,
  count,
  fileKeys,
  flag,
  hasContent,
  remarks,
  text,
  texts,
  textsByName,
} from './common.ts'

const family = v.picklist(['IPv4', 'IPv6'])
const table = v.picklist(['filter', 'nat', 'mangle', 'raw'])
const protocol = v.pipe(
  text,
  v.check((name) => /^(?:tcp|udp|sctp|icmp|icmpv6)$/i.test(name), 'TCP, UDP or SCTP'),
)
const saved = mappingOf(mappingOf(mappingOf(v.nullable(texts)), table), family)
const tables = mappingOf(mappingOf(mappingOf(v.unknown()), v.picklist(['chains', 'sets', 'maps'])), family)

const flow = mapping(
  {
    from: v.pipe(
      mapping({ ip: text }, { kind: v.picklist(['node', 'pod', 'external']), iface: text }),
      v.transform((from) => ({ kind: 'external' as const, ...from })),
    ),
    to: mapping({ ip: text, port: count, protocol }, {}),
    // Without a verdict, it asserts `accept`.
    expect: mapping(
      {},
      {
        verdict: v.picklist(['accept', 'drop', 'reject']),
        dnat: sequenceOf(text),
        masquerade: v.union([flag, assertion(mappingOf(flag))], 'true, false or a mapping of endpoints'),
      },
      { rejectsNull: true },
    ),
  },
  remarks,
)

/** What may be asserted at the start and after each step. */
const stateKeys = {
  ...remarks,
  flows: sequenceOf(flow),
  chains: sequenceOf(mapping({ table, chain: text, rules: texts }, { ...remarks, family, saved: texts })),
  rules: sequenceOf(mapping({ table, rule: text }, { ...remarks, family, saved: text })),
  absent: sequenceOf(
    assertion(
      mapping({ table }, { ...remarks, family, chain: text, contains: scalar, rule: text }),
      ({ chain, contains, rule }) => hasContent([chain, contains, rule]),
    ),
  ),
  openPorts: sequenceOf(count),
  healthCounts: mappingOf(count),
  noLocalEndpoints: mapping({}, { internal: count, external: count }),
  requests: sequenceOf(
    mapping(
      {
        port: count,
        path: text,
        expect: mapping({ status: count, headers: textsByName, json: v.unknown(), text }, {}),
      },
      remarks,
    ),
  ),
  saved,
  tables,
}

const sync = mapping(
  {},
  {
    ...remarks,
    mode: text,
    chainsWritten: texts,
    chainsWrittenCount: count,
    chainsDeleted: texts,
    rulesLastSync: mappingOf(count, table),
    rulesTotal: mappingOf(count, table),
  },
)
const trackedKeys = {
  id: count,
  protocol,
  origSrc: text,
  origSrcPort: count,
  origDst: text,
  origPort: count,
  replySrc: text,
  replyPort: count,
}
const seededKeys = {
  protocol,
  src: text,
  srcPort: count,
  origDst: text,
  origDstPort: count,
  replySrc: text,
  replySrcPort: count,
}

const step = mapping(
  {},
  {
    ...stateKeys,
    ...changeKeys,
    note: scalar,
    forceFullSync: flag,
    sync,
    sync6: sync,
    restoreContains: texts,
    restoreLacks: texts,
    largeClusterMode: flag,
    conntrackTable: sequenceOf(mapping(trackedKeys, remarks)),
    seed: sequenceOf(mapping(seededKeys, remarks)),
    conntrack: sequenceOf(
      mapping({ op: v.picklist(['keep', 'delete']) }, { ...remarks, ...trackedKeys, ...seededKeys }),
    ),
    remaining: sequenceOf(count),
    savedChanges: saved,
    tableChanges: tables,
  },
)

/** The other fields of KubeProxyConfiguration, which kube-proxy's own rules check. */
const configurationKeys = v.entriesFromList(
  [
    'bindAddress',
    'healthzBindAddress',
    'metricsBindAddress',
    'bindAddressHardFail',
    'enableProfiling',
    'showHiddenMetricsForVersion',
    'detectLocalMode',
    'detectLocal',
    'nodePortAddresses',
    'iptables',
    'ipvs',
    'nftables',
    'winkernel',
    'conntrack',
    'configSyncPeriod',
    'clientConnection',
    'hostnameOverride',
    'oomScoreAdj',
    'featureGates',
    'logging',
    'portRange',
    'windowsRunAsService',
  ],
  v.unknown(),
)

const config = mapping(
  {},
  {
    nodeName: scalar,
    nodeIPs: texts,
    localAddresses: texts,
    clusterCIDR: text,
    mode: text,
    env: mapping({}, { nfacct: flag, tcpBeLiberal: flag }),
    ...configurationKeys,
  },
)

/** A file. */
export const proxySchema = mapping(
  { config },
  { ...fileKeys, ...stateKeys, ruleset: mappingOf(text, family), steps: sequenceOf(step) },
) satisfies v.GenericSchema<unknown, ProxyCase>
