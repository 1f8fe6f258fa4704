// Finds and checks the main ConfigMap, which has ingress-nginx's global settings, for `generateNginx`, which translates
// manifests into nginx.conf once. That ConfigMap may protect every host, so every request gets 503 if it is missing, or
// if ignoring a malformed part could admit more clients. A running controller would keep the last good version, but
// `generateNginx` has none.

import { type ConfigMap, type ObjectRef, type Problem, quoteFound } from '@kubewire/kube-model'
import { isAccessControlKey } from '@kubewire/kube-model/internal'
import type { ReadObjectsResult, UnreadableInput } from '@kubewire/kube-model/internal/input'
import { findSettingDefinition, parseSettings } from '../read/config-map/parse.ts'
import { entriesOf, isMapping, scalarText } from './unread-values.ts'

/** The ConfigMap to translate: the user's, possibly repaired, or one that denies every request. */
export interface MainConfigMap {
  readonly configMap: ConfigMap
  /** The problems found. The caller lets each one replace an earlier problem with the same object and path. */
  readonly problems: readonly Problem[]
}

/**
 * Keys for which an invalid value could admit more clients than intended, by falling back to the default or by dropping
 * entries of a deny list.
 */
const failOpenKeys: readonly string[] = [
  'allow-snippet-annotations',
  'block-cidrs',
  'block-referers',
  'block-user-agents',
  'denylist-source-range',
  'enable-modsecurity',
  'enable-real-ip',
  'use-forwarded-headers',
  'use-proxy-protocol',
]

/** Reports whether a ConfigMap key is defined as an access restriction (`protective`) or is one of `failOpenKeys`. */
export function settingAffectsAccess(key: string): boolean {
  return findSettingDefinition(key)?.protective === true || failOpenKeys.includes(key)
}

/**
 * Returns the main ConfigMap to translate. If the user's ConfigMap has numbers or booleans instead of strings, they are
 * read as text. `reference` is the option `configMap`, which should be `namespace/name`.
 */
export function resolveMainConfigMap(input: ReadObjectsResult, reference: unknown): MainConfigMap {
  const [, namespace = 'default', name] = /^([^/]+)\/([^/]+)$/.exec(String(reference)) ?? []
  const object = { kind: 'ConfigMap', namespace, name: name ?? 'unnamed' }
  const isMainConfigMap = ({ kind, metadata }: ConfigMap): boolean => {
    if (kind !== 'ConfigMap') return false
    return metadata?.name === name && (metadata?.namespace || 'default') === namespace
  }
  if (name === undefined)
    return missingConfigMap(object, `expected namespace/name as the option configMap, got ${quoteFound(reference)}`)

  const parsed = input.objects.find(isMainConfigMap)
  if (parsed !== undefined) return checkValues(object, parsed, [])
  // Look among the objects that could not be parsed.
  const unreadable = input.unreadableInputs.findLast(
    ({ source }) => typeof source !== 'string' && isMainConfigMap(source),
  )
  if (unreadable === undefined)
    return missingConfigMap(object, 'the option configMap names it, but it is not among the objects')
  return repairConfigMap(object, unreadable)
}

/** Reads what it can of a malformed ConfigMap. If an access restriction would be lost, it denies every request. */
function repairConfigMap(object: ObjectRef, unreadable: UnreadableInput): MainConfigMap {
  const { data } = unreadable.source as ConfigMap
  // Pairs of key and text. The text is `undefined` if the value is not a scalar. A key whose value is `undefined`
  // counts as absent, unless it configures an IP allow list or authentication (`isAccessControlKey`).
  const entries = entriesOf(data)
    .filter(([key, value]) => value !== undefined || isAccessControlKey(key))
    .map(([key, value]) => [key, value === null ? '' : scalarText(value)] as const)
  const hasUnreadableProtection = entries.some(([key, text]) => text === undefined && settingAffectsAccess(key))
  // `misplacedProtections` lists the access restrictions that were found outside `data` or under a misspelled field.
  const mayLoseProtection = hasUnreadableProtection || Boolean(unreadable.protectionCheck?.misplacedProtections.length)
  if (!isMapping(data) || mayLoseProtection) return denyAllFor(object, [unreadable.problem])
  const fallback = 'numbers and booleans are read as text, and other values are ignored'
  const readable = Object.fromEntries(entries.flatMap(([key, text]) => (text === undefined ? [] : [[key, text]])))
  return checkValues(object, { data: readable }, [{ ...unreadable.problem, fallback }])
}

/**
 * Denies every request if one of `failOpenKeys` is invalid. Otherwise it keeps the values, and warns if an IP allow
 * list or authentication setting is blank.
 */
function checkValues(object: ObjectRef, { data }: ConfigMap, problems: readonly Problem[]): MainConfigMap {
  const failOpenProblems = parseSettings(data, object).problems.filter(
    ({ code, path }) => code === 'NGX_SETTING_VALUE' && failOpenKeys.some((key) => path === `data["${key}"]`),
  )
  if (failOpenProblems.length > 0) return denyAllFor(object, [...problems, ...failOpenProblems])
  const blankValueWarnings = Object.entries(data ?? {})
    .filter(([key, text]) => isAccessControlKey(key) && settingAffectsAccess(key) && text.trim() === '')
    .map(
      ([key]): Problem => ({
        code: 'NGX_SETTING_VALUE',
        severity: 'warning',
        object,
        path: `data["${key}"]`,
        message: 'the value is blank',
        fallback: 'it keeps nobody out',
        effect: 'ignored',
      }),
    )
  return { configMap: configMapOf(object, data ?? {}), problems: [...problems, ...blankValueWarnings] }
}

function missingConfigMap(object: ObjectRef, message: string): MainConfigMap {
  return denyAllFor(object, [{ code: 'NGX_NEEDS_OPTION', severity: 'error', object, path: '', message, fallback: '' }])
}

/** Returns a ConfigMap that denies every request, and reports `causes` as the reasons. */
function denyAllFor(object: ObjectRef, causes: readonly Problem[]): MainConfigMap {
  return {
    configMap: denyAllConfigMap(object),
    problems: causes.map((cause) => ({ ...cause, severity: 'error', effect: 'denies', fallback: denyAllEffectText })),
  }
}

/** Describes the effect of `denyAllConfigMap`, for messages. */
export const denyAllEffectText = 'every request gets 503'

/** Returns a replacement for an unusable main ConfigMap, which makes every server return 503. */
export function denyAllConfigMap(object: ObjectRef): ConfigMap {
  return configMapOf(object, { 'server-snippet': 'return 503;' })
}

function configMapOf({ name, namespace = 'default' }: ObjectRef, data: NonNullable<ConfigMap['data']>): ConfigMap {
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace }, data }
}
