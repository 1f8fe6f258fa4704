// What a ConfigMap key is: its type, its default, and the directives it becomes where it becomes any by itself.

import type { ConfigNode } from '../../language/syntax/node.ts'
import type { ValueParser } from '../../language/values/values.ts'
import type { OptionalModule } from '../flags/optional-modules.ts'
import type { AccessEffect } from './access-effect.ts'

/** The block that a setting's directives stand in. */
export type SettingPlace = 'main' | 'events' | 'http' | 'stream'

/** One key. Settings without `render` are read by other files (annotation defaults, listeners, filters). */
export interface Setting<T> {
  readonly value: ValueParser<T>
  readonly fallback: T
  readonly summary: string
  /** What holds when the text does not parse, where the default would open what is meant to be closed. */
  invalid?(text: string): T
  /**
   * Whether it restricts access. An invalid value never becomes the default: a running controller keeps the last good
   * one, then `invalid` is used, and if that leaves nothing the Ingresses it protects answer 503.
   */
  readonly protective?: boolean
  /** Whether a change of it can affect access. Absent means `not-simulated`. */
  readonly access?: AccessEffect
  /** How it differs from ingress-nginx, whatever its value. `kubewire audit` then calls it `changed`. */
  readonly difference?: string
  readonly place?: SettingPlace
  /** Module without which it has no effect. */
  readonly module?: OptionalModule
  render?(value: T): readonly ConfigNode[]
}

/** Keys of one area with their definitions. */
export type SettingTable<S> = { readonly [K in keyof S]: Setting<S[K]> }

/** Marks a key that cannot affect access. */
export function harmless<T>(setting: Setting<T>): Setting<T> {
  return { ...setting, access: 'harmless' }
}

/** Marks a key whose effect on access shows in simulated requests. */
export function simulated<T>(setting: Setting<T>): Setting<T> {
  return { ...setting, access: 'simulated' }
}

/** Marks a key that can affect access in a way that no simulated request shows. */
export function notSimulated<T>(setting: Setting<T>): Setting<T> {
  return { ...setting, access: 'not-simulated' }
}
