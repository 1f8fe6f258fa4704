// The controller updates nginx in two ways: it changes the data that Lua reads from shared memory, or it reloads
// nginx.conf. This file has the types for a state of nginx and for a change to that data, with their helpers.
//
// The routing table in shared memory refers to it by name. A class that nginx.conf does not have yet needs a reload.

import type { Model } from '../../read/model/model.ts'
import type { DynamicData } from './backends.ts'

/** A complete state of nginx. */
export interface NginxState {
  /** The hosts, paths and settings that were read from the cluster. */
  readonly model: Model
  /** The text of nginx.conf. */
  readonly text: string
  /**
   * Identifies everything in nginx.conf except the settings classes, so a different `frame` needs a reload. It is a
   * hash, or `text` itself if there is no routing table.
   */
  readonly frame: string
  /** The names of the settings classes that routes use. */
  readonly classes: readonly string[]
  /** The names of all settings classes in `text`, used or not. */
  readonly rendered: readonly string[]
  /** The hosts that Lua serves from the routing table in shared memory. */
  readonly routed: ReadonlySet<string>
  /** The contents of shared memory. */
  readonly data: DynamicData
}

/**
 * A change to nginx's shared memory. For each kind of data, it has the entries to set, and `null` for those to remove.
 */
export interface DataChange {
  readonly backends: { readonly [name: string]: string | null }
  /** The ID of each host's certificate, which is a key of `certificates`. */
  readonly servers: { readonly [host: string]: string | null }
  readonly certificates: { readonly [id: string]: string | null }
  /** The entries of the routing table, as JSON. */
  readonly routes: { readonly [host: string]: string | null }
}

/** Reports whether a change sets and removes nothing, so that it need not be sent to nginx. */
export function isEmptyChange(change: DataChange): boolean {
  return Object.values(change).every((part) => Object.keys(part).length === 0)
}

/** Returns the names of the settings classes that a routing table entry refers to. */
export function settingsClassNamesIn(entry: string): readonly string[] {
  return [...entry.matchAll(/"class":"(@class-[0-9a-f]+)"/g)].map(([, name = '']) => name)
}
