// Converts the `config` section of a test scenario (a "case") to the options of the rule generator, with the same
// parser and defaults as the kube-proxy daemon. The section contains KubeProxyConfiguration fields, and describes the
// node under test: its name, its addresses and, in `env`, its kernel features.

import { printProblem } from '@kubewire/kube-model'
import { type ProxyConfiguration, withDefaults } from '../config/defaults.ts'
import { familyOptions } from '../config/family-options.ts'
import { detectNodeIps, nodeAddresses } from '../config/node-ips.ts'
import { parseConfiguration } from '../config/parse.ts'
import { configurationOf, localAddressesOf } from './case-options.ts'
import type { CaseConfigurator } from './library-driver.ts'
import type { CaseConfig } from './proxy-case.ts'

/** Parses a scenario's `config`, and returns a function that gives the generator options for a Node and IP family. */
export const configureCase: CaseConfigurator = (config) => {
  const configuration = readRuleFields(config)
  return (node, family) =>
    familyOptions(
      configuration,
      {
        nodeName: config.nodeName ?? node?.metadata?.name ?? '',
        node,
        nodeIps: detectNodeIps(nodeAddresses(node), configuration.bindAddress),
        interfaceAddresses: localAddressesOf(config),
        isTcpLiberal: config.env?.tcpBeLiberal === true,
        hasNfacct: config.env?.nfacct === true,
      },
      family,
    )
}

// The fields that do not affect rules, matched by name at any depth. `maxPerCore` and `min` are under `conntrack`.
const irrelevantFieldPattern =
  /(?:Period|Timeout|BindAddress)$|^(?:logging|clientConnection|ipvs|winkernel|oomScoreAdj|maxPerCore|min)$/

/**
 * Parses the configuration and applies its defaults. Throws if it is invalid. The scenario format allows spaces between
 * cluster CIDRs, and any value in a field that does not affect rules, so those spaces and fields are removed first.
 */
function readRuleFields(config: CaseConfig): ProxyConfiguration {
  const fields = { ...configurationOf(config), clusterCIDR: config.clusterCIDR?.replaceAll(' ', '') }
  const text = JSON.stringify(fields, (key, value: unknown) => (irrelevantFieldPattern.test(key) ? undefined : value))
  const { values, problems } = parseConfiguration(text, 'config')
  if (values === undefined) throw new Error(problems.map(printProblem).join('\n'))
  return withDefaults(values)
}
