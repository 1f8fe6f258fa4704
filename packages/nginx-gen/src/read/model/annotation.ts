// The types and helpers with which annotations are defined, both the built-in ones in read/annotations/ and those of
// extensions (plug-in modules that users write).
//
// A family is a group of related annotations, such as all `cors-*` ones. Its `resolve` combines their parsed values,
// and any objects that they refer to, into plain data, which the model stores under the family's name. Its `render`
// turns that data into nginx directives and says where they belong.

import type { ClusterSnapshot, Ingress, ObjectRef, Problem } from '@kubewire/kube-model'
import type { ValueParser } from '../../language/values/value-parser.ts'
import type { AccessEffect } from '../config-map/access-effect.ts'
import type { Settings } from '../config-map/registry.ts'
import type { RiskLevel } from '../config-map/security.ts'
import type { ControllerOptions } from '../flags/controller-options.ts'
import type { FeatureValues, Location } from './location.ts'
import type { PlacedOutput } from './placed-output.ts'
import type { Server } from './server.ts'

/** The chapter of the annotation reference that lists an annotation. */
export type AnnotationGroup =
  'routing' | 'canary' | 'balancing' | 'access' | 'headers' | 'limits' | 'proxy' | 'tls' | 'other'

/**
 * What happens when a value is invalid: `ignore` uses the default, `refuse` rejects the whole Ingress, and `deny` makes
 * its locations return 503. An annotation must not use `ignore` if that would weaken access control.
 */
export type InvalidValueEffect = 'ignore' | 'refuse' | 'deny'

/** An error in an annotation: a message, and optional fields (such as the missing object) that tools can act on. */
export type AnnotationFault = Pick<Problem, 'message' | 'missing' | 'needsSetting' | 'reason'>

/**
 * The definition of one annotation. The first of `names` is the main name; the others are aliases, read only if it is
 * absent.
 */
export interface Annotation<T> {
  readonly names: readonly [string, ...string[]]
  readonly group: AnnotationGroup
  /**
   * Whether ingress-nginx classifies the annotation as applying to a location or to the whole Ingress. An extension's
   * annotation that protects whole hosts (`inServer`) must have `ingress`. Those hosts then answer 503 while the
   * protection cannot be applied.
   */
  readonly scope: 'ingress' | 'location'
  /** The Ingress is rejected if this is above the ConfigMap's `annotations-risk-level`. */
  readonly risk: RiskLevel
  readonly value: ValueParser<T>
  readonly invalid: InvalidValueEffect
  /**
   * Whether the annotation restricts access. An invalid value must then deny, reject, or fall back to the strictest
   * setting. In an extension, `invalid: 'ignore'` then acts as `deny`.
   */
  readonly protective?: boolean
  /**
   * Whether changing the annotation can affect access, and whether the command `kubewire diff` can show the effect with
   * simulated requests. If it is omitted, `not-simulated` applies: `kubewire diff` reports a change as not compared.
   */
  readonly access?: AccessEffect
  /** A description of the default, shown in the reference and in the problem that reports an ignored value. */
  readonly fallback: string
  readonly summary: string
  /** A rough ranking, from 1 (common) to 3 (rare). It has no effect on behaviour. */
  readonly tier: 1 | 2 | 3
  /** The Gateway API equivalent, if it differs from that of the family. Empty if there is none. */
  readonly gatewayApi?: string
  /**
   * Describes a deliberate difference from ingress-nginx that applies to every value. `kubewire audit` then reports the
   * annotation as `changed`.
   */
  readonly difference?: string
}

/** Returns its argument unchanged. It exists to type-check the definition and infer the type of the value. */
export function defineAnnotation<T>(annotation: Annotation<T>): Annotation<T> {
  return annotation
}

/**
 * Returns the parsed value of one of the family's annotations, or `undefined` if it is absent, empty, or invalid and
 * ignored.
 */
export type AnnotationReader = <T>(annotation: Annotation<T>) => T | undefined

