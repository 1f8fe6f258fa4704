// Translates a snapshot of cluster objects for `generateNginx`, whose output must run on stock nginx, without add-on
// modules such as Lua. No nginx is available to run `nginx -t`, so this file predicts which snippets it would reject.
//
// An Ingress with such a snippet is not served. If it may have access rules, it is replaced by a *closed version*: an
// Ingress that rejects requests for the same paths. If the snippet is in the controller's ConfigMap, all requests are
// denied.

import { type ClusterSnapshot, type Ingress, keyOf, type Problem, printRef, snapshotOf } from '@kubewire/kube-model'
import { predictSnippetFaults } from '../control/admission/snippet-faults.ts'
import { type Translation, translateWithSteps } from '../generate/translate-cluster.ts'
import { renderUserSnippet } from '../language/syntax/set-misc.ts'
import { flattenDirectives, snippetDirectives } from '../language/syntax/snippet.ts'
import type { ControllerOptions } from '../read/flags/controller-options.ts'
import type { Model } from '../read/model/model.ts'
import {
  buildClosedVersionIfProtected,
  buildStrictClosedVersion,
  describeClosedVersion,
  hostProtectionOf,
} from '../read/translate/closed-version.ts'
import { denyAllConfigMap, denyAllEffectText } from './main-config-map.ts'
import { isReplaceableHeadersMore } from './response-headers.ts'

/** Matches the names of directives that add-on modules define. */
const addOnModuleDirective =
  /_by_lua|^(?:lua_|more_|js_|perl|brotli|geoip|modsecurity|opentelemetry|image_filter|xslt_)/
const snippetKey = /(?:^|\/)(?:main|http|server|location|configuration|auth|global-auth)-snippet$/

/**
 * Translates without Lua. The result's `problems` name each Ingress or ConfigMap that was removed or replaced, and a
 * problem's `fallback` describes what happens instead.
 */
export function translateForStock(snapshot: ClusterSnapshot, flags: Partial<ControllerOptions>): Translation {
  const translation = translateWithSteps(snapshot, { ...flags, balancing: 'static', metrics: false })
  const errors = [...missingModuleErrors(snapshot, translation), ...predictSnippetFaults(snapshot, translation)]
  if (errors.length === 0) return translation

  const { remaining, problems } = replaceInvalidObjects(snapshot, errors, translation.value)
  // Translates again, because another snippet may use a variable that a removed one defined. Each round has fewer
  // snippets, so this ends.
  const retranslated = translateForStock(
    { ...snapshot, ingresses: remaining.ingresses, configMaps: remaining.configMaps },
    flags,
  )
  return { ...retranslated, problems: [...problems, ...retranslated.problems] }
}

/**
 * Removes or replaces each object that has `errors`. Returns the Ingresses and ConfigMaps that remain, and the errors
 * with their `fallback` filled in.
 */
function replaceInvalidObjects(
  snapshot: ClusterSnapshot,
  errors: readonly Problem[],
  model: Model,
): { readonly remaining: ClusterSnapshot; readonly problems: readonly Problem[] } {
  const ingresses = new Map([...snapshot.ingresses].map((one) => [keyOf(one), one]))
  const configMaps = [...snapshot.configMaps]
  const problems: Problem[] = []
  for (const objectErrors of Map.groupBy(errors, ({ object }) => printRef(object)).values()) {
    const { object } = objectErrors[0] as Problem
    const ingress = object.kind === 'Ingress' ? snapshot.ingresses.get(object.name, object.namespace) : undefined
    if (ingress === undefined) {
      // An invalid snippet in the main ConfigMap may be what protects all hosts, so every request is denied.
      configMaps.push(denyAllConfigMap(object))
      problems.push(...objectErrors.map((error) => ({ ...error, fallback: denyAllEffectText })))
      continue
    }
    const closedVersion = denyingReplacement(ingress, objectErrors, model)
    if (closedVersion === undefined) ingresses.delete(keyOf(ingress))
    else ingresses.set(keyOf(ingress), closedVersion)
    problems.push(...objectErrors.map((error) => ({ ...error, fallback: describeRemoval(closedVersion) })))
  }
  // Of two ConfigMaps with the same name, the later one wins, so the replacement takes effect.
  const remaining = snapshotOf([...ingresses.values(), ...configMaps])
  return { remaining, problems }
}

/** Returns an error for each snippet or setting that needs an add-on module. The caller fills in its `fallback`. */
function missingModuleErrors(
  snapshot: ClusterSnapshot,
  { value: { options, settings }, accepted }: Translation,
): Problem[] {
  const [namespace = '', name = ''] = (options.configMap ?? '').split('/')
  const configMap = { kind: 'ConfigMap', namespace, name }
  const errors: Problem[] = []
  const report = (object: Problem['object'], path: string, feature: string): void => {
    const message = `${feature} needs a module that stock nginx lacks`
    errors.push({ code: 'NGX_NEEDS_MODULE', severity: 'error', object, path, message, fallback: '' })
  }
  const checkSnippets = (object: Problem['object'], field: string, entries: readonly [string, unknown][]): void => {
    for (const [key, text] of entries.filter(([key]) => snippetKey.test(key))) {
      // `renderUserSnippet` rewrites directives of the set-misc module to `set_by_lua`, so those are found too.
      const directives = flattenDirectives(snippetDirectives(renderUserSnippet(String(text)).text))
      // Most headers-more directives are acceptable, because response-headers.ts replaces them with stock ones.
      const addOnDirective = directives.find(
        (one) => addOnModuleDirective.test(one.name) && !isReplaceableHeadersMore(one),
      )
      if (addOnDirective !== undefined) report(object, `${field}["${key}"]`, addOnDirective.name)
    }
  }
  checkSnippets(configMap, 'data', Object.entries(settings))
  if (settings['use-proxy-protocol'] && settings['use-forwarded-headers'])
    report(configMap, 'data["use-forwarded-headers"]', 'its combination with use-proxy-protocol')
  if (!settings['allow-snippet-annotations']) return errors
  for (const ref of accepted) {
    const annotations = Object.entries(snapshot.ingresses.get(ref.name, ref.namespace)?.metadata?.annotations ?? {})
    checkSnippets(
      ref,
      'metadata.annotations',
      annotations.filter(([key]) => key.startsWith(`${options.annotationsPrefix}/`)),
    )
  }
  return errors
}

/**
 * Returns the closed version for an invalid Ingress, or `undefined` if it needs none. If the Ingress only needs missing
 * modules, it is denied only if it has access rules. After any other snippet error, `buildStrictClosedVersion` assumes
 * that it has some, because the snippet may contain a misspelled `deny`.
 */
function denyingReplacement(ingress: Ingress, errors: readonly Problem[], model: Model): Ingress | undefined {
  const snippetErrors = errors.filter(({ code }) => code !== 'NGX_NEEDS_MODULE')
  if (snippetErrors.length === 0) return buildClosedVersionIfProtected(ingress, model)
  const serverSnippet = `metadata.annotations["${model.options.annotationsPrefix}/server-snippet"]`
  const isHostWide = snippetErrors.some(({ path }) => path === serverSnippet)
  // The whole host is denied if the Ingress protects it with client certificates or a `server-snippet`. An invalid
  // `server-snippet` counts as a protection.
  const hostProtection = hostProtectionOf(ingress, model) ?? (isHostWide ? 'server-snippet' : undefined)
  return buildStrictClosedVersion(ingress, model, hostProtection)
}

function describeRemoval(closedVersion: Ingress | undefined): string {
  return `the Ingress is not served${closedVersion === undefined ? '' : `, and ${describeClosedVersion(closedVersion)}`}`
}
