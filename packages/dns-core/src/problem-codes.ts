// The codes of the problems that this package reports, with their descriptions. `docs/errors.md` is generated from
// them.

import type { ModelProblemCode } from '@kubewire/kube-model'

/** The description of each problem code. */
export const dnsProblemCodes = {
  DNS_COREFILE_SYNTAX:
    'The Corefile cannot be parsed: a brace, quote, snippet or import is invalid. The message gives the file and line.',
  DNS_UNKNOWN_DIRECTIVE:
    'A directive is not a known plugin, or is a CoreDNS plugin that is not supported. For a typo, the closest name is suggested.',
  DNS_BLOCK_KEY: 'A server block key is not a valid zone, or the same zone, port and transport is served twice.',
  DNS_PLUGIN_CONFIG:
    'The arguments or a property of a plugin are invalid, so the Corefile is rejected. The message follows that of CoreDNS.',
  DNS_SERVICE_NO_RECORDS:
    'A Service has no records because the objects lack its Namespace, cluster IP or EndpointSlices, or an address is invalid.',
  DNS_NEEDS_OPTION:
    'The Corefile names a file or a variable that the options `files` and `env` do not have, or an option is misspelt.',
  DNS_NEEDS_NETWORK: '`createResolver` has no network, so it does not forward, and serves one listener.',
  DNS_NEEDS_CLOCK: '`createResolver` has no clock, so `cache` keeps the answers of a custom plugin beyond their TTL.',
} as const

/** The codes that can appear in a resolver's `problems`. */
export type ResolverProblemCode = keyof typeof dnsProblemCodes | ModelProblemCode