/** The inputs of a family's `resolve`, and its methods for reporting errors. */
export interface ResolveContext {
  /**
   * Whether this is the `/` location of the catch-all server, which no Ingress defines. Several ConfigMap settings,
   * such as source ranges and global authentication, do not apply to it.
   */
  readonly isBuiltIn: boolean
  /** The Ingress being read. `undefined` for the built-in `/` location of the catch-all server. */
  readonly ingress: Ingress | undefined
  readonly namespace: string
  /** The `namespace/name` of the Ingress. Names in nginx.conf, such as those of upstreams, contain a hash of it. */
  readonly key: string
  readonly snapshot: ClusterSnapshot
  readonly settings: Settings
  readonly options: ControllerOptions
  /** Reports whether the annotation is set, even if its value is invalid. */
  has(annotation: Annotation<unknown>): boolean
  /** Reports whether the annotation is present under its main name with an empty value. */
  isBlank(annotation: Annotation<unknown>): boolean
  /** Reports a warning; the Ingress is still served. `fallback` describes what happens instead. */
  warn(annotation: Annotation<unknown>, message: string | AnnotationFault, fallback: string): void
  /** Reports that the annotation needs an nginx module that is not installed. */
  unavailable(annotation: Annotation<unknown>, fallback: string): void
  /**
   * Makes every location of the Ingress return 503. `effect` describes the result if clients see something else, such
   * as 403.
   */
  deny(annotation: Annotation<unknown>, reason: string | AnnotationFault, effect?: string): void
  /** Rejects the whole Ingress. */
  refuse(annotation: Annotation<unknown>, reason: string | AnnotationFault): void
  /** Registers a file for nginx to read, and returns its name. A `pair` is a certificate with its private key. */
  addFile(kind: 'passwd' | 'ca' | 'crl' | 'pair', content: string): string
}

/** The inputs of a family's `render`, apart from the family's own value. */
export interface RenderContext {
  readonly location: Location
  readonly server: Server
  readonly settings: Settings
  readonly options: ControllerOptions
  /** Returns the path on disk of a file, given the name that `addFile` returned. */
  readonly filePath: (name: string) => string
  /** The directory for nginx's temporary files. */
  readonly tempDir: string
  /** The directive that sets a request header in this location, which depends on the backend protocol. */
  readonly setHeader: 'grpc_set_header' | 'proxy_set_header'
  /** What the families of an extension have rendered for the location. Only built-in families get it. */
  readonly extensionOutputs?: readonly PlacedOutput[]
  /**
   * Whether Lua applies settings such as timeouts and source ranges from the routing table, so that `render` can leave
   * them out of the directives. It can be true only if Lua routes the requests (`--routes=data`).
   */
  readonly hasRouteData?: boolean
  /** Whether Lua may enforce `limit-connections` instead of nginx. */
  readonly mayCountConnections?: boolean
}

/**
 * A group of related annotations. `resolve` turns them into a value of type `V`, and `render` turns that into
 * directives.
 */
export interface Family<V> {
  readonly name: string
  readonly annotations: readonly Annotation<unknown>[]
  resolve(read: AnnotationReader, context: ResolveContext): V
  render?(value: V, context: RenderContext): readonly PlacedOutput[]
}

/** Returns its argument unchanged. It exists to type-check the definition and infer the type of the value. */
export function defineFamily<V>(family: Family<V>): Family<V> {
  return family
}

/**
 * Returns a family's resolved value. `features` is the field of a location or Ingress that holds these values by family
 * name. Throws if the family is not registered.
 */
export function featureOf<V>(features: FeatureValues, family: Family<V>): V {
  if (!Object.hasOwn(features, family.name)) throw new Error(`no value of family ${family.name}`)
  return features[family.name] as V
}

/**
 * Parses `name` or `namespace/name` from an annotation. A bare name is looked up in `namespace`, that of the Ingress.
 * `kind` is left empty, because the text does not give it.
 */
export function parseObjectReference(name: string, namespace: string): ObjectRef & { readonly namespace: string } {
  const slash = name.indexOf('/')
  return slash < 0
    ? { kind: '', namespace, name }
    : { kind: '', namespace: name.slice(0, slash), name: name.slice(slash + 1) }
}
