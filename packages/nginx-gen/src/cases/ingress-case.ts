// The file format of Ingress test scenarios, as types and as lists of allowed keys. A scenario describes cluster
// objects, requests and the expected results.

import type { KubeObject } from '@kubewire/kube-model'
import { anyOf, type CaseKeys } from '@kubewire/kube-model/cases'

/** One scenario file: the controller's flags and ConfigMap, the objects of the cluster, and the results to expect. */
export interface IngressCase {
  readonly flags?: readonly string[]
  readonly configMap?: { readonly [key: string]: string }
  readonly certificates?: readonly CertificateSpec[]
  /** Environment variables of the controller. */
  readonly env?: { readonly [name: string]: string }
  readonly backends?: readonly BackendSpec[]
  /** The Kubernetes objects that exist at the start. */
  readonly cluster?: readonly KubeObject[]
  readonly requests?: readonly RequestSpec[]
  readonly steps?: readonly StepSpec[]
  readonly config?: ConfigSpec
  readonly admission?: readonly AdmissionSpec[] | FieldAdmissionSpec
  readonly metrics?: readonly MetricSpec[]
  readonly status?: readonly StatusSpec[]
  /** Flags with which the controller must fail to start, and the expected error message. */
  readonly flagErrors?: readonly { readonly flags: readonly string[]; readonly message: string }[]
  /**
   * Marks a security scenario, whose Ingresses contain malicious values. `apiServerAccepts: false` means that an API
   * server would reject one of the objects. `outcome: either` allows such an Ingress to be rejected or made harmless.
   */
  readonly safety?: { readonly outcome?: string; readonly apiServerAccepts?: boolean }
}

/** A certificate that the test runner generates. Secrets refer to it as `{{cert:NAME}}` and `{{key:NAME}}`. */
export interface CertificateSpec {
  readonly name: string
  readonly cn?: string
  readonly dns?: readonly string[]
  readonly days?: number
  readonly org?: string
  /** Whether it is a CA certificate. `issuer` names the CA certificate that signs this one. */
  readonly ca?: boolean
  readonly issuer?: string
  /** Whether it is a client certificate. */
  readonly client?: boolean
}

/**
 * A test server that acts as an endpoint. The role `echo` (the default) responds with a description of the request.
 * `gate` is an auth service, and `refuse` is an address on which nothing listens.
 */
export interface BackendSpec {
  readonly name: string
  readonly address: string
  readonly port: number
  readonly role?: 'echo' | 'gate' | 'refuse' | 'tcp-echo' | 'udp-echo'
}

/** A request to send, with its expected result. */
export interface RequestSpec {
  readonly method?: string
  readonly scheme?: 'http' | 'https'
  readonly host?: string
  readonly path?: string
  readonly headers?: { readonly [name: string]: string }
  readonly body?: string
  /** Sends a generated body of this many bytes. */
  readonly bodySize?: number
  /** The source address. Default: 127.0.0.1. */
  readonly client?: string
  /** How often to send the request. Default: 1. */
  readonly repeat?: number
  /** The name of a cookie jar. Requests with the same name share their cookies. */
  readonly jar?: string
  readonly sni?: string
  /** The name of the entry of `certificates` that the client presents. */
  readonly clientCert?: string
  /** Whether to send the path without normalizing it. */
  readonly rawPath?: boolean
  /** The HTTP version, such as `2`. */
  readonly http?: string
  /** `tcp` or `udp` names a port to connect to instead of making an HTTP request. `send` is the text to send to it. */
  readonly tcp?: number
  readonly udp?: number
  readonly send?: string
  readonly expect?: ExpectSpec
}

type StringMap = { readonly [name: string]: string }

/** The assertions about one request. `backend`, `upstream` and `seen` describe what the backends receive. */
export interface ExpectSpec {
  /** The allowed status codes, or a `/regex/`. `null` allows any. */
  readonly status?: number | readonly number[] | string | null
  readonly notStatus?: readonly number[] | number
  readonly backend?: string
  readonly location?: string
  readonly responseHeaders?: StringMap
  /** A synonym of `responseHeaders`. */
  readonly headers?: StringMap
  readonly absentHeaders?: readonly string[]
  readonly upstream?: {
    readonly path?: string
    readonly headers?: StringMap
    readonly absentHeaders?: readonly string[]
  }
  /** For each header name, text that the backend must not receive in that header. */
  readonly upstreamLacks?: StringMap
  readonly seen?: readonly SeenSpec[]
  /** The backends that must not receive a request. */
  readonly notSeen?: readonly string[]
  /** For each backend, the minimum and maximum number of the repeated requests that it receives. */
  readonly distribution?: { readonly [backend: string]: readonly [number, number] }
  /** For each status code, the minimum and maximum number of the repeated requests that get it. */
  readonly statuses?: { readonly [status: string]: readonly [number, number] }
  /** Whether all repeated requests must reach the same backend. */
  readonly sameBackend?: boolean
  readonly setCookie?: readonly CookieSpec[]
  readonly tlsSubject?: string
  readonly httpVersion?: string
  readonly bodyLacks?: string | readonly string[]
  readonly locationLacks?: string | readonly string[]
  /** For TCP and UDP: the expected reply. `refused` expects the connection to be refused instead. */
  readonly reply?: string
  readonly refused?: boolean
}

