// Parses the data of the main ConfigMap into `Settings`, for translation and the admission webhook. An invalid value is
// reported, and its key keeps the default unless it defines a replacement (`Setting.invalid`). If a key that restricts
// access (`Setting.protective`) is in use and has no usable value, the problem is an error, and translation then makes
// the Ingresses that it protects answer 503. Unknown keys are ignored as in ingress-nginx, but with a warning.

import { type ObjectRef, type Problem, sortedEntries, type WithProblems, withProblems } from '@kubewire/kube-model'
import { enablesBlockingMode } from '../../language/values/modsecurity-rules.ts'
import { parseValue } from '../../language/values/value-parser.ts'
import { flag } from '../../language/values/values.ts'
import {
  hasModule,
  type InstalledModules,
  missingModuleMessages,
  noOptionalModules,
} from '../flags/optional-modules.ts'
import type { Setting } from './define.ts'
import { type Settings, settings } from './registry.ts'
import {
  coreRulesProblems,
  failClosed,
  invalidValueProblem,
  nginxRejectedMarker,
  unavailableProblem,
  unknownKeyProblem,
} from './setting-problems.ts'

/** The settings that apply without a ConfigMap: the default (`fallback`) of each key. */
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
  // The character restrictions of `--enable-annotation-validation` are only for annotations.
  const restrictsCharacters = false
  return parseValue(setting.value, trimmed, restrictsCharacters)
}
