// Builds the problems that parse.ts reports for the keys of the main ConfigMap: an invalid value, an unknown key, or a
// missing nginx module or rule set. A problem's `fallback` says in words what happens instead.

import { nearestWord, type ObjectRef, type Problem, quoteFound } from '@kubewire/kube-model'
import {
  ignoredVariablesFallback,
  includesCoreRules,
  missingCoreRulesMessage,
  outdatedCoreRulesFallback,
  whyCoreRulesOutdated,
  whyCrsVariablesIgnored,
} from '../../language/values/core-rules.ts'
import type { NginxProblemCode } from '../../problem-codes.ts'
import type { InstalledModules } from '../flags/optional-modules.ts'
import type { Setting } from './define.ts'
import { type Settings, settings } from './registry.ts'

/**
 * A marker that the controller passes in place of the value of an access-restricting key after nginx rejected that
 * value. It is invalid for every key, so the rejection is handled like any other invalid value.
 */
export const nginxRejectedMarker = '\0'

/** Returns the warning for an invalid value. Without a `replacement`, the default (`setting.fallback`) is used. */
export function invalidValueProblem(
  object: ObjectRef,
  key: string,
  setting: Setting<unknown>,
  text: string,
  replacement: unknown,
): Problem {
  const usedValueText =
    replacement === undefined ? `the default ${quoteFound(setting.fallback)}` : quoteFound(replacement)
  return {
    code: 'NGX_SETTING_VALUE' satisfies NginxProblemCode,
    severity: 'warning',
    object,
    path: pathOfKey(key),
    message:
      text === nginxRejectedMarker
        ? 'nginx rejected the value'
        : `expected ${setting.value.expected}, got ${quoteFound(text)}`,
    fallback: `${usedValueText} is used`,
    effect: 'ignored',
  }
}

/** Returns the warning for an unknown key, which suggests a known key with a similar spelling. */
export function unknownKeyProblem(object: ObjectRef, key: string): Problem {
  const suggestion = nearestWord(key, Object.keys(settings))
  const hint = suggestion === undefined ? '' : `, did you mean ${suggestion}?`
  return {
    code: 'NGX_SETTING_UNKNOWN' satisfies NginxProblemCode,
    severity: 'warning',
    object,
    path: pathOfKey(key),
    message: `expected a key of ingress-nginx, got ${quoteFound(key)}${hint}`,
    fallback: 'the key is ignored',
  }
}

/** Returns the warning for a key that needs a module or rule set that is not installed in a suitable version. */
export function unavailableProblem(
  object: ObjectRef,
  key: string,
  message: string,
  fallback = 'the key has no effect',
): Problem {
  return {
    code: 'NGX_SETTING_UNAVAILABLE' satisfies NginxProblemCode,
    severity: 'warning',
    object,
    path: pathOfKey(key),
    message,
    fallback,
  }
}

/**
 * Reports an OWASP core rule set that is missing, outdated, or of a different major version than `modsecurity-snippet`
 * expects.
 */
export function coreRulesProblems(
  parsed: Settings,
  hasBlockingRules: boolean,
  object: ObjectRef,
  { modsecurity }: InstalledModules,
): readonly Problem[] {
  const enablesCoreRules = parsed['enable-owasp-modsecurity-crs']
  const snippet = parsed['modsecurity-snippet']
  const problems: Problem[] = []
  // If ModSecurity itself is missing, `parseSettings` reports that instead.
  const lacksCoreRules = modsecurity !== undefined && modsecurity.coreRules === undefined
  if (enablesCoreRules && lacksCoreRules) {
    const problem = unavailableProblem(object, 'enable-owasp-modsecurity-crs', missingCoreRulesMessage)
    problems.push(parsed['enable-modsecurity'] && hasBlockingRules ? failClosed(problem) : problem)
  }
  const versionMismatch = whyCrsVariablesIgnored(snippet, modsecurity?.coreRulesVersion)
  if (versionMismatch !== undefined)
    problems.push(unavailableProblem(object, 'modsecurity-snippet', versionMismatch, ignoredVariablesFallback))
  const outdatedMessage = whyCoreRulesOutdated(modsecurity?.coreRulesVersion)
  const usesCoreRules = enablesCoreRules || includesCoreRules(snippet)
  if (outdatedMessage !== undefined && usesCoreRules) {
    const key = enablesCoreRules ? 'enable-owasp-modsecurity-crs' : 'modsecurity-snippet'
    problems.push(unavailableProblem(object, key, outdatedMessage, outdatedCoreRulesFallback))
  }
  return problems
}

/**
 * Turns a warning about an access-restricting key into an error, which says that the protected Ingresses answer 503.
 */
export function failClosed(problem: Problem): Problem {
  return { ...problem, severity: 'error', fallback: 'the Ingresses that it protects answer 503', effect: 'denies' }
}

/** Returns the access-restricting keys that could not be applied, given the problems from `parseSettings`. */
export function unappliedAccessKeys(problems: readonly Problem[]): readonly string[] {
  // Only `failClosed` makes errors.
  const errors = problems.filter(({ severity }) => severity === 'error')
  return errors.map(({ path }) => keyOfPath(path))
}

/** Returns the field path by which a problem points to a key, such as `data["use-gzip"]`. */
function pathOfKey(key: string): string {
  return `data["${key}"]`
}

/** The inverse of `pathOfKey`. */
function keyOfPath(path: string): string {
  return path.slice('data["'.length, -'"]'.length)
}
