// `--from` and `--to` of a packet: addresses, or objects by name.

import type { ClusterSnapshot } from '@kubewire/kube-model'
import { type Place, PlaceError, parsePlace as parse } from '@kubewire/kube-model/internal'
import { ArgumentError } from '../errors.ts'

/** Runs `read`; a name that it rejects is the caller's mistake. */
export function asArgument<T>(read: () => T): T {
  try {
    return read()
  } catch (error) {
    throw error instanceof PlaceError ? new ArgumentError(error.message) : error
  }
}

/** @throws ArgumentError when the text is not a place, or names an object that is not there */
export function parsePlace(text: string, snapshot: ClusterSnapshot): Place {
  return asArgument(() => parse(text, snapshot))
}

/** Says where an address is none that the objects hold. */
export function assumedAddressNote(text: string, snapshot: ClusterSnapshot): readonly string[] {
  const { ip, isAssumed = false } = parsePlace(text, snapshot)
  return isAssumed ? [`${text} has no address yet; ${ip.text} is assumed`] : []
}

/** Says which port of a Service is asked where none is named and there are several. */
export function firstPortNote(text: string, snapshot: ClusterSnapshot): readonly string[] {
  const [, namespace = '', name = ''] = /^service\/([^/]+)\/([^/:]+)$/.exec(text) ?? []
  const ports = snapshot.services.get(name, namespace)?.spec?.ports ?? []
  const [first] = ports
  if (first === undefined || ports.length < 2) return []
  const asked = `${first.port}/${(first.protocol ?? 'TCP').toLowerCase()}`
  return [`using port ${asked}, the first of ${ports.length} (${text}:PORT selects another)`]
}
