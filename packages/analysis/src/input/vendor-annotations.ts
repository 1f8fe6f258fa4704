// Picks out the annotations that another product's controller may act on, going by their keys. Kubewire does not
// simulate them, so `explain`, `diff` and `lint` use this file to say when a result may be incomplete.

import type { KubeObject } from '@kubewire/kube-model'

/** The domains under which deployment tools, dashboards and the like annotate objects, as regular expressions. */
const toolDomains: readonly string[] = [
  String.raw`helm\.sh`,
  String.raw`argoproj\.io`,
  String.raw`fluxcd\.io`,
  String.raw`cert-manager\.io`,
  String.raw`gethomepage\.dev`,
  String.raw`hajimari\.io`,
  String.raw`prometheus\.io`,
  String.raw`config\.kubernetes\.io`,
  String.raw`k14s\.io`,
  String.raw`cattle\.io`,
]

/**
 * The beginnings of the annotation keys that configure nothing in a controller, as regular expressions. They include
 * `kubernetes.io/ingress.class`, which only selects a controller.
 */
const bookkeepingKeyPrefixes: readonly string[] = [
  String.raw`kubectl\.kubernetes\.io`,
  String.raw`kubernetes\.io\/(?:ingress\.class|tls-acme|description|change-cause)`,
  String.raw`gateway\.networking\.k8s\.io\/generator$`,
  String.raw`lint\.kubewire`,
  String.raw`.*\b(?:${toolDomains.join('|')})\/`,
  String.raw`external-dns\.`,
  String.raw`gatus\.`,
  String.raw`forecastle\.`,
]
const bookkeepingKeyPattern = new RegExp(`^(?:${bookkeepingKeyPrefixes.join('|')})`)

/**
 * Returns the keys of the annotations that a controller may act on: those with a prefix, except known bookkeeping ones.
 */
export function vendorAnnotations({ metadata }: KubeObject): readonly string[] {
  return Object.keys(metadata?.annotations ?? {}).filter((key) => key.includes('/') && !bookkeepingKeyPattern.test(key))
}

/**
 * Returns the annotations whose keys `vendorAnnotations` lists, plus those that select the Ingress class or publish a
 * name through external-dns.
 */
export function trafficAnnotations(object: KubeObject): { readonly [key: string]: string } {
  const keys = new Set(vendorAnnotations(object))
  const entries = Object.entries(object.metadata?.annotations ?? {})
  return Object.fromEntries(
    entries.filter(
      ([key]) => keys.has(key) || key === 'kubernetes.io/ingress.class' || key.startsWith('external-dns.'),
    ),
  )
}

const accessControlWords: readonly string[] = [
  'auth',
  'white-?list',
  'allow-?list',
  'deny-?list',
  'source-range',
  'middleware',
  'inbound-cidrs',
  'security-group',
  'waf',
  'plugins',
  'ip-?filter',
  'allow-?cidr',
]
const accessControlPattern = new RegExp(accessControlWords.join('|'), 'i')

/** Reports whether an annotation's name suggests that it restricts which clients can connect. */
export function isAccessControlKey(key: string): boolean {
  return accessControlPattern.test(key)
}
