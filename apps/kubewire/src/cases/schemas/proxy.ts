// The schema of proxy scenario files (`flows`), which `kubewire test` validates against.
// A scenario has a cluster and kube-proxy's `config`. Each of its `flows` asserts what happens to a new connection:
//
//     from: { kind: pod, ip: 10.244.0.5 }
//     to: { ip: 10.96.0.20, port: 80, protocol: TCP }
//     expect: { dnat: ['10.244.1.7:8080'], masquerade: false }
//
// test/conformance/cases/proxy/README.md describes every key. The schemas are built from these helpers:
//
// - `mapping(required, optional)` treats an optional key whose value is null as absent, unless `rejectsNull` is set.
// - `lenientMapping` also drops an optional key whose value is blank and invalid, unless `assertions` lists that key. A
//   "blank" is null, `''`, `[]`, `{}`, `false` or `0`.
// - `orBlank` reads a blank as `{}`, and `withoutBlanks` drops the blank items of a list.
// - `normalized(convert, schema)` converts alternative spellings before it validates.
// - `assertion` rejects an expectation that would compare nothing. `remarks` are ignored keys such as `note`.
// - `text` is a string, and `count` is an integer. `texts` is a list of strings, and so is `settingTexts`, which drops
//   items that are null, `[]` or `{}`. `keyword` accepts one of the given words in any case.

