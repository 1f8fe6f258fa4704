// Explains why nginx must be reloaded, for the controller's logs and metrics. It compares two models: the hosts, paths
// and settings that were read from the cluster before and after a change.

import { deepEqual } from '@kubewire/kube-model'
import type { Model } from '../../read/model/model.ts'
import type { Server } from '../../read/model/server.ts'

const maxReasons = 10

/**
 * A reason for a reload. The reload metric is labelled by `kind` only, so that the number of series does not grow with
 * the number of hosts.
 */
export interface ReloadCause {
  readonly kind: 'start' | 'setting' | 'host' | 'path' | 'stream' | 'file' | 'certificate' | 'other'
  readonly text: string
}

const cause = (kind: ReloadCause['kind'], text: string): ReloadCause => ({ kind, text })

/**
 * Describes for a log what differs between two models, such as settings, hosts and paths. Returns at most ten reasons,
 * followed by a count of the rest. If it finds no difference, the only reason is "configuration changed".
 */
export function reloadCauses(before: Model, after: Model): readonly ReloadCause[] {
  const ifChanged = (
    partOf: (model: Model) => unknown,
    kind: ReloadCause['kind'],
    subject: string,
  ): readonly ReloadCause[] => (deepEqual(partOf(before), partOf(after)) ? [] : [cause(kind, `${subject} changed`)])
  const streamsOf = ({ stream }: Model): object =>
    Object.fromEntries(stream.map((service) => [`${service.protocol} ${service.port}`, service]))
  const causes = [
    ...changedKeys(before.settings, after.settings).map((key) => cause('setting', `setting ${key} changed`)),
    ...serverCauses(before.servers, after.servers),
    ...changedKeys(streamsOf(before), streamsOf(after)).map((port) =>
      cause('stream', `stream service ${port} changed`),
    ),
    // A file's name is derived from its content, so it is enough to compare the names.
    ...ifChanged(({ files }) => namesOf(files), 'file', 'content of a file'),
    ...ifChanged(({ tls }) => tls.defaultCertificate?.id, 'certificate', 'default certificate'),
    ...ifChanged(gatewayPortsOf, 'other', 'ports of Gateways'),
    ...ifChanged(({ gateway }) => gateway?.streams ?? [], 'stream', 'stream routes'),
    ...ifChanged(({ gateway }) => gateway?.passthrough ?? [], 'other', 'TLS routes on an HTTPS port'),
  ]
  if (causes.length === 0) return [cause('other', 'configuration changed')]
  const more = causes.length - maxReasons
  return more > 0 ? [...causes.slice(0, maxReasons), cause('other', `and ${more} more`)] : causes
}

function gatewayPortsOf({ gateway }: Model): unknown {
  return (
    gateway?.ports
      // Only Gateways with their own Service have a `localPort`, and with it a server block in nginx.conf.
      .filter(({ localPort }) => localPort)
      .map(({ localPort, scheme, clientValidation }) => [localPort, scheme, clientValidation])
  )
}

function serverCauses(before: readonly Server[], after: readonly Server[]): ReloadCause[] {
  const oldByHost = new Map(before.map((server) => [server.host, server]))
  const newByHost = new Map(after.map((server) => [server.host, server]))
  const causes: ReloadCause[] = []
  for (const host of oldByHost.keys()) if (!newByHost.has(host)) causes.push(cause('host', `host ${host} removed`))
  for (const [host, server] of newByHost) {
    const oldServer = oldByHost.get(host)
    if (oldServer === undefined) causes.push(cause('host', `host ${host} added`))
    else if (!deepEqual(oldServer, server)) causes.push(...hostCauses(oldServer, server))
  }
  return causes
}

function hostCauses(before: Server, after: Server): ReloadCause[] {
  const paths = changedKeys(locationsByPath(before), locationsByPath(after))
  if (paths.length > 0) return paths.map((path) => cause('path', `host ${after.host} path ${path} changed`))
  return [cause('host', `host ${after.host} changed`)]
}

function locationsByPath(server: Server): { readonly [path: string]: unknown } {
  return Object.fromEntries(
    server.locations.map((location) => [`${location.route.match} ${location.route.path}`, location]),
  )
}

function namesOf(files: Model['files']): { readonly [name: string]: unknown } {
  return Object.fromEntries(files.map((file) => [file.name, true]))
}

function changedKeys(before: object, after: object): string[] {
  const oldValues = before as { readonly [key: string]: unknown }
  const newValues = after as { readonly [key: string]: unknown }
  const keys = new Set([...Object.keys(oldValues), ...Object.keys(newValues)])
  return [...keys].filter((key) => !deepEqual(oldValues[key], newValues[key])).sort()
}
