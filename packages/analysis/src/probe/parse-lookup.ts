// Parses the output of the DNS lookup that `explain --probe` runs on a client, for observe.ts. For example:
//
//   search shop.svc.cluster.local svc.cluster.local
//   nameserver 10.96.0.10
//   10.96.0.80 STREAM
//
// The probe's scripts add lines of their own:
// - `exit N` or `timed out`: how the lookup program ended.
// - `proxy except LIST`: an HTTP proxy is configured, and LIST is the value of NO_PROXY.

import { parseIp } from '@kubewire/kube-model'

/** The result of a DNS lookup on a client, with the client's resolver and proxy settings. */
export interface ObservedLookup {
  /**
   * `missing` means that the name was not found, and `silent` that the lookup timed out. Absent if the client has no
   * lookup tool.
   */
  readonly outcome?: 'found' | 'missing' | 'silent'
  readonly addresses: readonly string[]
  readonly nameservers: readonly string[]
  readonly searchDomains: readonly string[]
  /** The entries of NO_PROXY. Present only if the container has an HTTP proxy configured. */
  readonly noProxy?: readonly string[]
}

/** Parses the output of a lookup check: resolv.conf, followed by the output of `getent ahosts`. */
export function parseLookup(text: string): ObservedLookup {
  const captures = (pattern: RegExp): readonly string[] => [...text.matchAll(pattern)].map(([, token = '']) => token)
  const addresses = [...new Set(captures(/^(\S+)\s+STREAM/gm).flatMap((token) => parseIp(token)?.text ?? []))]
  let outcome: ObservedLookup['outcome']
  if (addresses.length > 0) outcome = 'found'
  // `getent` exits with 2 if the name is not found.
  else if (/^exit 2$/m.test(text)) outcome = 'missing'
  else if (/^timed out$/m.test(text)) outcome = 'silent'
  const [noProxy] = captures(/^proxy except (.*)/gm)
  return {
    ...(outcome && { outcome }),
    addresses,
    nameservers: captures(/^nameserver\s+(\S+)/gm),
    searchDomains:
      captures(/^search\s+(.*\S)/gm)
        .at(-1)
        ?.split(/\s+/) ?? [],
    ...(noProxy !== undefined && { noProxy: noProxy.split(/[\s,]+/).filter(Boolean) }),
  }
}
