// Parses and renders the annotations for the ModSecurity web application firewall: `enable-modsecurity`,
// `enable-owasp-core-rules`, `modsecurity-transaction-id` and `modsecurity-snippet`. They need the nginx module. The
// ConfigMap can enable it for all locations; an Ingress can then opt out or add rules.
// Source: ingress-nginx 1.15 annotations/modsecurity, template buildModSecurityForLocation.

import { type ConfigNode, directive, interpolated, literal } from '../../language/syntax/node.ts'
import {
  coreRulesDifference,
  ignoredVariablesFallback,
  includesCoreRules,
  missingCoreRulesMessage,
  outdatedCoreRulesFallback,
  whyCoreRulesOutdated,
  whyCrsVariablesIgnored,
} from '../../language/values/core-rules.ts'
import { enablesBlockingMode, readAsSingleQuoted } from '../../language/values/modsecurity-rules.ts'
import { flag, snippet, textWithVariables } from '../../language/values/values.ts'
import type { Settings } from '../config-map/registry.ts'
import type { ControllerOptions } from '../flags/controller-options.ts'
import { missingModuleMessages } from '../flags/optional-modules.ts'
import { defineAnnotation, type ResolveContext } from '../model/annotation.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'
import { at } from '../model/placed-output.ts'
import { requireKnownVariables } from './variables.ts'

/** The ModSecurity settings of a location. */
export interface Modsecurity {
  /** `undefined` means that the ConfigMap decides. */
  readonly isOn: boolean | undefined
  readonly usesCoreRules: boolean
  readonly transactionId: string | undefined
  readonly rules: string | undefined
}

// The fields of an annotation's definition (read/model/annotation.ts has all of them):
// - `invalid`: the effect of a malformed value: `ignore` it, or `deny` the Ingress's paths with 503.
// - `access`: `harmless` if a change cannot affect who is admitted; otherwise, whether `kubewire diff` simulates it.
// - `protective`: the annotation restricts access.
// - `risk`: the Ingress is rejected if this is above the ConfigMap's `annotations-risk-level`.
// - `fallback` (the default), `tier` (1 is common, 3 is rare) and `gatewayApi` (the Gateway API equivalent, or empty)
//   are documentation. So is `difference`, which says how the behaviour differs from ingress-nginx.
const common = { group: 'other', scope: 'ingress', invalid: 'ignore' } as const

const enableModsecurity = defineAnnotation({
  ...common,
  names: ['enable-modsecurity'],
  access: 'simulated',
  protective: true,
  invalid: 'deny',
  risk: 'Low',
  value: flag,
  fallback: 'the ConfigMap value (false)',
  summary: 'lets ModSecurity inspect requests; needs libnginx-mod-http-modsecurity',
  tier: 2,
})
const enableOwaspCoreRules = defineAnnotation({
  ...common,
  names: ['enable-owasp-core-rules'],
  access: 'not-simulated',
  protective: true,
  invalid: 'deny',
  risk: 'Low',
  value: flag,
  fallback: 'false',
  summary: 'adds the OWASP core rules; needs modsecurity-crs',
  tier: 2,
  difference: coreRulesDifference,
})
const transactionId = defineAnnotation({
  ...common,
  names: ['modsecurity-transaction-id'],
  access: 'harmless',
  risk: 'High',
  value: textWithVariables,
  fallback: 'one that ModSecurity makes',
  summary: 'id of the transaction, nginx variables expand',
  tier: 3,
})
const modsecuritySnippet = defineAnnotation({
  ...common,
  names: ['modsecurity-snippet'],
  access: 'not-simulated',
  risk: 'Critical',
  value: snippet,
  fallback: 'the installed rules',
  summary: 'rules instead of those that are installed',
  tier: 3,
  gatewayApi: 'no equivalent: replace it with a filter or policy',
})

/**
 * The ModSecurity annotations as a group: `resolve` reads them from one Ingress, and `render` turns the result into the
 * directives of its locations. If the Ingress's snippet would block requests, but the module or the core rules that it
 * enables are not installed, its paths return 503.
 */
export const modsecurity: BuiltInFamily<Modsecurity> = {
  name: 'modsecurity',
  annotations: [enableModsecurity, enableOwaspCoreRules, transactionId, modsecuritySnippet],
  gatewayApi: '',
  changesBackends: () => false,
  protections: () => ({}),
  resolve: (read, context) => {
    const isOn = read(enableModsecurity)
    const snippetText = read(modsecuritySnippet)
    const usesCoreRules = read(enableOwaspCoreRules) ?? false
    const wouldBlock = (isOn ?? context.settings['enable-modsecurity']) && enablesBlockingMode(snippetText ?? '')
    reportMissingModules({ isOn, usesCoreRules }, wouldBlock, context)
    const rules = snippetText === undefined ? undefined : readSnippetRules(snippetText, context)
    warnAboutCoreRulesVersion({ rules, usesCoreRules }, context)
    return {
      isOn,
      usesCoreRules,
      transactionId: requireKnownVariables(transactionId, read(transactionId), context),
      rules,
    }
  },
  render: (value, { settings, options }) => {
    const nodes = renderLocation(value, settings, options)
    // `logs` only names the section of the location block in which the directives are placed.
    return nodes.length === 0 ? [] : [at('logs', ...nodes)]
  },
}

