// Builds the keys of the Gateway API entries in the routing table, which Lua reads from shared memory for each request.
//
// A Gateway listens either on the *shared address*, which also serves Ingresses, or on local ports of its own. The
// *socket* in a key is `http` or `https` in the first case, and the port number in the second.
//
// Keys start with a capital letter. Host headers and SNI names are lower-cased before a lookup, so a client cannot
// request one of these keys. For example:
//
// - `Lhttp *.example.org`: the listener for `*.example.org`.
// - `Rhttp *.example.org shop.example.org`: that listener's rules for the route hostname shop.example.org.
// - `P3 Rhttp *.example.org shop.example.org`: part 3 of those rules, if they are too many for one entry.
// - `Xhttp shop.example.org`: marks a hostname whose Gateway is rejected.
// - `Oblog shop.example.org`: marks a hostname that a namespace other than `blog` owns.
// - `S` and a hash: a value that other entries refer to, such as the backendRefs of a rule.

import { hashText } from '../../../language/encoding/hash.ts'

/**
 * A pseudo-socket for ACME challenges on the shared address. It uses the listeners of `http`, but has its own rules:
 * only the ACME solver routes that may answer challenges for the host of an Ingress.
 */
export const challengeSocket = 'acme'

/** Returns the key of a listener's entry. */
export function listenerKey(socket: string, hostname: string): string {
  return `L${socket} ${hostname}`
}

/**
 * Returns the key that marks a hostname whose Gateway is rejected, so that its requests do not fall through to
 * catch-all rules.
 */
export function rejectedHostKey(socket: string, hostname: string): string {
  return `X${socket} ${hostname}`
}

/**
 * Returns the key that marks `hostname` as owned by a namespace other than `namespace`. On the shared address, it stops
 * the routes of `namespace` that have no hostnames from serving that host.
 */
export function foreignHostKey(namespace: string, hostname: string): string {
  return `O${namespace} ${hostname}`
}

/** Returns the key of the rules that a listener has for one route hostname. */
export function rulesKey(socket: string, listenerHostname: string, routeHostname: string): string {
  return `R${socket} ${listenerHostname} ${routeHostname}`
}

/**
 * The rules of a hostname with many routes are split by path into this many further entries, called parts. Regex paths
 * stay in the main entry.
 */
export const partCount = 32

/** Returns the key of one part of an entry. Part 0 is the main entry. */
export function partKey(key: string, part: number): string {
  return part === 0 ? key : `P${part} ${key}`
}

/**
 * Returns the part, from 1 to `partCount`, that stores the matches for a path. Readers search all parts, so correctness
 * does not depend on this hash.
 */
export function partForPath(path: string): number {
  let sum = 0
  // A simple string hash. 65,521 is the largest prime below 2¹⁶.
  for (let i = 0; i < path.length; i++) sum = (sum * 31 + path.charCodeAt(i)) % 65_521
  return 1 + (sum % partCount)
}

/**
 * Returns a content-based key for a shared value, such as an action or the targets of a rule. Entries refer to the
 * value by this key, so the table stores it only once.
 */
export function contentKey(text: string): string {
  return `S${hashText(text)}`
}
