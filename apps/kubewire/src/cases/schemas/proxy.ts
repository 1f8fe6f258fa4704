// Scenarios of `flows`. See test/conformance/cases/proxy/README.md.
import type { ProxyCase } from '@kubewire/iptables-gen/cases'
import { nearestWord } from '@kubewire/kube-model'
import { mapping, mappingOf, sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'
import { assertion, changeKeys, fileKeys, hasContent, remarks } from './common.ts'
import {
  count,
  flag,
  isBlank,
  isEmpty,
  listOf,
  orBlank,
  respelt,
  settings,
  settingTexts,
  text,
  texts,
  textsByName,
  withDefaults,
  withoutBlanks,
  word,
} from './values.ts'

const family = v.picklist(['IPv4', 'IPv6'])
/** As a value; `family` is for keys. */
const ruleFamily = respelt((value) => (isBlank(value) ? 'IPv4' : value), word(family.options))
const table = v.picklist(['filter', 'nat', 'mangle', 'raw'])
const protocol = v.pipe(
  text,
  v.check((name) => /^(?:tcp|udp|sctp|icmp|icmpv6)$/i.test(name), 'TCP, UDP or SCTP'),
)
const saved = mappingOf(mappingOf(orBlank(mappingOf(v.nullable(texts))), table), family)
const tables = mappingOf(mappingOf(mappingOf(v.unknown()), v.picklist(['chains', 'sets', 'maps'])), family)

/** Another word, such as `outside`, has always meant `external`. One that is close to the other two is a mistake. */
const clientKind = v.pipe(
  text,
  v.transform((kind): unknown =>
    nearestWord(kind.trim().toLowerCase(), ['node', 'pod'], 1) === undefined ? 'external' : kind,
  ),
  word(['node', 'pod', 'external']),
)

const flow = mapping(
  {
    from: v.pipe(
      settings({ ip: text }, { kind: clientKind, iface: text }),
      v.transform((from) => ({ kind: 'external' as const, ...from })),
    ),
    to: mapping({ ip: text, port: count, protocol }, {}),
    // Without a verdict, it asserts `accept`.
    expect: respelt(
      (value) => (value !== null && isEmpty(value) ? {} : value),
      mapping(
        {},
        {
          verdict: respelt((value) => value ?? 'accept', v.picklist(['accept', 'drop', 'reject'])),
          dnat: texts,
          masquerade: v.union([flag, assertion(mappingOf(flag))], 'true, false or a mapping of endpoints'),
        },
        { rejectsNull: true },
      ),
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
        mapping({ table, chain: text }, { ...remarks, family: ruleFamily, rules: texts, saved: texts }),
        ({ rules, saved }) => (rules ?? saved) !== undefined,
      ),
      v.transform((chain) => ({ rules: [], ...chain })),
    ),
  ),
  rules: sequenceOf(settings({ table, rule: text }, { ...remarks, family: ruleFamily, saved: text })),
  absent: sequenceOf(
    assertion(
      mapping({ table }, { ...remarks, family: ruleFamily, chain: text, contains: text, rule: text }),
      ({ chain, contains, rule }) => hasContent([chain, contains, rule]),
    ),
  ),
  openPorts: listOf(count),
  healthCounts: mappingOf(count),
  noLocalEndpoints: mapping({}, { internal: count, external: count }),
  requests: sequenceOf(
    v.pipe(
      settings(
        { port: count, expect: mapping({ status: count, headers: textsByName, json: v.unknown(), text }, {}) },
        { ...remarks, path: text },
      ),
      v.transform((request) => ({ path: '/', ...request })),
    ),
  ),
  saved,
  tables,
}

const sync = settings(
  {},
  {
    ...remarks,
    mode: text,
    chainsWritten: settingTexts,
    chainsWrittenCount: count,
    chainsDeleted: settingTexts,
    rulesLastSync: mappingOf(count, table),
    rulesTotal: mappingOf(count, table),
  },
  { assertions: ['rulesTotal'] },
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
const seededSourceKeys = { src: text, srcPort: count }
const seededKeys = {
  protocol,
  origDst: text,
  origDstPort: count,
  replySrc: text,
  replySrcPort: count,
}

const flowKeys = { ...trackedKeys, ...seededKeys, ...seededSourceKeys }

/** Without `op`, it asserts that the flow which it names is deleted. */
const conntrackFate = assertion(
  settings({}, { op: word(['keep', 'delete']), ...remarks, ...flowKeys }, { assertions: Object.keys(flowKeys) }),
  ({ op, id, origDst }) => hasContent([op, id, origDst]),
)

const step = settings(
  {},
  {
    ...stateKeys,
    ...changeKeys,
    note: respelt((value) => (typeof value === 'object' ? JSON.stringify(value) : value), text),
    forceFullSync: flag,
    sync,
    sync6: sync,
    restoreContains: texts,
    restoreLacks: texts,
    largeClusterMode: flag,
    conntrackTable: sequenceOf(withDefaults({ origSrc: '0.0.0.0', origSrcPort: 0 }, mapping(trackedKeys, remarks))),
    seed: withoutBlanks(sequenceOf(settings(seededKeys, { ...remarks, ...seededSourceKeys }))),
    conntrack: sequenceOf(conntrackFate),
    remaining: listOf(count),
    savedChanges: orBlank(saved),
    tableChanges: orBlank(tables),
  },
  { assertions: [...Object.keys(stateKeys), 'largeClusterMode', 'conntrack', 'remaining'] },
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

const config = settings(
  {},
  {
    nodeName: text,
    nodeIPs: texts,
    localAddresses: settingTexts,
    clusterCIDR: text,
    mode: text,
    env: settings({}, { nfacct: flag, tcpBeLiberal: flag }),
    ...configurationKeys,
  },
)

/** A file. */
export const proxySchema = settings(
  { config },
  { ...fileKeys, ...stateKeys, ruleset: mappingOf(text, family), steps: sequenceOf(orBlank(step)) },
  { assertions: [...Object.keys(stateKeys), 'ruleset'] },
) satisfies v.GenericSchema<unknown, ProxyCase>
