// Parses the data of the main ConfigMap into `Settings`, for translation and the admission webhook. An invalid value is
// reported, and its key keeps the default unless it defines a replacement (`Setting.invalid`). If a key that restricts
// access (`Setting.protective`) is in use and has no usable value, the Ingresses that it protects answer 503. Unknown
// keys are ignored as in ingress-nginx, but with a warning.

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
  includesCoreRules,
  missingCoreRules,
  outdatedFallback,
  unreadFallback,
  whyOutdated,
  whyVariablesIgnored,
} from '../../language/values/core-rules.ts'
import { enforcesRules } from '../../language/values/modsecurity-rules.ts'
import { flag, parseValue } from '../../language/values/values.ts'
import type { NginxProblemCode } from '../../problem-codes.ts'
import {
  hasModule,
  type InstalledModules,
  missingModuleMessages,
  noOptionalModules,
  type OptionalModule,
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
 * @param modules - the optional nginx modules that are installed. Default: none.
 * @param object - the ConfigMap that the problems refer to (`NGX_SETTING_VALUE`, `NGX_SETTING_UNAVAILABLE`)
 */
export function parseSettings(
  data: { readonly [key: string]: string } | undefined,
  object: ObjectRef = { kind: 'ConfigMap', name: 'nginx-configuration' },
  modules: InstalledModules = noOptionalModules,
): WithProblems<Settings> {
  const values: Record<string, unknown> = { ...defaultSettings }
  const problems: Problem[] = []
  for (const [key, text] of sortedEntries(data)) {
    const setting = settingOf(key)
    if (setting === undefined) {
      problems.push(unknown(object, key))
      continue
    }
    const value = parseSetting(setting, String(text))
    if (value === undefined) {
      // The value that replaces the invalid one, such as the valid items of a list.
      const replacement = setting.invalid?.(String(text))
      const isEmpty = replacement === undefined || (Array.isArray(replacement) && replacement.length === 0)
      const isDenied = isEmpty && setting.protective === true && isInUse(key, data)
      const used = replacement === undefined ? `the default ${quoteFound(setting.fallback)}` : quoteFound(replacement)
      problems.push({
        code: 'NGX_SETTING_VALUE' satisfies NginxProblemCode,
        severity: isDenied ? 'error' : 'warning',
        object,
        path: `data["${key}"]`,
        message:
          text === rejectedValue
            ? 'nginx rejected the value'
            : `expected ${setting.value.expected}, got ${quoteFound(text)}`,
        fallback: isDenied ? deniedFallback : `${used} is used`,
        effect: isDenied ? 'denies' : 'ignored',
      })
      if (replacement !== undefined) values[key] = replacement
      continue
    }
    values[key] = value
    if (value === true && setting.module !== undefined && !hasModule(modules, setting.module)) {
      // ModSecurity rules that would block requests restrict access, so without the module they fail closed.
      const wouldBlock = key === 'enable-modsecurity' && enforcesRules(data?.['modsecurity-snippet'] ?? '')
      const problem = unavailable(object, key, setting.module)
      problems.push(
        wouldBlock ? { ...problem, severity: 'error', fallback: deniedFallback, effect: 'denies' } : problem,
      )
    }
  }
  if (values['enable-owasp-modsecurity-crs'] && modules.modsecurity && modules.modsecurity.coreRules === undefined) {
    const wouldBlock = values['enable-modsecurity'] && enforcesRules(data?.['modsecurity-snippet'] ?? '')
    const problem = { ...unavailable(object, 'enable-owasp-modsecurity-crs', 'modsecurity'), message: missingCoreRules }
    problems.push(wouldBlock ? { ...problem, severity: 'error', fallback: deniedFallback, effect: 'denies' } : problem)
  }
  // Warns about settings that only another major version of the OWASP core rule set reads.
  const versionMismatch = whyVariablesIgnored(
    String(values['modsecurity-snippet']),
    modules.modsecurity?.coreRulesVersion,
  )
  if (versionMismatch !== undefined)
    problems.push({
      ...unavailable(object, 'modsecurity-snippet', 'modsecurity'),
      message: versionMismatch,
      fallback: unreadFallback,
    })
  const outdated = whyOutdated(modules.modsecurity?.coreRulesVersion)
  const coreRulesKey = values['enable-owasp-modsecurity-crs'] ? 'enable-owasp-modsecurity-crs' : 'modsecurity-snippet'
  const usesCoreRules =
    values['enable-owasp-modsecurity-crs'] || includesCoreRules(String(values['modsecurity-snippet']))
  if (outdated !== undefined && usesCoreRules)
    problems.push({
      ...unavailable(object, coreRulesKey, 'modsecurity'),
      message: outdated,
      fallback: outdatedFallback,
    })
  return withProblems(values as unknown as Settings, problems)
}

const deniedFallback = 'the Ingresses that it protects answer 503'

/**
 * A marker that replaces the value of an access-restricting key after nginx rejected that value. It is invalid for
 * every key.
 */
export const rejectedValue = '\0'

/** Returns the access-restricting keys that could not be applied, given the problems from `parseSettings`. */
export function unappliedKeys(problems: readonly Problem[]): readonly string[] {
  return problems.filter(({ severity }) => severity === 'error').map(({ path }) => path.slice('data["'.length, -2))
}

/** Returns the definition of a key, or `undefined` if the key is unknown. */
export function settingOf(key: string): Setting<unknown> | undefined {
  return Object.hasOwn(settings, key) ? (settings[key as keyof Settings] as Setting<unknown>) : undefined
}

/** Returns false if the key only configures a feature that is turned off. */
function isInUse(key: string, data: { readonly [key: string]: string } = {}): boolean {
  const isOn = (other: string): boolean => flag.parse(String(data[other]).trim()) === true
  if (key.startsWith('global-auth-')) return Boolean(data['global-auth-url'])
  if (key === 'forwarded-for-header') return isOn('use-forwarded-headers') || isOn('enable-real-ip')
  return key === 'modsecurity-snippet' ? isOn('enable-modsecurity') : true
}

/** Parses the value of one key. Returns `undefined` if it is invalid. */
export function parseSetting(setting: Setting<unknown>, text: string): unknown {
  if (text.includes(rejectedValue)) return undefined
  if (setting.value.multiline) return setting.value.parse(text)
  const trimmed = text.trim()
  // COMPAT: an empty value does not always mean the default. For a boolean it is false (mapstructure, weakly typed).
  if (trimmed === '') return setting.value === flag ? false : (setting.value.parse('') ?? setting.fallback)
  return parseValue(setting.value, trimmed, false)
}

function unknown(object: ObjectRef, key: string): Problem {
  const suggestion = nearestWord(key, Object.keys(settings))
  return {
    code: 'NGX_SETTING_UNKNOWN' satisfies NginxProblemCode,
    severity: 'warning',
    object,
    path: `data["${key}"]`,
    message: `expected a key of ingress-nginx, got ${quoteFound(key)}${suggestion === undefined ? '' : `, did you mean ${suggestion}?`}`,
    fallback: 'the key is ignored',
  }
}

function unavailable(object: ObjectRef, key: string, module: OptionalModule): Problem {
  return {
    code: 'NGX_SETTING_UNAVAILABLE' satisfies NginxProblemCode,
    severity: 'warning',
    object,
    path: `data["${key}"]`,
    message: missingModuleMessages[module],
    fallback: 'the key has no effect',
  }
}