import type { ProxyCase } from '@kubewire/iptables-gen/cases'
import { nearestWord } from '@kubewire/kube-model'
import { mapping, mappingOf, sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'
import { assertion, changeKeys, fileKeys, hasContent, remarks } from './common.ts'
import {
  boolean,
  count,
  isBlank,
  isEmpty,
  keyword,
  lenientMapping,
  listOf,
  normalized,
  orBlank,
  settingTexts,
  text,
  texts,
  textsByName,
  withDefaults,
  withoutBlanks,
} from './values.ts'

/** An IP family as the key of a mapping, which must be spelled exactly. */
const familyKey = v.picklist(['IPv4', 'IPv6'])
/** An IP family as the value of `family:`, which is case-insensitive and IPv4 if blank. */
const familyValue = normalized((value) => (isBlank(value) ? 'IPv4' : value), keyword(familyKey.options))
const table = v.picklist(['filter', 'nat', 'mangle', 'raw'])
const protocol = v.pipe(
  text,
  v.check((name) => /^(?:tcp|udp|sctp|icmp|icmpv6)$/i.test(name), 'TCP, UDP or SCTP'),
)
/**
 * Expected rules as iptables-save prints them, by family, table and chain. A step that lists only the changed chains
 * (`savedChanges`) writes null for a deleted one.
 */
const savedRules = mappingOf(mappingOf(orBlank(mappingOf(v.nullable(texts))), table), familyKey)
/** Expected nftables objects, by family, object type and name. */
const nftTables = mappingOf(mappingOf(mappingOf(v.unknown()), v.picklist(['chains', 'sets', 'maps'])), familyKey)

/**
 * Where a connection comes from: `node`, `pod` or `external`. A near miss of the first two, such as `pods`, is left
 * unchanged, so that `keyword` rejects it as a typo. Any other word, such as `outside`, is read as `external`.
 */
const clientKind = v.pipe(
  text,
  v.transform((kind): unknown =>
    nearestWord(kind.trim().toLowerCase(), ['node', 'pod'], 1) === undefined ? 'external' : kind,
  ),
  keyword(['node', 'pod', 'external']),
)

/** One connection (`from`, `to`), and what the rules are expected to do with it. */
const flow = mapping(
  {
    from: v.pipe(
      lenientMapping({ ip: text }, { kind: clientKind, iface: text }),
      // Without `kind`, the client is external.
      v.transform((from) => ({ kind: 'external' as const, ...from })),
    ),
    to: mapping({ ip: text, port: count, protocol }, {}),
    // An `expect` without a verdict asserts `accept`.
    expect: normalized(
      (value) => (value !== null && isEmpty(value) ? {} : value),
      mapping(
        {},
        {
          verdict: normalized((value) => value ?? 'accept', v.picklist(['accept', 'drop', 'reject'])),
          dnat: texts,
          masquerade: v.union([boolean, assertion(mappingOf(boolean))], 'true, false or a mapping of endpoints'),
        },
        { rejectsNull: true },
      ),
    ),
  },
  remarks,
)

/** The assertions that are allowed both at the top level (the initial state) and in each step. */
const stateKeys = {
  ...remarks,
  flows: sequenceOf(flow),
  // The whole content of a chain, as the input of iptables-restore (`rules`) or the output of iptables-save (`saved`).
  chains: sequenceOf(
    v.pipe(
      assertion(
        mapping({ table, chain: text }, { ...remarks, family: familyValue, rules: texts, saved: texts }),
        ({ rules, saved }) => rules !== undefined || saved !== undefined,
      ),
      v.transform((chain) => ({ rules: [], ...chain })),
    ),
  ),
  // Single rules that must exist, and chains or rules that must not.
  rules: sequenceOf(lenientMapping({ table, rule: text }, { ...remarks, family: familyValue, saved: text })),
  absent: sequenceOf(
    assertion(
      mapping({ table }, { ...remarks, family: familyValue, chain: text, contains: text, rule: text }),
      ({ chain, contains, rule }) => hasContent([chain, contains, rule]),
    ),
  ),
  // The open health check node ports, and the number of local endpoints that each reports.
  openPorts: listOf(count),
  healthCounts: mappingOf(count),
  // The metric `kubeproxy_sync_proxy_rules_no_local_endpoints_total`, by traffic policy.
  noLocalEndpoints: mapping({}, { internal: count, external: count }),
  // HTTP requests to the health check node ports.
  requests: sequenceOf(
    v.pipe(
      lenientMapping(
        { port: count, expect: mapping({ status: count, headers: textsByName, json: v.unknown(), text }, {}) },
        { ...remarks, path: text },
      ),
      v.transform((request) => ({ path: '/', ...request })),
    ),
  ),
  saved: savedRules,
  tables: nftTables,
}

/**
 * Each step of a scenario changes the cluster, and kube-proxy then syncs its rules once. This is what that sync is
 * expected to write. The step's key `sync` is for IPv4, and `sync6` for IPv6.
 */
const sync = lenientMapping(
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

// A step can create conntrack entries with either `conntrackTable` or `seed`, whose field names differ. Its `conntrack`
// asserts which of them the sync keeps or deletes, and `remaining` lists the IDs that must be left.

/** The fields of an entry of `conntrackTable`. */
const conntrackTableKeys = {
  id: count,
  protocol,
  origSrc: text,
  origSrcPort: count,
  origDst: text,
  origPort: count,
  replySrc: text,
  replyPort: count,
}
/** The optional fields of an entry of `seed`. */
const optionalSeedKeys = { src: text, srcPort: count }
/** The required fields of an entry of `seed`. */
const requiredSeedKeys = {
  protocol,
  origDst: text,
  origDstPort: count,
  replySrc: text,
  replySrcPort: count,
}

/** An entry of `conntrack` may use the field names of either `conntrackTable` or `seed`. */
const expectedEntryKeys = { ...conntrackTableKeys, ...requiredSeedKeys, ...optionalSeedKeys }

/** The expected outcome of one conntrack entry. Without `op`, it asserts that the entry is deleted. */
const conntrackOutcome = assertion(
  lenientMapping(
    {},
    { op: keyword(['keep', 'delete']), ...remarks, ...expectedEntryKeys },
    { assertions: Object.keys(expectedEntryKeys) },
  ),
  ({ op, id, origDst }) => hasContent([op, id, origDst]),
)

/** One step of a scenario: changes to the cluster (`changeKeys`), and assertions about the state after them. */
const step = lenientMapping(
  {},
  {
    ...stateKeys,
    ...changeKeys,
    note: normalized((value) => (typeof value === 'object' ? JSON.stringify(value) : value), text),
    forceFullSync: boolean,
    sync,
    sync6: sync,
    // Text that the sync's input to iptables-restore must contain, or must not.
    restoreContains: texts,
    restoreLacks: texts,
    largeClusterMode: boolean,
    conntrackTable: sequenceOf(
      withDefaults({ origSrc: '0.0.0.0', origSrcPort: 0 }, mapping(conntrackTableKeys, remarks)),
    ),
    seed: withoutBlanks(sequenceOf(lenientMapping(requiredSeedKeys, { ...remarks, ...optionalSeedKeys }))),
    conntrack: sequenceOf(conntrackOutcome),
    remaining: listOf(count),
    // The iptables chains and the nftables objects that differ from the state before this step.
    savedChanges: orBlank(savedRules),
    tableChanges: orBlank(nftTables),
  },
  { assertions: [...Object.keys(stateKeys), 'largeClusterMode', 'conntrack', 'remaining'] },
)

/**
 * The fields of KubeProxyConfiguration other than `clusterCIDR` and `mode`. Any value passes here, because kube-proxy's
 * configuration validation checks them later.
 */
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

/** A KubeProxyConfiguration, plus the name, the addresses and the kernel features (`env`) of the node. */
const config = lenientMapping(
  {},
  {
    nodeName: text,
    nodeIPs: texts,
    localAddresses: settingTexts,
    clusterCIDR: text,
    mode: text,
    env: lenientMapping({}, { nfacct: boolean, tcpBeLiberal: boolean }),
    ...configurationKeys,
  },
)

/** The schema of a whole proxy scenario file. `ruleset` is the whole expected input of the first iptables-restore. */
export const proxySchema = lenientMapping(
  { config },
  { ...fileKeys, ...stateKeys, ruleset: mappingOf(text, familyKey), steps: sequenceOf(orBlank(step)) },
  { assertions: [...Object.keys(stateKeys), 'ruleset'] },
) satisfies v.GenericSchema<unknown, ProxyCase>