/** A request that a test backend must have received. */
export interface SeenSpec {
  readonly backend: string
  readonly method?: string
  readonly path?: string
  readonly headers?: StringMap
  readonly body?: string
  readonly bodyEmpty?: boolean
}

/** The expected attributes of a cookie that the response sets. */
export interface CookieSpec {
  readonly name: string
  readonly path?: string
  readonly domain?: string
  readonly maxAge?: number
  readonly sameSite?: string
  readonly secure?: boolean
  readonly httpOnly?: boolean
  readonly has?: readonly string[]
  readonly absent?: readonly string[]
}

/** A change to the cluster, followed by requests that check its effect. */
export interface StepSpec {
  readonly apply?: readonly KubeObject[]
  readonly delete?: readonly { readonly kind: string; readonly namespace?: string; readonly name: string }[]
  readonly configMap?: StringMap
  /** Whether the change must (true) or must not (false) cause a reload of nginx. */
  readonly reload?: boolean
  readonly requests?: readonly RequestSpec[]
}

/** Assertions about the generated nginx.conf. */
export interface ConfigSpec {
  readonly contains?: readonly string[]
  readonly absent?: readonly string[]
  readonly blocks?: readonly BlockSpec[]
  readonly absentDirectives?: readonly string[]
  /** The `server` blocks that must appear in this order, each identified by its first `server_name`. */
  readonly serverOrder?: readonly string[]
  /** Whether nginx must accept the file. `runIngressCase` skips this check, because it needs nginx. */
  readonly valid?: boolean
  readonly maxBytes?: number
}

/** Assertions about one `server` block, selected by its first `server_name`, or about a `location` in it. */
export interface BlockSpec {
  readonly server: string
  readonly location?: string
  readonly contains?: readonly string[]
  readonly absent?: readonly string[]
}

/** A request to the admission webhook, with the expected decision. */
export interface AdmissionSpec {
  readonly object?: KubeObject
  /** Whether the webhook must reject the object. `either` accepts both decisions. */
  readonly reject?: boolean | 'either'
  /** Text that the rejection message must contain. */
  readonly reason?: string
  /** Text to send instead of an AdmissionReview. `rawBodySize` sends that many spaces instead. */
  readonly rawBody?: string
  readonly rawBodySize?: number
  readonly httpStatus?: number | readonly number[]
}

/**
 * A shorter form of `AdmissionSpec`. Instead of containing the object, `object` names one in the scenario's `cluster`,
 * as `Kind namespace/name`.
 */
export interface FieldAdmissionSpec {
  readonly object: string
  readonly reject?: boolean
  readonly reason?: string
}

/**
 * An assertion about the controller's metrics. `has` is a sample that must exist; with `subset`, only the given labels
 * are compared. `type` has the form `NAME TYPE`, and `absent` is text that must not appear.
 */
export interface MetricSpec {
  readonly has?: string
  readonly subset?: boolean
  readonly type?: string
  readonly absent?: string
}

/** The expected `status.loadBalancer.ingress` of an object, in any order. */
export interface StatusSpec {
  readonly kind: string
  readonly namespace?: string
  readonly name: string
  readonly loadBalancer: readonly unknown[]
}

/**
 * Reports whether a parsed scenario file is an Ingress scenario rather than a DNS or kube-proxy one, based on its keys.
 */
export function isIngressCase(data: Readonly<Record<string, unknown>>): boolean {
  if ('queries' in data || 'flows' in data || 'corefile' in data) return false
  // kube-proxy scenarios can have `requests` too (for health checks), but their `config` describes a node.
  const { config } = data
  const hasConfig = typeof config === 'object' && config !== null
  if (hasConfig && 'nodeName' in config) return false
  if (!('cluster' in data)) return false
  const ingressKeys = ['backends', 'requests', 'configMap', 'certificates', 'admission', 'flagErrors']
  const steps: readonly (StepSpec | null)[] = Array.isArray(data['steps']) ? data['steps'] : []
  return ingressKeys.some((key) => key in data) || steps.some((step) => step?.requests !== undefined)
}

/** The keys that are allowed in the `expect` of a request. `anyOf` allows each listed key, with any value. */
export const expectKeys: Readonly<Record<string, CaseKeys>> = {
  ...anyOf(
    'status notStatus backend location responseHeaders headers absentHeaders upstreamLacks notSeen distribution',
  ),
  ...anyOf('statuses sameBackend tlsSubject httpVersion bodyLacks locationLacks reply refused'),
  upstream: anyOf('path headers absentHeaders'),
  seen: anyOf('backend method path headers body bodyEmpty'),
  setCookie: anyOf('name path domain maxAge sameSite secure httpOnly has absent'),
}

/** A certificate and its private key, both in PEM format. */
export interface KeyPair {
  readonly cert: string
  readonly key: string
}
