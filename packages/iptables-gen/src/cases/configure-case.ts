// Converts a scenario's `config` section to generator options, with the same parser and defaults as the daemon. Passed
// to `createLibraryDriver`.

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

// Version 1 of the scenario format accepts any value in fields that do not affect rules, so those fields are dropped
// before parsing. It also accepts spaces between cluster CIDRs.
const irrelevantField =
  /(?:Period|Timeout|BindAddress)$|^(?:logging|clientConnection|ipvs|winkernel|oomScoreAdj|maxPerCore|min)$/

function readRuleFields(config: CaseConfig): ProxyConfiguration {
  const fields = { ...configurationOf(config), clusterCIDR: config.clusterCIDR?.replaceAll(' ', '') }
  const text = JSON.stringify(fields, (key, value: unknown) => (irrelevantField.test(key) ? undefined : value))
  const { values, problems } = parseConfiguration(text, 'config')
  if (values === undefined) throw new Error(problems.map(printProblem).join('\n'))
  return withDefaults(values)
}
