// The keys that a kube-proxy test scenario file (`ProxyCase`) may have, so that a misspelled key can be reported.
// `anyOf('a b')` allows the keys `a` and `b`, with any value.

import { anyOf, type CaseKeys } from '@kubewire/kube-model/cases'

/** The keys allowed in a flow's `expect`. */
export const flowExpectKeys: Readonly<Record<string, CaseKeys>> = anyOf('verdict dnat masquerade')

// The runner ignores `note` and `beyondOriginal`. The latter marks an expectation that differs from the behaviour of
// upstream kube-proxy.
const flowKeys: CaseKeys = {
  ...anyOf('note beyondOriginal'),
  from: anyOf('kind ip iface'),
  to: anyOf('ip port protocol'),
  expect: flowExpectKeys,
}
const syncKeys: CaseKeys = {
  ...anyOf('mode chainsWritten chainsWrittenCount chainsDeleted note'),
  rulesLastSync: anyOf('filter nat'),
  rulesTotal: anyOf('filter nat'),
}
const familyKeys: CaseKeys = anyOf('IPv4 IPv6')
const tableKeys: CaseKeys = { IPv4: anyOf('chains sets maps'), IPv6: anyOf('chains sets maps') }

/** The keys of the expectations that are allowed both at the top level and in each step. */
const sharedExpectationKeys: { readonly [key: string]: CaseKeys } = {
  ...anyOf('openPorts healthCounts note beyondOriginal'),
  flows: flowKeys,
  chains: anyOf('table chain family rules saved note'),
  rules: anyOf('table family rule saved note'),
  absent: anyOf('table family chain contains rule note'),
  noLocalEndpoints: anyOf('internal external'),
  requests: { ...anyOf('port path note'), expect: anyOf('status headers json text') },
  saved: familyKeys,
  tables: tableKeys,
}

/**
 * The keys allowed in a scenario file, for `unknownKeys`.
 *
 * @deprecated Since 0.2.0. There is no public successor; `kubewire schema scenario` prints a schema that also checks
 * values.
 */
export const proxyCaseKeys: CaseKeys = {
  ...sharedExpectationKeys,
  ...anyOf('scenario about cluster'),
  config: {
    ...anyOf('nodeName nodeIPs localAddresses clusterCIDR mode bindAddress healthzBindAddress metricsBindAddress'),
    ...anyOf('bindAddressHardFail enableProfiling showHiddenMetricsForVersion detectLocalMode detectLocal'),
    ...anyOf('nodePortAddresses iptables ipvs nftables winkernel conntrack configSyncPeriod clientConnection'),
    ...anyOf('hostnameOverride oomScoreAdj featureGates logging portRange windowsRunAsService'),
    env: anyOf('nfacct tcpBeLiberal'),
  },
  ruleset: familyKeys,
  steps: {
    ...sharedExpectationKeys,
    ...anyOf('apply forceFullSync restoreContains restoreLacks largeClusterMode remaining savedChanges'),
    delete: anyOf('apiVersion kind namespace name'),
    sync: syncKeys,
    sync6: syncKeys,
    conntrackTable: anyOf('id protocol origSrc origSrcPort origDst origPort replySrc replyPort note'),
    conntrack: {
      ...anyOf('op id protocol origSrc origSrcPort origDst origPort replySrc replyPort'),
      ...anyOf('src srcPort origDstPort replySrcPort note beyondOriginal'),
    },
    seed: anyOf('protocol src srcPort origDst origDstPort replySrc replySrcPort note'),
    tableChanges: tableKeys,
  },
}
