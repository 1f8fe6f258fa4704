// The libraries declare the scenario formats as interfaces, which are released API and which they cannot infer under
// `isolatedDeclarations`. This holds each schema to its interface in both directions: keys, whether they may be absent,
// and the types of values. The compiler names what only one side allows. Each intended difference is listed below.

import type { DnsCase } from '@kubewire/dns-core/cases'
import type { ProxyCase } from '@kubewire/iptables-gen/cases'
import type { IngressCase } from '@kubewire/nginx-gen/cases'
import type { InferOutput } from 'valibot'
import type { dnsSchema } from './dns.ts'
import type { ingressSchema } from './ingress.ts'
import type { proxySchema } from './proxy.ts'

/** Keys that are for people, or that the command line reads before a runner starts. */
type Unread =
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

/** All that a type allows, such as `.requests[].scheme: 'https'` and `.requests[].scheme: undefined`. */
type Allowed<T> = unknown extends T
  ? ': unknown'
  : T extends readonly (infer Item)[]
    ? `[${number extends T['length'] ? '' : T['length']}]${Allowed<Item>}`
    : T extends object
      ? keyof { [Key in keyof T as AllowedAt<Exclude<Key, Unread> & string, T[Key]>]: true } & string
      : `: ${ScalarName<T>}`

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
type None<Found extends never> = Found

/** A program may send a request that asserts nothing. */
type IngressDifference = `${string}.requests[].expect: undefined`

/** Only programs give EDNS options. */
type DnsDifference = `${string}.edns.options${string}`

type ProxyDifference =
  // The schema lists the words, where the interface takes any.
  | `${string}[].${'table' | 'family'}: ${'string' | `'${string}'`}`
  // The schema lists the keys, where the interface takes any.
  | `.config.${string}: unknown`
  | `.steps[].${'seed' | 'conntrack'}[].${string}`

export type Ingress = None<Exclude<OnOneSide<IngressCase, InferOutput<typeof ingressSchema>>, IngressDifference>>
export type Dns = None<Exclude<OnOneSide<Partial<DnsCase>, InferOutput<typeof dnsSchema>>, DnsDifference>>
export type Proxy = None<Exclude<OnOneSide<ProxyCase, InferOutput<typeof proxySchema>>, ProxyDifference>>

// @ts-expect-error A key is noticed.
export type OtherKey = None<OnOneSide<IngressCase, IngressCase & { more?: string }>>
// @ts-expect-error So is a word, at any depth.
export type OtherWord = None<OnOneSide<{ list?: { word?: 'a' | 'b' }[] }, { list?: { word?: 'a' }[] }>>
// @ts-expect-error So is a key that only one side needs.
export type OtherNeed = None<OnOneSide<ProxyCase, Partial<ProxyCase>>>
// @ts-expect-error So are the values of a mapping with any keys.
export type OtherValue = None<OnOneSide<Record<string, number>, Record<string, string>>>
