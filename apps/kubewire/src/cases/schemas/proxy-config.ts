// The schema of the `config` key of a proxy scenario, a YAML test file of `kubewire test`. proxy.ts has the schema of
// the whole file. Every key is optional: `lenientMapping` takes the required keys, and then the optional ones.

import * as v from 'valibot'
import { boolean, lenientMapping, settingList, text, textList } from './values.ts'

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
export const config = lenientMapping(
  {},
  {
    nodeName: text,
    nodeIPs: textList,
    localAddresses: settingList,
    clusterCIDR: text,
    mode: text,
    env: lenientMapping({}, { nfacct: boolean, tcpBeLiberal: boolean }),
    ...configurationKeys,
  },
)
