// Hints for `kubewire dns explain`, which simulates a DNS query against manifests or a cluster's objects (the "input").
// They say why a Service has no records, which similar names exist, or that an answer depends on an upstream server.

import type { QueryExplanation } from '@kubewire/dns-core'
import type { Explanation } from '@kubewire/kube-model'
import { simulateDnsLookup } from '../../engine/dns/look-up.ts'
import type { ExplainContext } from '../../engine/explain-context.ts'
import { runPlan } from '../../engine/hops.ts'
import { nextStep } from '../../engine/plan.ts'
import { parseConnectionTarget } from '../../engine/read-question.ts'
import { similarServices } from '../../input/similar-services.ts'
import { explainFirstFailure } from './failure-step.ts'

const clusterZone = 'cluster.local.'

const missingKubeDnsHint: Explanation = {
  where: 'hint',
  what: 'the NS addresses come from Service kube-system/kube-dns, which is not in the input',
}

/**
 * Returns at most one hint for a query that got no records. If the name belongs to an existing Service, the hint says
 * why it does not resolve; otherwise it suggests similar Services. `explanation` is the result of the simulated query,
 * and its `zone` is that of the Corefile server block that handled it.
 */
export async function unresolvedNameHints(
  context: ExplainContext,
  name: string,
  explanation: Pick<QueryExplanation, 'outcome' | 'zone'> | undefined,
): Promise<readonly Explanation[]> {
  const { outcome, zone = '.' } = explanation ?? {}
  // If a server block for some other zone handled the query, the name was not meant as a Service.
  const isOtherZone = zone !== '.' && !zone.endsWith(clusterZone)
  if (outcome === 'records' || isOtherZone) return []
  const normalizedName = name.toLowerCase().replace(/\.$/, '')
  // The name exists, but has no record of this type. Only the zone's own name gets a hint: its name server records
  // depend on the kube-dns Service, which is then presumed to be missing from the input.
  if (outcome === 'no records') return `${normalizedName}.` === clusterZone ? [missingKubeDnsHint] : []

  // Matches `SERVICE.NAMESPACE.svc.cluster.local`, optionally preceded by the hostname of an endpoint.
  const [, service = '', serviceNamespace] =
    /^(?:[a-z0-9-]+\.)?([^.]+)\.([^.]+)\.svc\.cluster\.local$/.exec(normalizedName) ?? []
  if (context.snapshot.services.get(service, serviceNamespace) !== undefined)
    return whyNoAddress(context, normalizedName)
  const [label = '', namespace = ''] = normalizedName.split('.')
  // `SERVICE.NAMESPACE` and `SERVICE.NAMESPACE.svc` resolve only through a Pod's search list.
  const named = /^[^.]+\.[^.]+(?:\.svc)?$/.test(normalizedName) && context.snapshot.services.get(label, namespace)
  const names = (named ? [named] : similarServices(context.snapshot.services, label, namespace))
    .slice(0, 3)
    .map(({ metadata }) => `${metadata?.name}.${metadata?.namespace}.svc.cluster.local`)
  if (names.length === 0) return []
  const searchListHint = normalizedName.endsWith('.cluster.local')
    ? ''
    : '; --client pod/NAMESPACE/NAME applies the search list of a Pod'
  return [{ where: 'hint', what: `did you mean ${names.join(' or ')}?${searchListHint}` }]
}

/** Finds out why `name` has no address, by simulating a connection to it from a hypothetical Pod. */
async function whyNoAddress(context: ExplainContext, name: string): Promise<readonly Explanation[]> {
  // An `unseen` client is a Pod that is not in the input. It gets the search list of the namespace `default`.
  const from = { kind: 'unseen', name: 'a Pod', ip: undefined } as const
  const lookup = await simulateDnsLookup(context, from, name, 'default')
  if (lookup.addresses.length > 0) return []
  // Any port will do, because the path fails before the port is used.
  const target = parseConnectionTarget({ to: `${name}:1` })
  // Start the simulation at name resolution (the step `name`), and report the first problem with DNS or the backends.
  return explainFirstFailure(runPlan(context, [nextStep('name', { from, target, lookup })]), 'dns', 'backend')
}

/** Returns a hint if the answer ends in a CNAME outside the cluster, whose addresses only an upstream server knows. */
export function externalCnameHints(explanation: QueryExplanation | undefined): readonly Explanation[] {
  const { openAlias } = explanation ?? {}
  if (openAlias === undefined || openAlias.endsWith('.cluster.local.')) return []
  return [{ where: 'hint', what: `${openAlias} is resolved upstream; its records are not known offline` }]
}
