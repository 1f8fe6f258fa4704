// The versions of the OWASP core rule set. Debian packages version 3, and ingress-nginx 1.15 builds version 4.
// Source: crs-setup.conf.example and rules/ of 3.3.7 and 4.22.0.

/** The version in the ingress-ts image. */
export const imageCoreRulesVersion = '3.3'

/** For `kubewire audit`. */
export const coreRulesDifference: string = `the image has core rule set ${imageCoreRulesVersion}, which gets no more fixes and blocks less than ingress-nginx's 4.22; the chart value controller.coreRuleSet mounts version 4`

const version4Variable =
  /\btx\.(?:(?:blocking|detection)_paranoia_level|crs_skip_response_analysis|early_blocking|enable_default_collections|reporting_level|restricted_headers_(?:basic|extended))\b/gi

const version3Variable =
  /\btx\.(?:(?:executing_)?paranoia_level|restricted_headers|crs_exclusions_\w+|static_extensions|high_risk_country_codes|do_reput_block|reput_block_duration|block_(?:harvester|search|spammer|suspicious)_ip|dos_(?:block_timeout|burst_time_slice|counter_threshold))\b/gi

const withoutComments = (rules: string): string => rules.replaceAll(/^\s*#.*/gm, '')

/** Whether a `modsecurity-snippet` includes files of the core rule set. */
export function includesCoreRules(rules: string): boolean {
  return /\bInclude\s+\S*modsecurity-crs\//i.test(withoutComments(rules))
}

/** `coreRulesDifference`, for such a snippet. */
export function differenceOfRules(rules: string): string | undefined {
  return includesCoreRules(rules) ? coreRulesDifference : undefined
}

/** Why the core rules cannot be added. */
export const missingCoreRules = 'the OWASP core rule set is not installed (modsecurity-crs)'

/** Why some of these ModSecurity rules have no effect under this version; `undefined` if none is known to. */
export function whyUnread(rules: string, version: string | undefined): string | undefined {
  if (version === undefined) return undefined
  const [other, variable] = version.startsWith('3.')
    ? ([4, version4Variable] as const)
    : ([3, version3Variable] as const)
  const names = new Set(withoutComments(rules).toLowerCase().match(variable))
  if (names.size === 0) return undefined
  return `only core rule set ${other} reads ${[...names].join(', ')}, and version ${version} is installed`
}

/** What the controller does about it. */
export const unreadFallback = 'those settings have no effect; the other rules apply'

/**
 * Why an installed version should be replaced. Source: the project's SECURITY.md, by which 4.25 is the oldest line with
 * fixes. The offline tools only assume `imageCoreRulesVersion`, which has no patch number, and so they never warn.
 */
export function whyOutdated(version: string | undefined): string | undefined {
  const [, major, minor] = /^(\d+)\.(\d+)\.\d/.exec(version ?? '') ?? []
  const isOutdated = Number(major) < 4 || (Number(major) === 4 && Number(minor) < 25)
  if (!isOutdated) return undefined
  return `core rule set ${version} is past its end of life; mount 4.25 or later with the chart value controller.coreRuleSet`
}

export const outdatedFallback = 'its rules apply, but get no security fixes'
