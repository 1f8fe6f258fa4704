// Warns when a served TLS certificate expires within ten days, and again when it has expired. The check runs
// repeatedly, so it remembers its warnings and logs each only once per host.
// Source of the ten days: ingress-nginx 1.15 controller.go, createServers.

import type { Log } from '@kubewire/daemon-kit'
import type { CertificateDetails } from '../metrics/metrics.ts'

const expiryWarningMs = 10 * 24 * 60 * 60 * 1000

/**
 * Logs the warnings that have not been logged yet. `isPartial` means that `certificates` lists only some of the served
 * certificates. A call without `isPartial` forgets the certificates that it does not list, so they are warned about
 * again if they return.
 */
export type ExpiryWarner = (certificates: readonly CertificateDetails[], nowMs: number, isPartial?: boolean) => void

export function createExpiryWarner(log: Pick<Log, 'warn'>): ExpiryWarner {
  let loggedWarnings = new Set<string>()
  return (certificates, nowMs, isPartial) => {
    // The warnings to remember after this call. A partial list adds to the old ones; a complete list replaces them.
    const warningsToRemember = isPartial ? loggedWarnings : new Set<string>()
    for (const { host, namespace, secretName, notAfterMs } of certificates) {
      if (notAfterMs - nowMs >= expiryWarningMs) continue
      const message = notAfterMs <= nowMs ? 'a certificate has expired' : 'a certificate expires within ten days'
      const secret = `${namespace}/${secretName}`
      const key = `${message} ${host} ${secret} ${notAfterMs}`
      if (!loggedWarnings.has(key)) log.warn(message, { host, secret, notAfter: new Date(notAfterMs).toISOString() })
      warningsToRemember.add(key)
    }
    loggedWarnings = warningsToRemember
  }
}
