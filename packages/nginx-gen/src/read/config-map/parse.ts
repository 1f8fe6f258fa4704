// Parses the data of the main ConfigMap into `Settings`, for translation and the admission webhook. An invalid value is
// reported, and its key keeps the default unless it defines a replacement (`Setting.invalid`). If a key that restricts
// access (`Setting.protective`) is in use and has no usable value, the problem is an error, and translation then makes
// the Ingresses that it protects answer 503. Unknown keys are ignored as in ingress-nginx, but with a warning.
//
// `fallback` has two meanings: a `Setting`'s is its default value, and a `Problem`'s says what happens instead.

import {
  nearestWord,
  type ObjectRef,
  type Problem,
  quoteFound,
  sortedEntries,
  type WithProblems,
  withProblems,
} from '@kubewire/kube-model'
import {
  ignoredVariablesFallback,
  includesCoreRules,
  missingCoreRulesMessage,
  outdatedCoreRulesFallback,
  whyCoreRulesOutdated,
  whyCrsVariablesIgnored,
} from '../../language/values/core-rules.ts'
import { enablesBlockingMode } from '../../language/values/modsecurity-rules.ts'
import { flag, parseValue } from '../../language/values/values.ts'
import type { NginxProblemCode } from '../../problem-codes.ts'
import {
  hasModule,
  type InstalledModules,
  missingModuleMessages,
  noOptionalModules,
} from '../flags/optional-modules.ts'
import type { Setting } from './define.ts'
import { type Settings, settings } from './registry.ts'

/** The settings that apply without a ConfigMap. */
export const defaultSettings: Settings = Object.fromEntries(
  Object.entries(settings).map(([key, setting]) => [key, (setting as Setting<unknown>).fallback]),
) as unknown as Settings

/**
 * Parses the main ConfigMap of ingress-nginx. Returns a value for every key, and a problem for each key that is
 * unknown, invalid or needs a missing module.
 *
 * @param data - the ConfigMap's `data`, or `undefined` if there is no ConfigMap
 * @param object - the ConfigMap that the problems refer to (`NGX_SETTING_VALUE`, `NGX_SETTING_UNAVAILABLE`)
 * @param modules - the optional nginx modules that are installed. Default: none.
 */
export function parseSettings(
  data: { readonly [key: string]: string } | undefined,
  object: ObjectRef = { kind: 'ConfigMap', name: 'nginx-configuration' },
  modules: InstalledModules = noOptionalModules,
): WithProblems<Settings> {
  const values: Record<string, unknown> = { ...defaultSettings }
  const problems: Problem[] = []
  const hasBlockingRules = enablesBlockingMode(String(data?.['modsecurity-snippet'] ?? ''))
  for (const [key, text] of sortedEntries(data)) {
    const setting = findSettingDefinition(key)
    if (setting === undefined) {
      problems.push(unknownKeyProblem(object, key))
      continue
    }
    const value = parseSetting(setting, String(text))
    if (value === undefined) {
      // The value that replaces the invalid one, such as the valid items of a list.
      const replacement = setting.invalid?.(String(text))
      const losesProtection =
        setting.protective === true && isFeatureEnabled(key, data) && !isUsableReplacement(replacement)
      const problem = invalidValueProblem(object, key, setting, text, replacement)
      problems.push(losesProtection ? failClosed(problem) : problem)
      if (replacement !== undefined) values[key] = replacement
      continue
    }
    values[key] = value
    // A missing module is reported only for a boolean key that turns its feature on, such as `enable-modsecurity`.
    if (value === true && setting.module !== undefined && !hasModule(modules, setting.module)) {
      // Without ModSecurity, the requests that its rules should block would get through, so that is an error.
      const wouldBlock = key === 'enable-modsecurity' && hasBlockingRules
      const problem = unavailableProblem(object, key, missingModuleMessages[setting.module])
      problems.push(wouldBlock ? failClosed(problem) : problem)
    }
  }
  const parsed = values as unknown as Settings
  problems.push(...coreRulesProblems(parsed, hasBlockingRules, object, modules))
  return withProblems(parsed, problems)
}

