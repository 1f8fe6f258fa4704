// Derives the checks of `explain --probe` from its plan. A check is one DNS lookup, TCP connection or HTTP request, and
// a `ClientPath` holds those of one client. Shared by observe.ts, which runs them, and by the script of `--dry-run`.

import type { KnownPod } from '../input/known-pods.ts'
import type { ProbeCheck } from './commands.ts'
import type { ProbeBackend } from './plan-backends.ts'
import type { ClientPath } from './plan-probe.ts'

/** How many redirects are followed from a client's request. */
export const maxRedirects = 4

/**
 * Groups the checks by where they run, so that each Pod needs one `kubectl exec`. The key `here` stands for this
 * machine.
 *
 * A shell script runs a Pod's batch with the programs that the Pod has. To limit memory use, it falls back to Node.js
 * only for the first check, so the request to the destination comes first.
 */
export function groupChecksByOrigin(
  clientPaths: readonly ClientPath[],
): ReadonlyMap<KnownPod | 'here', readonly ProbeCheck[]> {
  const batches = new Map<KnownPod | 'here', readonly ProbeCheck[]>()
  const add = (origin: ClientPath['client'], checks: readonly (ProbeCheck | undefined)[]): void => {
    if (origin === undefined) return
    const all = new Set([...(batches.get(origin) ?? []), ...checks.filter((check) => check !== undefined)])
    if (all.size > 0) batches.set(origin, [...all])
  }
  for (const { client, destinationCheck, lookupCheck, clusterIpCheck, backendCallerPod, backends } of clientPaths) {
    add(client, [destinationCheck, lookupCheck, clusterIpCheck])
    add(
      backendCallerPod,
      backends.filter(({ skipsRequest }) => !skipsRequest).map(({ check }) => check),
    )
  }
  return batches
}

export function distinctBackends(clientPaths: readonly ClientPath[]): readonly ProbeBackend[] {
  return [...new Set(clientPaths.flatMap(({ backends }) => backends))]
}

/** Returns the request with HTTP and HTTPS swapped, to retry one that may have used the wrong scheme. */
export function withOtherScheme(check: ProbeCheck): ProbeCheck {
  return { ...check, kind: check.kind === 'http' ? 'https' : 'http' }
}

/** Returns the request with `Host: localhost`, to retry one whose Host header may have been rejected. */
export function withLocalhostHeader(check: ProbeCheck): ProbeCheck {
  return { ...check, hostHeader: 'localhost', tlsServerName: undefined }
}
