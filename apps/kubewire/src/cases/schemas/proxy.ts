// Scenarios of `flows`. See test/conformance/cases/proxy/README.md.
import type { ProxyCase } from '@kubewire/iptables-gen/cases'
import { nearestWord } from '@kubewire/kube-model'
import { mapping, mappingOf, sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'
import { assertion, changeKeys, fileKeys, hasContent, remarks } from './common.ts'
import { count, flag, listOf, text, texts, textsByName, word } from './values.ts'

const family = v.picklist(['IPv4', 'IPv6'])
const table = v.picklist(['filter', 'nat', 'mangle', 'raw'])
const protocol = v.pipe(
  text,
  v.check((name) => /^(?:tcp|udp|sctp|icmp|icmpv6)$/i.test(name), 'TCP, UDP or SCTP'),
)
const saved = mappingOf(mappingOf(mappingOf(v.nullable(texts)), table), family)
const tables = mappingOf(mappingOf(mappingOf(v.unknown()), v.picklist(['chains', 'sets', 'maps'])), family)

/** Another word, such as `outside`, has always meant `external`. One that is close to the other two is a mistake. */
const clientKind = v.pipe(
  text,
  v.transform((kind): unknown =>
    nearestWord(kind.toLowerCase(), ['node', 'pod'], 1) === undefined ? 'external' : kind,
  ),
  word(['node', 'pod', 'external']),
)

const flow = mapping(
  {
    from: v.pipe(
      mapping({ ip: text }, { kind: clientKind, iface: text }),
      v.transform((from) => ({ kind: 'external' as const, ...from })),
    ),
    to: mapping({ ip: text, port: count, protocol }, {}),
    // Without a verdict, it asserts `accept`.
    expect: mapping(
      {},
      {
        verdict: v.picklist(['accept', 'drop', 'reject']),
        dnat: texts,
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
  chains: sequenceOf(
    v.pipe(
      assertion(
        mapping({ table, chain: text }, { ...remarks, family, rules: texts, saved: texts }),
        ({ rules, saved }) => (rules ?? saved) !== undefined,
      ),
      v.transform((chain) => ({ rules: [], ...chain })),
    ),
  ),
  rules: sequenceOf(mapping({ table, rule: text }, { ...remarks, family, saved: text })),
  absent: sequenceOf(
    assertion(
      mapping({ table }, { ...remarks, family, chain: text, contains: text, rule: text }),
      ({ chain, contains, rule }) => hasContent([chain, contains, rule]),
    ),
  ),
  openPorts: listOf(count),
  healthCounts: mappingOf(count),
  noLocalEndpoints: mapping({}, { internal: count, external: count }),
  requests: sequenceOf(
    v.pipe(
      mapping(
        { port: count, expect: mapping({ status: count, headers: textsByName, json: v.unknown(), text }, {}) },
        { ...remarks, path: text },
      ),
      v.transform((request) => ({ path: '/', ...request })),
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
    note: text,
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
    remaining: listOf(count),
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
    nodeName: text,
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
