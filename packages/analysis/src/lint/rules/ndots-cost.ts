// Lint rule `ndots-cost`: reports complete host names in containers' environment variables that the resolver first
// tries with each search suffix. This applies to names with fewer than `ndots` (5) dots and no trailing dot
// (resolv.conf(5)), and typically means four lookups, each for A and AAAA.

import type { ClusterSnapshot, KubeObject } from '@kubewire/kube-model'
import { podTemplateOf } from '@kubewire/kube-model/infer'
import { isAnalysedKind } from '../../input/api-versions.ts'
import { buildPodResolverConfig } from '../../layers/pod-resolver.ts'
import { expandSearchList } from '../../layers/search-list.ts'
import { finding, type LintFinding, type LintRule } from '../lint-rule.ts'

export const ndotsCost: LintRule = {
  id: 'ndots-cost',
  severity: 'note',
  summary: 'a container uses a name that causes extra DNS queries through the search list',
  docs:
    'With `ndots:5`, a Pod tries `api.example.org` under its own namespace, `svc.cluster.local` and ' +
    '`cluster.local` before the name itself, each for A and AAAA. Add a trailing dot, use the short name inside ' +
    'the cluster, or set ndots to 1 or 2 in `dnsConfig.options`.',
  example: `apiVersion: apps/v1
kind: Deployment
metadata: {name: tea, namespace: shop}
spec:
  selector: {matchLabels: {app: tea}}
  template:
    metadata: {labels: {app: tea}}
    spec:
      containers: [{name: tea, env: [{name: API, value: "https://api.example.org/v1"}]}]
`,
  // `isAnalysedKind` excludes, for example, a custom resource that is named like a built-in kind.
  check: (snapshot, objects = []) =>
    objects.filter(isAnalysedKind).flatMap((object) => checkEnvHostnames(object, snapshot)),
}

function checkEnvHostnames(object: KubeObject, snapshot: ClusterSnapshot): LintFinding[] {
  // `podTemplateOf` does not handle Jobs, but a Job has its template in the same field as a Deployment.
  const spec = podTemplateOf(object.kind === 'Job' ? { ...object, kind: 'Deployment' } : object)?.spec
  const path = object.kind === 'Pod' ? 'spec' : 'spec.template.spec'
  if (spec === undefined) return []
  const resolver = buildPodResolverConfig(spec, object.metadata?.namespace ?? 'default')
  // A lower `ndots` means that it was set deliberately, or that the Pod uses its node's resolver with a different
  // search list.
  if (resolver.ndots < 5) return []
  return (spec.containers ?? []).flatMap(({ env = [] }, containerIndex) =>
    env.flatMap(({ value = '' }, envIndex): LintFinding[] => {
      const name = hostIn(value)
      if (name === undefined || needsSearchList(name, snapshot)) return []
      // The resolver tries the names in order, and stops at the absolute one.
      const namesBeforeAbsolute = expandSearchList(name, resolver).indexOf(`${name}.`)
      if (namesBeforeAbsolute <= 0) return []
      const namesTried = namesBeforeAbsolute + 1
      const message = `${name} takes ${namesTried * 2} queries (${namesTried} names, A and AAAA); with a trailing dot it takes 2`
      return [finding(object, `${path}.containers[${containerIndex}].env[${envIndex}].value`, message)]
    }),
  )
}

/**
 * Reports whether a name may be a partial cluster name, such as `SERVICE.NAMESPACE`, `SERVICE.NAMESPACE.svc` or
 * `POD.SERVICE`, which would no longer resolve with a trailing dot.
 */
function needsSearchList(name: string, { services, namespaces }: ClusterSnapshot): boolean {
  const labels = name.split('.')
  const last = labels.at(-1) ?? ''
  const secondLast = labels.at(-2) ?? ''
  if (last === 'svc' || services.get(secondLast, last) !== undefined || name.endsWith('.svc.cluster')) return true
  // A common top-level domain marks a public name, unless a Namespace has that name.
  if (/^(?:com|org|net|edu|gov|info|local|internal|[a-z]{2})$/.test(last) && namespaces.get(last) === undefined)
    return false
  // Any other name of up to three labels may be `SERVICE.NAMESPACE` or `POD.SERVICE.NAMESPACE`.
  return labels.length <= 3
}

/** Extracts a host name from a variable's value: the host of a URL, or a name that ends in `.svc.cluster.local`. */
function hostIn(value: string): string | undefined {
  const inUrl = /^[a-z][a-z0-9+.-]*:\/\/(?:[^/@]*@)?([a-z0-9.-]*\.[a-z]{2,})(?=[:/?#]|$)/i.exec(value)?.[1]
  const inCluster = /^([a-z0-9.-]+\.svc\.cluster\.local)(?=[:/]|$)/i.exec(value)?.[1]
  return (inUrl ?? inCluster)?.toLowerCase()
}
