// Generates the checks of `kubewire up` for one of the user's Services.
//
// A check is a command and its expected output. `isInTour` means that it may also be printed after startup, for the
// user to try. The commands run in `client`, the network namespace of a Pod in the demo cluster. A check with
// `needsFullDemo` needs kube-proxy's rules, which the demo installs only when it runs as root.

import { endpointSlicesOf, readyEndpoints } from '@kubewire/analysis/internal'
import { type ClusterSnapshot, joinHostPort, type Service } from '@kubewire/kube-model'
import { type DemoCheck, programCheck } from './check.ts'
import { dnsCheck } from './dns-check.ts'

/**
 * Returns the checks for one Service: its name resolves, and its first TCP port responds (or refuses connections, if no
 * endpoint is ready). An ExternalName or headless Service, or one without a TCP port, gets only the DNS check. A
 * headless Service without a ready endpoint has no DNS records, so it gets no check.
 */
export function serviceChecks(snapshot: ClusterSnapshot, service: Service): readonly DemoCheck[] {
  const { type, clusterIP = '', ports = [] } = service.spec ?? {}
  const { name = '', namespace = '' } = service.metadata ?? {}
  const dnsName = `${name}.${namespace}.svc.cluster.local`
  const isReady = readyEndpoints(endpointSlicesOf(snapshot, service)).length > 0
  const dnsOptions = { isInTour: true }
  if (type === 'ExternalName') {
    const target = service.spec?.externalName ?? ''
    // Compare only the first record, which is the CNAME. The records of its target may follow.
    const reduceOutput = (output: string): string => output.split('\n')[0] ?? ''
    return [
      dnsCheck(`${namespace}/${name} resolves to a CNAME`, [dnsName], `${target.replace(/\.$/, '')}.`, {
        ...dnsOptions,
        reduceOutput,
      }),
    ]
  }
  if (clusterIP === 'None') {
    return isReady
      ? [dnsCheck(`${namespace}/${name} resolves to its endpoints`, [dnsName], /^[0-9a-f.:\n]+$/, dnsOptions)]
      : []
  }
  const checks = [dnsCheck(`${namespace}/${name} resolves to its cluster IP`, [dnsName], clusterIP, dnsOptions)]
  const port = ports.find(({ protocol = 'TCP' }) => protocol === 'TCP')?.port
  if (port === undefined) return checks
  const url = `http://${joinHostPort(clusterIP, port)}/`
  const serviceName = `${namespace}/${name}`
  return [...checks, isReady ? respondsCheck(serviceName, url) : refusesCheck(serviceName, url)]
}

const curl = ['curl', '-sS', '-g', '--max-time', '10'] as const

/** Checks that a mock Pod replies, which it does with `NAME at ADDRESS got GET / host …`. */
function respondsCheck(serviceName: string, url: string): DemoCheck {
  const options = { isInTour: true, needsFullDemo: true }
  return programCheck(`${serviceName} answers`, 'client', [...curl, url], / got GET \/ host /, options)
}

/** Checks that curl cannot connect, which it reports with exit code 7. */
function refusesCheck(serviceName: string, url: string): DemoCheck {
  const title = `${serviceName} has no endpoints and refuses connections`
  const command = [...curl, '-o', '/dev/null', '-w', 'exit %{exitcode}', url] as const
  return programCheck(title, 'client', command, 'exit 7', { needsFullDemo: true })
}
