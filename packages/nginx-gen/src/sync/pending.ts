// What nginx, and the reports, have not got yet: the journals of the pipeline's tables.

import type { DynamicData } from '../dynamic/backends.ts'
import { classesIn, type DataChange, reloadReasons } from '../dynamic/plan-update.ts'
import { defaultCertificateId } from '../model/tls.ts'
import { isSameIngress } from '../quarantine/render-state.ts'
import type { WantedFrame } from './frame-stages.ts'
import type { Table } from './graph.ts'
import type { Outputs } from './outputs.ts'
import type { Pipeline } from './pipeline.ts'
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
export function wholeData(outputs: Outputs): DynamicData {
  return byKind(outputs, (table) => table.entries())
}

/** The data that has changed. */
export function pendingChange(outputs: Outputs): DataChange {
  return byKind(outputs, (table) => table.changes().map(([key, text]) => [key, text ?? null]))
}

/** The part of it that need not wait for a reload: nothing is removed, and no route names a class that nginx lacks. */
export function earlyChange(outputs: Outputs, { classes }: Loaded): DataChange {
  const mustWait = passesOn(outputs)
  const isReady = (text: string): boolean => classesIn(text).every((name) => classes.has(name))
  return byKind(outputs, (table) => (mustWait ? [] : written(table).filter(([, text]) => isReady(text))))
}

/** The backends of `earlyChange` alone. */
export function earlyBackends(outputs: Outputs): DataChange {
  return byKind(outputs, (table) => (table === outputs.data.backends && !passesOn(outputs) ? written(table) : []))
}

function written(table: Table<string>): readonly (readonly [string, string])[] {
  return table.changes().flatMap(([key, text]) => (text === undefined ? [] : [[key, text]]))
}

/** A backend name that passes to another namespace must not change under the routes that still use it. */
function passesOn({ backends }: Outputs): boolean {
  return backends.changes().some(([name, now]) => {
    const before = backends.committed(name)?.service
    return before !== undefined && now?.service !== undefined && now.service.namespace !== before.namespace
  })
}

/** The keys that have a value now and had none at their last commit, with that value. */
export function added<V>(table: Table<V>): readonly (readonly [string, V])[] {
  return table
    .changes()
    .flatMap(([key, value]) => (value === undefined || table.committed(key) !== undefined ? [] : [[key, value]]))
}

/** Why nginx reloads, for the log. */
export function reasonsToReload({ outputs, frame }: Pipeline, loaded: Loaded, before: WantedFrame): readonly string[] {
  const hosts = outputs.data.routes
    .changes()
    .filter(([key, text = '']) => !/^[SP]/.test(key) && classesIn(text).some((name) => !loaded.classes.has(name)))
    .map(([key]) => `host ${key.split(' ').at(-1)} has settings that are new`)
    .slice(0, 10)
  if (frame.id === before.id) return hosts.length > 0 ? hosts : ['settings of routes are new']
  const blocksOf = ({ model, routed }: WantedFrame): typeof model => ({
    ...model,
    servers: model.servers.filter(({ host }) => !routed.has(host)),
  })
  return [...hosts, ...reloadReasons(blocksOf(before), blocksOf(frame))].slice(0, 11)
}

/** The certificates that hosts get with the pending data. */
export function newCertificates({ outputs, settings }: Pipeline): Accepted['certificates'] {
  return outputs.data.servers.changes().flatMap(([key, id = '']) => {
    const certificate =
      id === defaultCertificateId ? settings.model.tls.defaultCertificate : outputs.certificates.get(id)
    return certificate === undefined ? [] : [[key.split(' ').at(-1) ?? '', certificate]]
  })
}

/** Makes what is served the last good versions, and returns what is new. */
export function accept(pipeline: Pipeline): Omit<Accepted, 'certificates'> {
  const { outputs, quarantine, gateway } = pipeline
  const { lastGood } = quarantine
  const ingresses = outputs.served.changes().flatMap(([key, served]) => {
    const before = lastGood.ingresses.get(key)
    if (served === undefined) lastGood.ingresses.delete(key)
    else lastGood.ingresses.set(key, served.ingress)
    const isSame =
      served && before?.metadata?.uid === served.ingress.metadata?.uid && isSameIngress(before ?? {}, served.ingress)
    return served === undefined || isSame ? [] : [served.ingress]
  })
  lastGood.settings = pipeline.settings.texts
  lastGood.extension = pipeline.settings.extension
  const accepted = {
    ingresses,
    problems: added(outputs.problems).map(([, problem]) => problem),
    routes: gateway.routes.changes().map(([key]) => key),
    haveGatewaysChanged:
      gateway.gateways.changes().length + gateway.policies.changes().length > 0 || pipeline.hasNewFrame(),
  }
  for (const table of [outputs.served, outputs.problems, outputs.backends]) table.commit()
  pipeline.commitStatus()
  return accepted
}
