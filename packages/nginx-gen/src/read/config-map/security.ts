// Defines the keys of the controller's ConfigMap that restrict what Ingress authors may do, and the lists that allow or
// block clients. registry.ts merges them with the other keys.
// Source: ingress-nginx 1.15 docs/user-guide/nginx-configuration/configmap.md.

import type { ValueParser } from '../../language/values/value-parser.ts'
import { cidr, flag, nginxArgument, oneOf } from '../../language/values/values.ts'
import {
  allowListSetting,
  defineSetting,
  denyListSetting,
  notSimulatedByDiff,
  protective,
  type SettingTable,
  simulatedByDiff,
} from './define.ts'
import { commaSeparatedList, textOrRegex } from './values.ts'

/**
 * The risk level of an annotation. An Ingress may use only annotations up to the ConfigMap's `annotations-risk-level`.
 */
export type RiskLevel = 'Low' | 'Medium' | 'High' | 'Critical'

/** In ascending order. */
export const riskLevels: readonly RiskLevel[] = ['Low', 'Medium', 'High', 'Critical']

export interface SecuritySettings {
  readonly 'allow-snippet-annotations': boolean
  readonly 'allow-cross-namespace-resources': boolean
  readonly 'annotations-risk-level': RiskLevel
  readonly 'annotation-value-word-blocklist': readonly string[]
  readonly 'strict-validate-path-type': boolean
  readonly 'global-allowed-response-headers': readonly string[]
  readonly 'block-cidrs': readonly string[]
  readonly 'block-user-agents': readonly string[]
  readonly 'block-referers': readonly string[]
  readonly 'denylist-source-range': readonly string[]
  readonly 'whitelist-source-range': readonly string[]
}

/**
 * Parses one user agent or referer to block: literal text or `~regex`, which becomes a key of an nginx `map`.
 * COMPAT: ingress-nginx copies items into nginx.conf as they are, so users put quotes around those with spaces.
 * `nginxArgument.parse` removes these quotes.
 */
const userAgentOrReferer: ValueParser<string> = {
  ...textOrRegex,
  parse: (text) => textOrRegex.parse(nginxArgument.parse(text) ?? text),
}

/**
 * Most keys are written as `defineSetting(parser, default, description)`. Every key can affect access.
 * `simulatedByDiff` or `notSimulatedByDiff` says whether the command `kubewire diff` can show the effect. `protective`
 * marks a key that restricts access, so that an invalid value does not simply fall back to the default.
 *
 * `denyListSetting` and `allowListSetting` define protective lists whose invalid items are dropped. The lists below are
 * empty by default.
 */
export const securitySettings: SettingTable<SecuritySettings> = {
  'allow-snippet-annotations': notSimulatedByDiff(
    defineSetting(flag, false, 'lets annotations hold raw nginx configuration'),
  ),
  'allow-cross-namespace-resources': notSimulatedByDiff(
    defineSetting(flag, false, 'lets annotations name Secrets and ConfigMaps of other namespaces'),
  ),
  'annotations-risk-level': {
    access: 'not-simulated',
    value: oneOf(riskLevels, { ignoreCase: true }),
    fallback: 'High',
    summary: 'highest risk of an annotation that is accepted',
    // COMPAT: an unknown value means the lowest level (ingress-nginx config.go StringRiskToRisk).
    invalid: () => 'Low',
    protective: true,
  },
  'annotation-value-word-blocklist': notSimulatedByDiff(
    protective(defineSetting(commaSeparatedList, [], 'texts that no annotation value may contain')),
  ),
  'strict-validate-path-type': notSimulatedByDiff(
    defineSetting(flag, true, 'the admission webhook rejects regex characters in Exact and Prefix paths'),
  ),
  'global-allowed-response-headers': notSimulatedByDiff(
    defineSetting(commaSeparatedList, [], 'header names that custom-headers may set'),
  ),
  'block-cidrs': simulatedByDiff(denyListSetting(cidr, 'client CIDRs that get 403 on every host')),
  'block-user-agents': notSimulatedByDiff(
    denyListSetting(userAgentOrReferer, 'user agents that get 403; ~ begins a regex'),
  ),
  'block-referers': notSimulatedByDiff(denyListSetting(userAgentOrReferer, 'referers that get 403; ~ begins a regex')),
  'denylist-source-range': simulatedByDiff(
    denyListSetting(cidr, 'client CIDRs that get 403; the annotation overrides it'),
  ),
  'whitelist-source-range': simulatedByDiff(
    allowListSetting(
      cidr,
      [],
      // If every item is invalid, this range is used. It matches no client, whereas an empty list would allow all.
      '0.0.0.0/32',
      'client CIDRs that are allowed; the allowlist-source-range annotation overrides it',
    ),
  ),
}

/** Matches a snippet (raw nginx configuration) that may restrict access, as `deny`, `auth_*` or `return 403` do. */
export const accessRestrictionPattern: RegExp =
  /\b(?:deny|internal|include|auth_\w+|limit_(?:except|req|conn)|\w*ssl_verify\w*|modsecurity\w*|access_by_lua\w*|return\s+[45]\d\d)\b/
