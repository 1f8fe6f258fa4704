// A compile-time check that each scenario schema accepts the same keys and value types as the interface that its
// library exports. The libraries cannot infer those interfaces from the schemas, because of `isolatedDeclarations`. On
// a mismatch, the compiler error names the path that only one side allows. Intended differences are listed below.

import type { DnsCase } from '@kubewire/dns-core/cases'
import type { ProxyCase } from '@kubewire/iptables-gen/cases'
import type { IngressCase } from '@kubewire/nginx-gen/cases'
import type { InferOutput } from 'valibot'
import type { dnsSchema } from './dns.ts'
import type { ingressSchema } from './ingress.ts'
import type { proxySchema } from './proxy.ts'

/** Keys that are only remarks, or that the command line consumes before it runs the scenario. */
type IgnoredKey =
  | 'scenario'
  | 'about'
  | 'note'
  | 'beyondOriginal'
  | 'deviation'
  | 'platform'
  | 'unsure'
  | 'manifests'
  | 'environment'
  | 'apiVersion'

/** Keys that hold Kubernetes objects. The `satisfies` of each schema checks those. */
type Opaque = 'cluster' | 'apply' | 'object'

/**
 * Every path and value that a type allows, as a union of strings. The parts of a string are:
 *
 * - `.key` for a key of an object, and `.*` for any key of a record;
 * - `[]` for an item of a list, and `[2]` for one of a tuple of two;
 * - at the end, the type of the value, as in `.requests[].scheme: 'https'` or `.requests[].scheme: undefined`.
 */
type Allowed<T> = unknown extends T
  ? ': unknown'
  : T extends readonly (infer Item)[]
    ? `[${number extends T['length'] ? '' : T['length']}]${Allowed<Item>}`
    : T extends object
      ? AllowedInObject<T>
      : `: ${ScalarName<T>}`

/** Renames each key to the strings that it allows, and collects the new keys with `keyof`. */
type AllowedInObject<T> = keyof { [Key in keyof T as AllowedAt<Exclude<Key, IgnoredKey> & string, T[Key]>]: true } &
  string

type AllowedAt<Key extends string, Value> = Key extends Opaque
  ? `.${Key}`
  : `.${string extends Key ? '*' : Key}${Allowed<Value>}`

type ScalarName<T> = string extends T
  ? 'string'
  : number extends T
    ? 'number'
    : T extends string
      ? `'${T}'`
      : `${T & (number | boolean | null | undefined)}`

type OnOneSide<A, B> = Exclude<Allowed<A>, Allowed<B>> | Exclude<Allowed<B>, Allowed<A>>
type ExpectNever<Found extends never> = Found

/** The command line applies these settings before a library gets the scenario. */
type ClusterSetting = `.${'complete' | 'podCidr'}: ${string}` | `.${'private' | 'reviewed'}${string}`
type ControllerSetting = `.${'flags' | 'configMap'}${string}`

/** A program may send a request that asserts nothing. */
type IngressDifference = ClusterSetting | `${string}.requests[].expect: undefined`

/** Only programs give EDNS options. */
type DnsDifference = ClusterSetting | ControllerSetting | `${string}.edns.options${string}`

type ProxyDifference =
  | ClusterSetting
  | ControllerSetting
  // The schema lists the words, where the interface takes any.
  | `${string}[].${'table' | 'family'}: ${'string' | `'${string}'`}`
  // The schema lists the keys, where the interface takes any.
  | `.config.${string}: unknown`
  | `.steps[].${'seed' | 'conntrack'}[].${string}`

export type Ingress = ExpectNever<Exclude<OnOneSide<IngressCase, InferOutput<typeof ingressSchema>>, IngressDifference>>
export type Dns = ExpectNever<Exclude<OnOneSide<Partial<DnsCase>, InferOutput<typeof dnsSchema>>, DnsDifference>>
export type Proxy = ExpectNever<Exclude<OnOneSide<ProxyCase, InferOutput<typeof proxySchema>>, ProxyDifference>>

// @ts-expect-error An extra key is detected.
export type OtherKey = ExpectNever<OnOneSide<IngressCase, IngressCase & { more?: string }>>
// @ts-expect-error An extra string literal is detected, at any depth.
export type OtherWord = ExpectNever<OnOneSide<{ list?: { keyword?: 'a' | 'b' }[] }, { list?: { keyword?: 'a' }[] }>>
// @ts-expect-error A key that only one side requires is detected.
export type OtherNeed = ExpectNever<OnOneSide<ProxyCase, Partial<ProxyCase>>>
// @ts-expect-error A different value type in a record is detected.
export type OtherValue = ExpectNever<OnOneSide<Record<string, number>, Record<string, string>>>
