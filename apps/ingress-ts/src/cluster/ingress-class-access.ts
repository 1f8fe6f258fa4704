// Checks whether RBAC allows the controller to list IngressClasses. `createClusterState` watches them only if it does,
// and otherwise waits for the permission in the background.

import { systemClock } from '@kubewire/daemon-kit'
import { type Cluster, WatchError } from '@kubewire/informer'

/** Tries three times, because an API server that is starting may forbid everything for a moment. */
export async function mayListIngressClassesAtStartup(cluster: Cluster): Promise<boolean> {
  for (let attempt = 1; attempt <= 3; attempt++) {
    if (attempt > 1) await systemClock.sleep(500)
    if (await mayListIngressClasses(cluster)) return true
  }
  return false
}

/** Polls with exponential back-off until listing IngressClasses no longer gets 403 Forbidden. */
export async function waitForIngressClassAccess(cluster: Cluster, signal: AbortSignal): Promise<void> {
  let delayMs = 1000
  do {
    await systemClock.sleep(delayMs, signal)
    signal.throwIfAborted()
    delayMs = Math.min(2 * delayMs, 60_000)
  } while (!(await mayListIngressClasses(cluster)))
}

// Returns false if listing IngressClasses gets 403 Forbidden, and true after a success or any other error.
// COMPAT: only 403 turns IngressClass support off (ingress-nginx 1.15 cmd/nginx/main.go).
async function mayListIngressClasses(cluster: Cluster): Promise<boolean> {
  try {
    await cluster.request({ method: 'GET', path: '/apis/networking.k8s.io/v1/ingressclasses', query: { limit: 1 } })
    return true
  } catch (error) {
    const isForbidden = error instanceof WatchError && error.status?.code === 403
    return !isForbidden
  }
}
