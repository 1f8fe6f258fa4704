// Generates the checks of `kubewire up` for one of the user's Ingresses.
//
// A check is a command and its expected output. `isInTour` means that it may also be printed after startup, for the
// user to try. The commands run in `outside`, the network namespace of a client outside the demo cluster. The backends
// are mock Pods, which always answer 200.

import { sampleUrl } from '@kubewire/analysis/internal'
import { type Ingress, keyOf } from '@kubewire/kube-model'
import { type DemoCheck, programCheck } from './check.ts'
import { curlViaIngress } from './ingress.ts'

/** The data of the ingress controller's ConfigMap. */
type ControllerSettings = { readonly [key: string]: string }

/**
 * Returns a check for a sample URL of each path of the Ingress. The check accepts 200, any status that the annotations
 * or the ConfigMap `settings` can cause, and for an HTTP URL a redirect to HTTPS on the same host.
 */
export function ingressChecksOf(ingress: Ingress, settings: ControllerSettings = {}): readonly DemoCheck[] {
  const statuses = [...new Set([200, ...configuredStatuses(ingress, settings)])].join('|')
  return sampleUrlsOf(ingress).map((url) => {
    // curl prints the status and the redirect target, such as `308 https://shop.example.org/`.
    const command = curlViaIngress(url, '-k', '-o', '/dev/null', '-w', '%{http_code} %{redirect_url}\\n')
    const { protocol, host } = new URL(url)
    const httpsRedirectPattern = protocol === 'http:' ? `|^30[1278] https://${host.replaceAll('.', '\\.')}(?:/|$)` : ''
    const expected = new RegExp(`^(?:${statuses})\\b${httpsRedirectPattern}`)

    const check = programCheck(`${keyOf(ingress)} serves ${url}`, 'outside', command, expected, { isInTour: true })
    return { ...check, needsIngress: true }
  })
}

/** Returns a sample URL for each path of an Ingress. Wildcard hosts are skipped. */
export function sampleUrlsOf(ingress: Ingress): readonly string[] {
  const tlsHosts = new Set((ingress.spec?.tls ?? []).flatMap(({ hosts = [] }) => hosts))
  return (ingress.spec?.rules ?? []).flatMap(({ host, http }) => {
    if (host?.startsWith('*')) return []
    const scheme = host && tlsHosts.has(host) ? 'https' : 'http'
    return (http?.paths ?? []).map(({ path = '/' }) => sampleUrl(scheme, host || 'any.example.org', path))
  })
}

/**
 * The statuses that an annotation or a key of the controller's ConfigMap can cause, in addition to a mock Pod's 200.
 */
const statusesByKey: readonly (readonly [key: RegExp, statuses: readonly number[]])[] = [
  [/^auth-type$/, [401]],
  [/^(?:global-)?auth-url$/, [401, 403]],
  [/^(?:global-)?auth-signin$|^app-root$|^temporal-redirect$/, [302]],
  [/^auth-tls-secret$/, [400, 403]],
  [/^(?:allow|white|deny)list-source-range$|^block-cidrs$/, [403]],
  [/^permanent-redirect$/, [301]],
]

/** Returns the statuses that the annotations and `settings` can cause, including those of a snippet's `return`. */
function configuredStatuses({ metadata }: Ingress, settings: ControllerSettings): readonly number[] {
  const prefix = 'nginx.ingress.kubernetes.io/'
  const statuses = Object.entries(settings).flatMap(([key, value]) => statusesCausedBy(key, value))
  for (const [key, value] of Object.entries(metadata?.annotations ?? {}))
    if (key.startsWith(prefix)) statuses.push(...statusesCausedBy(key.slice(prefix.length), value))
  return statuses
}

/** `key` is a ConfigMap key, or the name of an annotation without its prefix. */
function statusesCausedBy(key: string, value: string): readonly number[] {
  if (/^(?:permanent|temporal)-redirect-code$/.test(key)) return [Number(value)]
  if (key.endsWith('-snippet')) return [...value.matchAll(/\breturn (\d{3})\b/g)].map(([, status]) => Number(status))
  return statusesByKey.find(([pattern]) => pattern.test(key))?.[1] ?? []
}
