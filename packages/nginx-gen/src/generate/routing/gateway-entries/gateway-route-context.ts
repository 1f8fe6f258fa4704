// The input and the output that the steps of rendering one HTTPRoute or GRPCRoute share, for gateway-rules.ts and
// gateway-target.ts.
//
// A route is rendered into the routing table, which Lua reads from shared memory. Each *target* (backendRef) of a rule
// needs a settings class. It may also need *shared entries*: JSON that the table stores once, under a hash of its text.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { Settings } from '../../../read/config-map/registry.ts'
import type { GatewayModel, GatewayPolicy } from '../../../read/model/gateway.ts'
import type { RequestHeader } from '../../nginx-conf/request-headers.ts'
import type { SettingsClass } from '../classes/settings-class.ts'
import type { TargetSplitter } from '../gateway-conf/gateway-settings-class.ts'
import type { ActionEntry } from './gateway-entry.ts'
import { contentKey } from './gateway-keys.ts'
import { printReservedHeaders } from './reserved-headers.ts'

/** The Gateway, port and ConfigMap settings that a route is rendered with. */
export interface RouteRenderContext {
  readonly gateway: Pick<GatewayModel, 'features' | 'denied'>
  /** The file with the client certificate and key that the Gateway presents to backends. */
  readonly clientPairFile: string | undefined
  /** Whether the port validates client certificates. */
  readonly validatesClients: boolean
  /** The settings that the Gateway's `parametersRef` applies to all its routes. */
  readonly policy: GatewayPolicy | undefined
  readonly settings: Settings
  readonly headers: readonly RequestHeader[]
  /** Splits a target into its settings class and its entry in the routing table. */
  readonly splitTarget: TargetSplitter
}

/** A target's action (its filters as data), with its JSON `text` and its `key` among the shared entries. */
export interface StoredAction {
  readonly action: ActionEntry | undefined
  readonly key: string | undefined
  readonly text: string
}

/** The list of a target without filters, which all such routes of a settings class share. */
const plainReservedHeaders = memoizeByIdentity((managedHeaders: readonly RequestHeader[]) =>
  memoizeByIdentity((settingsClass: SettingsClass) => {
    const text = printReservedHeaders(settingsClass, managedHeaders, undefined)
    return { text, key: contentKey(text) }
  }),
)

/** Collects the shared table entries and the settings classes of one route. */
export class RouteOutput {
  readonly sharedEntries: Map<string, string> = new Map()
  readonly classes: Set<SettingsClass> = new Set()
  readonly #managedHeaders: readonly RequestHeader[]
  readonly #keyByText = new Map<string, string>()
  readonly #reservedHeaderKeys = new Map<string, string>()

  constructor(managedHeaders: readonly RequestHeader[]) {
    this.#managedHeaders = managedHeaders
  }

  /** Adds a value to the shared entries and returns its key. */
  store(text: string): string {
    const key = this.#keyByText.get(text) ?? contentKey(text)
    this.#keyByText.set(text, key)
    this.sharedEntries.set(key, text)
    return key
  }

  /**
   * Stores the names of the reserved headers of a target, and returns the key of that list. A header is reserved if
   * nginx sets it: clients must not send it with underscores instead of hyphens. The key is cached, because a list may
   * have thousands of headers, and a route has up to 2,048 pairs of a match and a target.
   */
  storeReservedHeaders(settingsClass: SettingsClass, { action, key: actionKey }: StoredAction): string {
    if (action === undefined) {
      const { key, text } = plainReservedHeaders(this.#managedHeaders)(settingsClass)
      this.sharedEntries.set(key, text)
      return key
    }
    const cacheKey = `${settingsClass.name} ${actionKey}`
    const key =
      this.#reservedHeaderKeys.get(cacheKey) ??
      this.store(printReservedHeaders(settingsClass, this.#managedHeaders, action))
    this.#reservedHeaderKeys.set(cacheKey, key)
    return key
  }
}
