// Types and helpers for defining the keys of the controller's main ConfigMap ("settings"). A key has a parser, a
// default, and optionally the nginx directives that it renders.
//
// Keys are also classified for the command `kubewire diff`, which simulates requests against two configurations to
// find changes in access: which clients are admitted, with which credentials, and to which backend.

import type { ConfigNode } from '../../language/syntax/node.ts'
import type { ValueParser } from '../../language/values/values.ts'
import type { OptionalModule } from '../flags/optional-modules.ts'
import type { AccessEffect } from './access-effect.ts'

/** The nginx context in which a setting's directives are written. */
export type DirectiveContext = 'main' | 'events' | 'http' | 'stream'

/**
 * The definition of one ConfigMap key. `fallback` is its default. A key without `render` is read by other code, for
 * example as the default of an annotation.
 */
export interface Setting<T> {
  readonly value: ValueParser<T>
  readonly fallback: T
  readonly summary: string
  /** Returns the value to use instead of the default if the text is invalid, such as the valid items of a list. */
  invalid?(text: string): T
  /**
   * Whether the key restricts access. An invalid value is then not simply replaced by the default:
   *
   * - A running controller keeps the key's last valid value.
   * - If it has none, the result of the `invalid` method is used.
   * - If there is no such method, or it returns an empty list, the Ingresses that the key would protect return 503.
   */
  readonly protective?: boolean
  /**
   * Whether changing the key can affect access, and whether `kubewire diff` can simulate that. Default:
   * `not-simulated`.
   */
  readonly access?: AccessEffect
  /**
   * Describes a difference from ingress-nginx that applies to every value. `kubewire audit` then reports the key as
   * `changed`.
   */
  readonly difference?: string
  /** The nginx context in which the result of `render` is written. */
  readonly place?: DirectiveContext
  /** The optional nginx module that the key needs in order to have any effect. */
  readonly module?: OptionalModule
  render?(value: T): readonly ConfigNode[]
}

/** The definitions of all keys of the settings type `S`. */
export type SettingTable<S> = { readonly [K in keyof S]: Setting<S[K]> }

/** Marks a key that cannot affect access. */
export function accessNeutral<T>(setting: Setting<T>): Setting<T> {
  return { ...setting, access: 'harmless' }
}

/** Marks a key that can affect access, in a way that the simulated requests of `kubewire diff` show. */
export function simulatedByDiff<T>(setting: Setting<T>): Setting<T> {
  return { ...setting, access: 'simulated' }
}

/** Marks a key that can affect access in a way that no simulated request shows. */
export function notSimulatedByDiff<T>(setting: Setting<T>): Setting<T> {
  return { ...setting, access: 'not-simulated' }
}
