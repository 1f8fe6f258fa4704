// The schema of proxy scenario files (`flows`), which `kubewire test` validates against.
// A scenario has a cluster and kube-proxy's `config`. Each of its `flows` asserts what happens to a new connection:
//
//     from: { kind: pod, ip: 10.244.0.5 }
//     to: { ip: 10.96.0.20, port: 80, protocol: TCP }
//     expect: { dnat: ['10.244.1.7:8080'], masquerade: false }
//
// docs/reference/scenarios.md and test/conformance/cases/proxy/README.md describe the keys.
//
// `mapping` and `lenientMapping` take the required keys, and then the optional ones. An optional key whose value is
// null counts as absent, unless `rejectsNull` is set. `lenientMapping` also drops an optional key whose value is
// invalid and "blank" (null, `''`, `[]`, `{}`, `false` or `0`), unless `assertionKeys` lists that key.
// `remarkKeys` are keys for human readers, such as `note`.

import type { ProxyCase } from '@kubewire/iptables-gen/cases'
import { mapping, mappingOf, sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'
import { clusterChangeKeys, commonFileKeys, hasContent, nonEmptyAssertion, remarkKeys } from './common.ts'
import { config } from './proxy-config.ts'
import { conntrackStepKeys, protocol } from './proxy-conntrack.ts'
import {
  blankAsEmptyMapping,
  boolean,
  caseInsensitiveEnum,
  integer,
  isBlank,
  isEmpty,
  lenientMapping,
  scalarListOf,
  settingList,
  text,
  textList,
  textsByName,
  withNormalizer,
} from './values.ts'

/** An IP family as the key of a mapping, which must be spelled exactly. */
const familyKey = v.picklist(['IPv4', 'IPv6'])
/** An IP family as the value of `family:`, which is case-insensitive and IPv4 if blank. */
const familyValue = withNormalizer((value) => (isBlank(value) ? 'IPv4' : value), caseInsensitiveEnum(familyKey.options))
const table = v.picklist(['filter', 'nat', 'mangle', 'raw'])
/**
 * Expected rules as iptables-save prints them, by family, table and chain. A step that lists only the changed chains
 * (`savedChanges`) writes null for a deleted one.
 */
const savedRules = mappingOf(mappingOf(blankAsEmptyMapping(mappingOf(v.nullable(textList))), table), familyKey)
/** Expected nftables objects, by family, object type and name. */
const nftTables = mappingOf(mappingOf(mappingOf(v.unknown()), v.picklist(['chains', 'sets', 'maps'])), familyKey)

/** Where a connection comes from. An unknown word passes here, so that it fails only its own flow. */
const clientKind = v.pipe(
  text,
  v.transform((kind) => kind.trim().toLowerCase()),
  v.transform((kind) => (['', 'outside', 'internet', 'client'].includes(kind) ? 'external' : kind)),
  v.string(),
  v.metadata({ enum: ['node', 'pod', 'external'] }),
)

/** One connection (`from`, `to`), and what the rules are expected to do with it. */
const flow = mapping(
  {
    from: v.pipe(
      lenientMapping({ ip: text }, { kind: clientKind, iface: text }),
      // Without `kind`, the client is external.
      v.transform((from) => ({ kind: 'external' as const, ...from })),
    ),
    to: mapping({ ip: text, port: integer, protocol }, {}),
    // An `expect` without a verdict asserts `accept`.
    expect: withNormalizer(
      (value) => (value !== null && isEmpty(value) ? {} : value),
      mapping(
        {},
        {
          verdict: withNormalizer((value) => value ?? 'accept', v.picklist(['accept', 'drop', 'reject'])),
          dnat: textList,
          masquerade: v.union(
            [boolean, nonEmptyAssertion(mappingOf(boolean))],
            'true, false or a mapping of endpoints',
          ),
        },
        { rejectsNull: true },
      ),
    ),
  },
  remarkKeys,
)

/** The assertions that are allowed both at the top level (the initial state) and in each step. */
const stateAssertionKeys = {
  ...remarkKeys,
  flows: sequenceOf(flow),
  // The whole content of a chain, as the input of iptables-restore (`rules`) or the output of iptables-save (`saved`).
  chains: sequenceOf(
    v.pipe(
      nonEmptyAssertion(
        mapping({ table, chain: text }, { ...remarkKeys, family: familyValue, rules: textList, saved: textList }),
        ({ rules, saved }) => rules !== undefined || saved !== undefined,
      ),
      v.transform((chain) => ({ rules: [], ...chain })),
    ),
  ),
  // Single rules that must exist, and chains or rules that must not.
  rules: sequenceOf(lenientMapping({ table, rule: text }, { ...remarkKeys, family: familyValue, saved: text })),
  absent: sequenceOf(
    nonEmptyAssertion(
      mapping({ table }, { ...remarkKeys, family: familyValue, chain: text, contains: text, rule: text }),
      ({ chain, contains, rule }) => hasContent([chain, contains, rule]),
    ),
  ),
  // The open health check node ports, and the number of local endpoints that each reports.
  openPorts: scalarListOf(integer),
  healthCounts: mappingOf(integer),
  // The metric `kubeproxy_sync_proxy_rules_no_local_endpoints_total`, by traffic policy.
  noLocalEndpoints: mapping({}, { internal: integer, external: integer }),
  // HTTP requests to the health check node ports.
  requests: sequenceOf(
    v.pipe(
      lenientMapping(
        { port: integer, expect: mapping({ status: integer, headers: textsByName, json: v.unknown(), text }, {}) },
        { ...remarkKeys, path: text },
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
    ...remarkKeys,
    mode: text,
    chainsWritten: settingList,
    chainsWrittenCount: integer,
    chainsDeleted: settingList,
    rulesLastSync: mappingOf(integer, table),
    rulesTotal: mappingOf(integer, table),
  },
  { assertionKeys: ['rulesTotal'] },
)

/** One step of a scenario: changes to the cluster (`clusterChangeKeys`), and assertions about the state after them. */
const step = lenientMapping(
  {},
  {
    ...stateAssertionKeys,
    ...clusterChangeKeys,
    note: withNormalizer((value) => (typeof value === 'object' ? JSON.stringify(value) : value), text),
    forceFullSync: boolean,
    sync,
    sync6: sync,
    // Text that the sync's input to iptables-restore must contain, or must not.
    restoreContains: textList,
    restoreLacks: textList,
    largeClusterMode: boolean,
    ...conntrackStepKeys,
    // The iptables chains and the nftables objects that differ from the state before this step.
    savedChanges: blankAsEmptyMapping(savedRules),
    tableChanges: blankAsEmptyMapping(nftTables),
  },
  { assertionKeys: [...Object.keys(stateAssertionKeys), 'largeClusterMode', 'conntrack', 'remaining'] },
)

/** The schema of a whole proxy scenario file. `ruleset` is the whole expected input of the first iptables-restore. */
export const proxySchema = lenientMapping(
  { config },
  {
    ...commonFileKeys,
    ...stateAssertionKeys,
    ruleset: mappingOf(text, familyKey),
    steps: sequenceOf(blankAsEmptyMapping(step)),
  },
  { assertionKeys: [...Object.keys(stateAssertionKeys), 'ruleset'] },
) satisfies v.GenericSchema<unknown, ProxyCase>
