// Sets up the `healthCheckNodePort` servers of one IP family. Load balancers probe them to learn whether this node has
// endpoints of a Service with `externalTrafficPolicy: Local`. A failure to listen is logged and recorded as an Event.

import type { ProxyOptions } from '@kubewire/iptables-gen'
import type { IpFamily } from '@kubewire/kube-model'
import { createHealthPorts, type HealthPorts } from '../health/health-ports.ts'
import { isHealthy } from '../health/proxy-health.ts'
import { familyName } from '../kernel/platform.ts'
import type { ProxyContext } from '../proxy-context.ts'
import { recordEvent } from '../report/events.ts'

/**
 * Returns an empty set of servers, whose ports the caller opens with `setServices`. They listen on the addresses that
 * serve NodePorts at that time, and are closed at shutdown.
 */
export function startHealthPorts(
  { options, cluster, clock, nodeName, healthState }: ProxyContext,
  family: IpFamily,
  nodePortAddresses: () => ProxyOptions['nodePortAddresses'],
): HealthPorts {
  const { configuration, log, shutdown } = options
  const anyAddress = family === 4 ? '0.0.0.0' : '::'
  const healthPorts = createHealthPorts({
    get addresses() {
      const current = nodePortAddresses()
      return current.kind === 'all' ? [anyAddress] : current.addresses.map((ip) => ip.text)
    },
    isProxyHealthy: () => isHealthy(healthState.health, clock.nowMs(), configuration.syncPeriodMs),
    log,
    onListenFailure: (service, message) => {
      log.error('Failed to listen on the healthCheckNodePort; retrying', {
        service: `${service.namespace}/${service.name}`,
        err: message,
        fix: "stop the process on this port, or change the Service's healthCheckNodePort",
      })
      const regarding = { kind: 'Service', ...service }
      void recordEvent(
        cluster,
        nodeName,
        { type: 'Warning', reason: 'FailedToStartServiceHealthcheck', action: 'Listen', note: message, regarding },
        Date.now(),
        log,
      )
    },
  })
  shutdown.defer(`health check node ports ${familyName(family)}`, () => healthPorts.close())
  return healthPorts
}
