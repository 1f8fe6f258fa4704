// The libraries declare the scenario formats as interfaces, which are released API. `satisfies` holds the values of each
// schema to them; this holds their keys together in both directions. The compiler names a key that only one side has.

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

/** Keys that hold Kubernetes objects. */
type Opaque = 'cluster' | 'apply' | 'object'

/** Such as `requests.expect.status`. A mapping with any keys has none. */
type KeyPaths<T> = T extends readonly (infer Item)[]
  ? KeyPaths<Item>
  : T extends object
    ? string extends keyof T
      ? never
      : {
          [Key in Exclude<keyof T & string, Unread>]-?:
            | Key
            | (Key extends Opaque ? never : `${Key}.${KeyPaths<T[Key]>}`)
        }[Exclude<keyof T & string, Unread>]
    : never

type OnOneSide<A, B> = Exclude<KeyPaths<A>, KeyPaths<B>> | Exclude<KeyPaths<B>, KeyPaths<A>>
type Only<Allowed, Found extends Allowed> = Found

export type Ingress = Only<never, OnOneSide<IngressCase, InferOutput<typeof ingressSchema>>>
export type Dns = Only<`${string}.edns.options`, OnOneSide<DnsCase, InferOutput<typeof dnsSchema>>>
export type Proxy = Only<
  `config.${string}` | `steps.${'seed' | 'conntrack'}.${string}`,
  OnOneSide<ProxyCase, InferOutput<typeof proxySchema>>
>