/**
 * Reports an OWASP core rule set that is missing, outdated, or of a different major version than `modsecurity-snippet`
 * expects.
 */
function coreRulesProblems(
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
function failClosed(problem: Problem): Problem {
  return { ...problem, severity: 'error', fallback: 'the Ingresses that it protects answer 503', effect: 'denies' }
}

/**
 * A marker that the controller passes in place of the value of an access-restricting key after nginx rejected that
 * value. It is invalid for every key, so the rejection is handled like any other invalid value.
 */
export const nginxRejectedMarker = '\0'

/** Returns the access-restricting keys that could not be applied, given the problems from `parseSettings`. */
export function unappliedAccessKeys(problems: readonly Problem[]): readonly string[] {
  // Only `failClosed` makes errors. The key is taken from the problem's path, `data["KEY"]`.
  const errors = problems.filter(({ severity }) => severity === 'error')
  return errors.map(({ path }) => path.slice('data["'.length, -'"]'.length))
}

/** Returns the definition of a key, or `undefined` if the key is unknown. */
export function findSettingDefinition(key: string): Setting<unknown> | undefined {
  return Object.hasOwn(settings, key) ? (settings[key as keyof Settings] as Setting<unknown>) : undefined
}

/** Reports whether the replacement of an invalid value exists and is not an empty list. */
function isUsableReplacement(replacement: unknown): boolean {
  return Array.isArray(replacement) ? replacement.length > 0 : replacement !== undefined
}

/** Returns false if the key only configures a feature that is turned off. */
function isFeatureEnabled(key: string, data: { readonly [key: string]: string } = {}): boolean {
  const isOn = (other: string): boolean => flag.parse(String(data[other]).trim()) === true
  if (key.startsWith('global-auth-')) return Boolean(data['global-auth-url'])
  if (key === 'forwarded-for-header') return isOn('use-forwarded-headers') || isOn('enable-real-ip')
  if (key === 'modsecurity-snippet') return isOn('enable-modsecurity')
  return true
}

/** Parses the value of one key. Returns `undefined` if it is invalid. */
export function parseSetting(setting: Setting<unknown>, text: string): unknown {
  if (text.includes(nginxRejectedMarker)) return undefined
  if (setting.value.multiline) return setting.value.parse(text)
  const trimmed = text.trim()
  if (trimmed === '') {
    // COMPAT: an empty boolean is false: ingress-nginx decodes it with Go's mapstructure in weakly typed mode.
    if (setting.value === flag) return false
    return setting.value.parse('') ?? setting.fallback
  }
  // `false` turns off the character restrictions of `--enable-annotation-validation`, which are only for annotations.
  return parseValue(setting.value, trimmed, false)
}

function invalidValueProblem(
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
    path: `data["${key}"]`,
    message:
      text === nginxRejectedMarker
        ? 'nginx rejected the value'
        : `expected ${setting.value.expected}, got ${quoteFound(text)}`,
    fallback: `${usedValueText} is used`,
    effect: 'ignored',
  }
}

function unknownKeyProblem(object: ObjectRef, key: string): Problem {
  const suggestion = nearestWord(key, Object.keys(settings))
  const hint = suggestion === undefined ? '' : `, did you mean ${suggestion}?`
  return {
    code: 'NGX_SETTING_UNKNOWN' satisfies NginxProblemCode,
    severity: 'warning',
    object,
    path: `data["${key}"]`,
    message: `expected a key of ingress-nginx, got ${quoteFound(key)}${hint}`,
    fallback: 'the key is ignored',
  }
}

/** Returns the warning for a key that needs a module or rule set that is not installed in a suitable version. */
function unavailableProblem(
  object: ObjectRef,
  key: string,
  message: string,
  fallback = 'the key has no effect',
): Problem {
  return {
    code: 'NGX_SETTING_UNAVAILABLE' satisfies NginxProblemCode,
    severity: 'warning',
    object,
    path: `data["${key}"]`,
    message,
    fallback,
  }
}
