// Collects the problems that the simulated DNS server, kube-proxy and ingress controller find in the input, for the web
// UI's Findings view.

import { createClusterDns, proxyOptionsOf, type resolveCluster } from '@kubewire/analysis/internal'
import { buildRuleset } from '@kubewire/iptables-gen'
import type { IpFamily, Problem } from '@kubewire/kube-model'
import { type EngineContext, proxySettingsOf } from './engine-context.ts'

/** Returns the problems that the DNS server, kube-proxy and the ingress controller find in the input. */
export function daemonProblems(
  { document, input: { snapshot } }: EngineContext,
  cluster: ReturnType<typeof resolveCluster>,
): readonly Problem[] {
  const families: readonly IpFamily[] = [4, 6]
  // An empty node name selects the first Node by name.
  const settings = proxySettingsOf(document.flags, '')
  const proxyProblems = families.flatMap(
    (family) => buildRuleset(snapshot, proxyOptionsOf(snapshot, settings, family)).problems,
  )
  const ingressProblems =
    snapshot.ingresses.size === 0 ? [] : cluster.controllers().flatMap(({ translation }) => translation.problems)
  const dnsProblems = corefileProblems(() => createClusterDns(snapshot, cluster.dns().corefile))
  return [...dnsProblems, ...proxyProblems, ...ingressProblems]
}

// Returns the Corefile's problems. An unusable Corefile becomes one more problem, so that the rest of the page still
// works.
function corefileProblems(dns: () => ReturnType<typeof createClusterDns>): readonly Problem[] {
  try {
    return dns().problems
  } catch (error) {
    if (!(error instanceof Error)) throw error
    return [
      {
        code: 'CLI_COREFILE',
        severity: 'error',
        object: { kind: 'ConfigMap', namespace: 'kube-system', name: 'coredns' },
        path: 'data.Corefile',
        message: error.message,
        fallback: 'DNS queries cannot be traced',
      },
    ]
  }
}

export function uniqueProblems(problems: readonly Problem[]): readonly Problem[] {
  const byText = new Map(problems.map((problem) => [JSON.stringify(problem), problem]))
  return [...byText.values()]
}
