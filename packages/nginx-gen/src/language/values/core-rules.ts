// Detects version mismatches of the OWASP core rule set (CRS) for ModSecurity, and provides the messages about them.
// Debian packages version 3, whereas ingress-nginx 1.15 ships version 4.
// Source: crs-setup.conf.example and rules/ of 3.3.7 and 4.22.0.

/** The CRS version in the container image of ingress-ts, this project's ingress controller. */
export const imageCoreRulesVersion = '3.3'

/** The message with which `kubewire audit` describes the difference from ingress-nginx. */
export const coreRulesDifference: string = `the image has core rule set ${imageCoreRulesVersion}, which gets no more fixes and blocks less than ingress-nginx's 4.22; the chart value controller.coreRuleSet mounts version 4`

/** Matches the configuration variables that only version 4 reads. `version3Variable` does the same for version 3. */
const version4Variable =
  /\btx\.(?:(?:blocking|detection)_paranoia_level|crs_skip_response_analysis|early_blocking|enable_default_collections|reporting_level|restricted_headers_(?:basic|extended))\b/gi

const version3Variable =
  /\btx\.(?:(?:executing_)?paranoia_level|restricted_headers|crs_exclusions_\w+|static_extensions|high_risk_country_codes|do_reput_block|reput_block_duration|block_(?:harvester|search|spammer|suspicious)_ip|dos_(?:block_timeout|burst_time_slice|counter_threshold))\b/gi

const withoutComments = (rules: string): string => rules.replaceAll(/^\s*#.*/gm, '')

/** Reports whether a `modsecurity-snippet` includes files of the core rule set. */
export function includesCoreRules(rules: string): boolean {
  return /\bInclude\s+\S*modsecurity-crs\//i.test(withoutComments(rules))
}

/** Returns `coreRulesDifference` if the snippet includes the core rule set, and otherwise `undefined`. */
export function coreRulesDifferenceFor(rules: string): string | undefined {
  return includesCoreRules(rules) ? coreRulesDifference : undefined
}

/** The message for a configuration that enables the core rule set when it is not installed. */
export const missingCoreRulesMessage = 'the OWASP core rule set is not installed (modsecurity-crs)'

/**
 * Returns a message if the rules use variables that only the other major CRS version reads, and that therefore have no
 * effect. `version` is the installed CRS version. Returns `undefined` if it is unknown or no such variable is used.
 */
export function whyCrsVariablesIgnored(rules: string, version: string | undefined): string | undefined {
  if (version === undefined) return undefined
  const otherVersion = version.startsWith('3.') ? 4 : 3
  const variable = otherVersion === 4 ? version4Variable : version3Variable
  const names = new Set(withoutComments(rules).toLowerCase().match(variable))
  if (names.size === 0) return undefined
  return `only core rule set ${otherVersion} reads ${[...names].join(', ')}, and version ${version} is installed`
}

/** Accompanies the message of `whyCrsVariablesIgnored`, and tells the user what happens as a result. */
export const ignoredVariablesFallback = 'those settings have no effect; the other rules apply'

/**
 * Returns a message if the installed version no longer gets security fixes. According to the CRS project's SECURITY.md,
 * 4.25 is the oldest supported line. A version without a patch number gives no message. Tools that cannot inspect the
 * installed rules therefore never warn, because they assume `imageCoreRulesVersion`.
 */
export function whyCoreRulesOutdated(version: string | undefined): string | undefined {
  const [, major, minor] = /^(\d+)\.(\d+)\.\d/.exec(version ?? '') ?? []
  const isOutdated = Number(major) < 4 || (Number(major) === 4 && Number(minor) < 25)
  if (!isOutdated) return undefined
  return `core rule set ${version} is past its end of life; mount 4.25 or later with the chart value controller.coreRuleSet`
}

/** Accompanies the message of `whyCoreRulesOutdated`, and tells the user what happens as a result. */
export const outdatedCoreRulesFallback = 'its rules apply, but get no security fixes'
