// What nginx, and the reports, have not got yet: the journals of the pipeline's tables.

import type { DynamicData } from '../../generate/shared-memory/backends.ts'
import { classesIn, type DataChange, type ReloadCause, reloadCauses } from '../../generate/shared-memory/changes.ts'
import { backendLabel } from '../../read/model/backend.ts'
import { defaultCertificateId } from '../../read/model/tls.ts'
import type { Table } from '../graph/graph.ts'
import type { WantedFrame } from '../pipeline/frame-stages.ts'
import type { Outputs } from '../pipeline/outputs.ts'
import type { Pipeline } from '../pipeline/pipeline.ts'
import { isSameIngress } from '../quarantine/same-ingress.ts'
import type { Loaded } from './sync-machine.ts'
import type { Accepted } from './sync-port.ts'

function byKind<T>(
  { data }: Outputs,
  of: (table: Table<string>) => Iterable<readonly [string, T]>,
): { [K in keyof DynamicData]: Record<string, T> } {
  const [backends = {}, servers = {}, certificates = {}, routes = {}] = [
    data.backends,
    data.servers,
    data.certificates,
    data.routes,
  ].map((table) => Object.fromEntries(of(table)))
  return { backends, servers, certificates, routes }
}

/** All data. */
export function wholeData(outputs: Outputs): { [K in keyof DynamicData]: Record<string, string> } {
  return byKind(outputs, (table) => table.entries())
}

/** The data that has changed. */
export function pendingChange(outputs: Outputs): DataChange {
  return byKind(outputs, (table) => table.changes().map(([key, text]) => [key, text ?? null]))
}

/**
 * The part of it that need not wait for a reload: no route names a class outside `classes` or a file that is not
 * written, and nothing is removed that the running configuration may still use.
 */
export function earlyChange({ outputs, gateway }: Pipeline, classes: ReadonlySet<string>): DataChange {
  const passing = passingBackends(outputs).map((name) => JSON.stringify(backendLabel(name)))
  const awaited = [...passing, ...added(outputs.files).map(([name]) => name)]
  const isReady = (text: string): boolean =>
    classesIn(text).every((name) => classes.has(name)) && !awaited.some((name) => text.includes(name))
  // An entry may also be removed because its host gets a server block, or has parts that are replaced.
  const isGone = (key: string): boolean =>
    key.startsWith('R')
      ? gateway.hostnames.get(key.slice(key.lastIndexOf(' ') + 1)) === undefined
      : !/^[A-Z_]/.test(key) && outputs.hosts.get(key) === undefined
  return byKind(outputs, (table) =>
    table.changes().flatMap(([key, text]): readonly (readonly [string, string | null])[] => {
      if (text !== undefined) return isReady(text) ? [[key, text]] : []
      return table === outputs.data.routes && isGone(key) ? [[key, null]] : []
    }),
  )
}

/** A backend name that passes to another namespace must not change under the routes that still use it. */
function passingBackends({ backends }: Outputs): readonly string[] {
  // From now on nginx may have the new ones.
  backends.commitValues(added(backends))
  return backends.changes().flatMap(([name, now]) => {
    const before = backends.committed(name)?.service
    return before !== undefined && now?.service !== undefined && now.service.namespace !== before.namespace ? name : []
  })
}

/** The keys that have a value now and had none at their last commit, with that value. */
export function added<V>(table: Table<V>): readonly (readonly [string, V])[] {
  return table
    .changes()
    .flatMap(([key, value]) => (value === undefined || table.committed(key) !== undefined ? [] : [[key, value]]))
}

/** Why nginx reloads, for the log. */
export function reasonsToReload(
  { outputs, frame }: Pipeline,
  loaded: Loaded,
  before: WantedFrame,
): readonly ReloadCause[] {
  const hosts = outputs.data.routes
    .changes()
    .filter(([key, text = '']) => !/^[SP]/.test(key) && classesIn(text).some((name) => !loaded.classes.has(name)))
    .map(([key]): ReloadCause => ({ kind: 'host', text: `host ${key.split(' ').at(-1)} has settings that are new` }))
    .slice(0, 10)
  if (frame.id === before.id) return hosts.length > 0 ? hosts : [{ kind: 'other', text: 'settings of routes are new' }]
  const blocksOf = ({ model, routed }: WantedFrame): typeof model => ({
    ...model,
    servers: model.servers.filter(({ host }) => !routed.has(host)),
  })
  return [...hosts, ...reloadCauses(blocksOf(before), blocksOf(frame))].slice(0, 11)
}

/** The certificates that hosts get with the pending data. */
export function newCertificates({ outputs, settings }: Pipeline): Accepted['certificates'] {
  return outputs.data.servers.changes().flatMap(([key, id = '']) => {
    const certificate =
      id === defaultCertificateId ? settings.model.tls.defaultCertificate : outputs.certificates.get(id)
    return certificate === undefined ? [] : [[key.split(' ').at(-1) ?? '', certificate]]
  })
}

/**
 * Notes what the pipeline has now. The result is to be called once nginx serves that, when the pipeline may have moved on:
 * it makes those the last good versions, and returns what is new.
 */
export function checkpoint(pipeline: Pipeline): () => Omit<Accepted, 'certificates'> {
  const { outputs, quarantine, gateway, settings } = pipeline
  const { lastGood } = quarantine
  const tables = [outputs.served, outputs.problems, outputs.backends, ...pipeline.statusTables()] as Table<unknown>[]
  const changes = tables.map((table) => table.changes())
  const served = outputs.served.changes()
  const news = {
    problems: added(outputs.problems).map(([, problem]) => problem),
    routes: gateway.routes.changes().map(([key]) => key),
    haveGatewaysChanged:
      gateway.gateways.changes().length + gateway.policies.changes().length > 0 || pipeline.hasNewFrame(),
  }
  return () => {
    const ingresses = served.flatMap(([key, now]) => {
      const before = lastGood.ingresses.get(key)
      if (now === undefined) lastGood.ingresses.delete(key)
      else lastGood.ingresses.set(key, now.ingress)
      const isSame =
        now && before?.metadata?.uid === now.ingress.metadata?.uid && isSameIngress(before ?? {}, now.ingress)
      return now === undefined || isSame ? [] : [now.ingress]
    })
    lastGood.settings = settings.texts
    lastGood.extension = settings.extension
    for (const [at, table] of tables.entries()) table.commitValues(changes[at] ?? [])
    return { ...news, ingresses }
  }
}
