// Hints for `ingress explain` when an Ingress defines the request's host, but the controller ignores that Ingress or
// its use of the host.
//
// A `Translation` is what the controller made of the cluster: its model of the nginx configuration (`value`), the
// Ingresses that it `accepted`, and the `problems` that it found. `listHostClaims` lists the host names and patterns
// that an Ingress uses, each with its field path.

import {
  type ClusterSnapshot,
  type Explanation,
  type Ingress,
  type ObjectRef,
  type Problem,
  printRef,
  refOf,
  sortedObjects,
} from '@kubewire/kube-model'
import type { Translation } from '@kubewire/nginx-gen'
import { listHostClaims, matchesHost } from '@kubewire/nginx-gen/internal'

/**
 * Returns a line of explanation for each Ingress that cannot use the host because another namespace owns it. If no
 * accepted Ingress serves the host, also returns one for each ignored Ingress that defines it.
 */
export function unservedHostHints(
  snapshot: ClusterSnapshot,
  { value: model, accepted, problems }: Pick<Translation, 'value' | 'accepted' | 'problems'>,
  requestHost: string,
): readonly Explanation[] {
  const host = requestHost.replace(/:[0-9]+$/, '').toLowerCase()
  const acceptedNames = new Set(accepted.map(printRef))
  // A `server` for the host is not enough: a rejected Ingress with access rules gets one too, which denies requests.
  const isServed = model.servers
    .filter((server) => server.host === host || server.aliases.includes(host))
    .some(({ locations }) => locations.some(({ route }) => route.ingress && acceptedNames.has(printRef(route.ingress))))
  const prefix = model.options.annotationsPrefix
  return sortedObjects(snapshot.ingresses).flatMap((ingress) => {
    if (!definesHost(ingress, host, prefix)) return []
    const object = refOf(ingress, 'Ingress')
    const ownershipProblem = hostOwnershipProblem(ingress, host, prefix, problems)
    if (ownershipProblem !== undefined) return explainIgnoredIngress(object, [ownershipProblem])
    return isServed || acceptedNames.has(printRef(object)) ? [] : explainIgnoredIngress(object, problems)
  })
}

/**
 * Returns the problem that says the Ingress cannot use this host because another namespace owns it, if there is one.
 */
function hostOwnershipProblem(
  ingress: Ingress,
  host: string,
  prefix: string,
  problems: readonly Problem[],
): Problem | undefined {
  const key = printRef(refOf(ingress, 'Ingress'))
  const paths = listHostClaims(ingress, prefix)
    // Skip the hosts of `spec.tls`, which route no requests, and the catch-all (`unclaimed`) of a rule without a host.
    .filter((claim) => claim.source !== 'tls' && claim.match !== 'unclaimed' && matchesHost(claim, host))
    .map(({ fieldPath }) => fieldPath)
  return problems.find(
    ({ code, object, path }) => code === 'NGX_HOST_OWNED' && paths.includes(path) && printRef(object) === key,
  )
}

function definesHost(ingress: Ingress, host: string, prefix: string): boolean {
  return listHostClaims(ingress, prefix).some((claim) => claim.source !== 'tls' && matchesHost(claim, host))
}

/** Gives the Ingress's first error, or else its first problem, as the reason. `fallback` is its consequence. */
function explainIgnoredIngress(object: ObjectRef, problems: Translation['problems']): Explanation {
  const ingressProblems = problems.filter((problem) => printRef(problem.object) === printRef(object))
  const { path, message, fallback } =
    ingressProblems.find(({ severity }) => severity === 'error') ?? ingressProblems[0] ?? {}
  const fieldPrefix = path === '' ? '' : `${path}: `
  const because = message === undefined ? '' : `: ${fieldPrefix}${message}; ${fallback}`
  return { where: 'why', what: `${printRef(object)} defines this host but is ignored${because}`, origin: [object] }
}