/**
 * Reports an nginx module or a core rule set that is needed but not installed. If ModSecurity would block requests
 * (`SecRuleEngine On`), the paths are denied, so that no request passes uninspected. If it would only log them, a
 * warning is enough.
 */
function reportMissingModules(
  { isOn, usesCoreRules }: Pick<Modsecurity, 'isOn' | 'usesCoreRules'>,
  wouldBlock: boolean,
  context: ResolveContext,
): void {
  // The paths of the installed rule files, or `undefined` if the nginx module is not installed.
  const installed = context.options.modules.modsecurity
  if (usesCoreRules && installed !== undefined && installed.coreRules === undefined) {
    if (wouldBlock) context.deny(enableOwaspCoreRules, missingCoreRulesMessage)
    else context.warn(enableOwaspCoreRules, missingCoreRulesMessage, 'its rules are not applied')
  }
  // `isBuiltIn` is true for the `/` location of the catch-all server, which belongs to no Ingress.
  if (installed === undefined && !context.isBuiltIn) {
    if (wouldBlock) context.deny(modsecuritySnippet, missingModuleMessages.modsecurity)
    else if (isOn) context.unavailable(enableModsecurity, 'requests are not inspected')
  }
}

/**
 * Warns if the snippet sets variables that the installed major version of the OWASP core rule set does not read, or if
 * the Ingress uses that rule set and it is outdated.
 */
function warnAboutCoreRulesVersion(
  { rules = '', usesCoreRules }: Pick<Modsecurity, 'rules' | 'usesCoreRules'>,
  context: ResolveContext,
): void {
  const version = context.options.modules.modsecurity?.coreRulesVersion
  const versionMismatch = whyCrsVariablesIgnored(rules, version)
  if (versionMismatch !== undefined) context.warn(modsecuritySnippet, versionMismatch, ignoredVariablesFallback)
  const outdated = whyCoreRulesOutdated(version)
  if (outdated !== undefined && (usesCoreRules || includesCoreRules(rules)))
    context.warn(usesCoreRules ? enableOwaspCoreRules : modsecuritySnippet, outdated, outdatedCoreRulesFallback)
}

/** Returns the rules in `modsecurity-snippet`, or reports why they cannot be used and returns `undefined`. */
function readSnippetRules(text: string, context: ResolveContext): string | undefined {
  if (!context.settings['allow-snippet-annotations']) {
    const reason = 'snippets are disabled (allow-snippet-annotations in the ConfigMap)'
    context.warn(modsecuritySnippet, reason, 'the snippet is ignored')
    return undefined
  }
  // `readAsSingleQuoted` decodes nginx's escapes, and returns null if the text has an unescaped single quote.
  const rules = readAsSingleQuoted(text)
  if (rules === null) context.refuse(modsecuritySnippet, 'expected rules in which each single quote is escaped')
  return rules ?? undefined
}

/** Renders what a location needs on top of the ConfigMap's settings, which it inherits from the `http` block. */
function renderLocation(value: Modsecurity, settings: Settings, { modules }: ControllerOptions): readonly ConfigNode[] {
  const installed = modules.modsecurity
  const isEnabledGlobally = settings['enable-modsecurity']
  if (installed === undefined) return []
  if (!(value.isOn ?? isEnabledGlobally)) return isEnabledGlobally ? [modsecurityOff()] : []
  const { rules, transactionId, usesCoreRules } = value
  const nodes: ConfigNode[] = []
  if (!isEnabledGlobally) nodes.push(directive('modsecurity', 'on'))
  if (rules !== undefined) nodes.push(directive('modsecurity_rules', literal(rules)))
  if (transactionId !== undefined) nodes.push(directive('modsecurity_transaction_id', interpolated(transactionId)))
  if (!isEnabledGlobally && rules === undefined)
    nodes.push(directive('modsecurity_rules_file', literal(installed.rules)))
  if (usesCoreRules && !settings['enable-owasp-modsecurity-crs']) nodes.push(...renderCoreRules(installed.coreRules))
  return nodes
}

/** Renders the ConfigMap's ModSecurity settings for the `http` block, from which all locations inherit them. */
export function renderGlobalModsecurity(settings: Settings, { modules }: ControllerOptions): readonly ConfigNode[] {
  const installed = modules.modsecurity
  if (installed === undefined || !settings['enable-modsecurity']) return []
  // A snippet replaces the installed rules. They still apply if it is empty, or has an unescaped single quote (null).
  const rules = readAsSingleQuoted(settings['modsecurity-snippet'])
  return [
    directive('modsecurity', 'on'),
    rules
      ? directive('modsecurity_rules', literal(rules))
      : directive('modsecurity_rules_file', literal(installed.rules)),
    ...(settings['enable-owasp-modsecurity-crs'] ? renderCoreRules(installed.coreRules) : []),
  ]
}

/** Turns the globally enabled ModSecurity off in an internal location or server, to avoid a second inspection. */
export function renderModsecurityOptOut(settings: Settings, { modules }: ControllerOptions): readonly ConfigNode[] {
  return modules.modsecurity !== undefined && settings['enable-modsecurity'] ? [modsecurityOff()] : []
}

function modsecurityOff(): ConfigNode {
  return directive('modsecurity', 'off')
}

function renderCoreRules(file: string | undefined): readonly ConfigNode[] {
  return file === undefined ? [] : [directive('modsecurity_rules_file', literal(file))]
}
