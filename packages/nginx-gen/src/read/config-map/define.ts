// Types and helpers for defining the keys of the controller's main ConfigMap ("settings"). A key has a parser, a
// default, and optionally the nginx directives that it renders.
//
// Keys are also classified for the command `kubewire diff`, which simulates requests against two configurations to
// find changes in access: which clients are admitted, with which credentials, and to which backend.

import { type ConfigNode, directive, literal } from '../../language/syntax/node.ts'
import type { ValueParser } from '../../language/values/value-parser.ts'
import { flag, integerFrom, listOf, splitList } from '../../language/values/values.ts'
import type { OptionalModule } from '../flags/optional-modules.ts'
import type { AccessEffect } from './access-effect.ts'

/** The nginx context in which a setting's directives are written. */
export type DirectiveContext = 'main' | 'events' | 'http' | 'stream'

/**
 * The definition of one ConfigMap key. A key without `render` is read by other code, for example as the default of an
 * annotation.
 */
export interface Setting<T> {
  /** Parses the key's text. */
  readonly value: ValueParser<T>
  /** The default. */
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

/** Defines a setting that renders no directive itself; other code reads its value. */
export function defineSetting<T>(value: ValueParser<T>, fallback: T, summary: string): Setting<T> {
  return { value, fallback, summary }
}

/** Defines a setting that has no effect without an optional nginx module. */
export function defineModuleSetting<T>(
  module: OptionalModule,
  value: ValueParser<T>,
  fallback: T,
  summary: string,
): Setting<T> {
  return { value, fallback, summary, module }
}

/**
 * Defines a non-negative integer that is rendered as the directive `name`, with `unit` appended, such as
 * `keepalive_timeout 75s`.
 */
export function numberDirectiveSetting(
  name: string,
  fallback: number,
  unit: '' | 's',
  summary: string,
  place: DirectiveContext = 'http',
): Setting<number> {
  return { value: integerFrom(0), fallback, summary, place, render: (n) => [directive(name, `${n}${unit}`)] }
}

/** Defines a boolean that is rendered as `name on` or `name off`. */
export function flagDirectiveSetting(
  name: string,
  fallback: boolean,
  summary: string,
  place: DirectiveContext = 'http',
): Setting<boolean> {
  return { value: flag, fallback, summary, place, render: (on) => [directive(name, on ? 'on' : 'off')] }
}

/** Defines a string that is rendered as the argument of the directive `name`. An empty string renders nothing. */
export function textDirectiveSetting(
  name: string,
  value: ValueParser<string>,
  fallback: string,
  summary: string,
  place: DirectiveContext = 'http',
): Setting<string> {
  return { value, fallback, summary, place, render: (text) => (text === '' ? [] : [directive(name, literal(text))]) }
}

/** Defines a comma-separated list without duplicates. If some items are invalid, the valid ones still apply. */
export function lenientListSetting<T>(
  itemParser: ValueParser<T>,
  fallback: readonly T[],
  summary: string,
): Setting<readonly T[]> & { invalid(text: string): readonly T[] } {
  return {
    value: { expected: listOf(itemParser).expected, parse: (text) => unique(listOf(itemParser).parse(text)) },
    fallback,
    summary,
    // `invalid` gives the value to use if `parse` fails.
    invalid: (text) => {
      const parsed = splitList(text).map((part) => itemParser.parse(part))
      return [...new Set(parsed.filter((part) => part !== undefined))]
    },
  }
}

function unique<T>(items: readonly T[] | undefined): readonly T[] | undefined {
  return items === undefined ? undefined : [...new Set(items)]
}

/** Marks a setting that restricts access, so that an invalid value does not fall back to the default. */
export function protective<T>(setting: Setting<T>): Setting<T> {
  return { ...setting, protective: true }
}

/**
 * Defines a list of allowed or trusted addresses. If some items are invalid and the key has no earlier valid value,
 * those items are dropped. An empty list would allow all, so if no item is left, the list becomes `[failClosedItem]`, a
 * value that admits no remote client.
 */
export function allowListSetting(
  itemParser: ValueParser<string>,
  fallback: readonly string[],
  failClosedItem: string,
  summary: string,
): Setting<readonly string[]> {
  const list = lenientListSetting(itemParser, fallback, summary)
  // A value that has only separators, such as `,`, is invalid rather than an empty list.
  const parse = (text: string): readonly string[] | undefined =>
    text !== '' && splitList(text).length === 0 ? undefined : list.value.parse(text)
  return protective({
    ...list,
    value: { ...list.value, parse },
    invalid: (text) => (list.invalid(text).length > 0 ? list.invalid(text) : [failClosedItem]),
  })
}

/**
 * Defines a list of blocked clients. If some items are invalid and the key has no earlier valid value, those items are
 * dropped. If no item is left, the Ingresses that the list protects return 503.
 */
export function denyListSetting(itemParser: ValueParser<string>, summary: string): Setting<readonly string[]> {
  return protective(lenientListSetting(itemParser, [], summary))
}
