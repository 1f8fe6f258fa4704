// Translates without the snippets that stock nginx would reject. The controller finds those with `nginx -t`; here they
// are predicted, and their Ingresses are quarantined in the same way.

import {
  type ClusterSnapshot,
  type ConfigMap,
  type Ingress,
  type KubeObject,
  type Problem,
  printRef,
  refOf,
  snapshotOf,
} from '@kubewire/kube-model'
import { predictSnippetFaults } from '../control/admission/snippet-faults.ts'
import { type Translation, translateIngresses } from '../generate/translate-ingresses.ts'
import { snippetNode } from '../language/syntax/set-misc.ts'
import { nestedDirectives, snippetDirectives } from '../language/syntax/snippet.ts'
import type { ControllerOptions } from '../read/flags/controller-options.ts'
import { denialOf } from '../read/translate/denial.ts'
import { hasStockForm } from './response-headers.ts'

const ofAddedModule = /_by_lua|^(?:lua_|more_|js_|perl|brotli|geoip|modsecurity|opentelemetry|image_filter|xslt_)/
const snippetKey = /(?:^|\/)(?:main|http|server|location|configuration|auth|global-auth)-snippet$/

/** `problems` names each object that was taken out. */
export function translateForStock(snapshot: ClusterSnapshot, flags: Partial<ControllerOptions>): Translation {
  const translation = translateIngresses(snapshot, { ...flags, balancing: 'static', metrics: false })
  const faults = [...moduleFaults(snapshot, translation), ...predictSnippetFaults(snapshot, translation)]
  if (faults.length === 0) return translation

  const faulty = new Set(faults.map(({ object }) => printRef(object)))
  const isFaulty = (object: KubeObject): boolean => faulty.has(printRef(refOf(object)))
  const { ingresses, configMaps } = snapshotOf([
    ...[...snapshot.ingresses].flatMap((one): Ingress | [] =>
      isFaulty(one) ? (denialOf(one, translation.value) ?? []) : one,
    ),
    ...[...snapshot.configMaps].map((one) => (isFaulty(one) ? denyingAll(one) : one)),
  ])
  // Another snippet may use a variable that one of these defined. Each round has fewer snippets.
  const rest = translateForStock({ ...snapshot, ingresses, configMaps }, flags)
  return { ...rest, problems: [...faults.map(withEffect), ...rest.problems] }
}

function moduleFaults(snapshot: ClusterSnapshot, { value: { options, settings }, accepted }: Translation): Problem[] {
  const [namespace = '', name = ''] = (options.configMap ?? '').split('/')
  const configMap = { kind: 'ConfigMap', namespace, name }
  const faults: Problem[] = []
  const report = (object: Problem['object'], path: string, what: string): void => {
    const message = `${what} needs a module that stock nginx lacks`
    faults.push({ code: 'NGX_NEEDS_MODULE', severity: 'error', object, path, message, fallback: '' })
  }
  const inspect = (object: Problem['object'], field: string, entries: readonly [string, unknown][]): void => {
    for (const [key, text] of entries.filter(([key]) => snippetKey.test(key))) {
      const directives = nestedDirectives(snippetDirectives(snippetNode(String(text)).text))
      const found = directives.find((one) => ofAddedModule.test(one.name) && !hasStockForm(one))
      if (found !== undefined) report(object, `${field}["${key}"]`, found.name)
    }
  }
  inspect(configMap, 'data', Object.entries(settings))
  if (settings['use-proxy-protocol'] && settings['use-forwarded-headers'])
    report(configMap, 'data["use-forwarded-headers"]', 'its combination with use-proxy-protocol')
  for (const ref of settings['allow-snippet-annotations'] ? accepted : []) {
    const annotations = Object.entries(snapshot.ingresses.get(ref.name, ref.namespace)?.metadata?.annotations ?? {})
    inspect(
      ref,
      'metadata.annotations',
      annotations.filter(([key]) => key.startsWith(`${options.annotationsPrefix}/`)),
    )
  }
  return faults
}

/** What the administrator wrote for all hosts may be what protects them. */
function denyingAll(configMap: ConfigMap): ConfigMap {
  return { ...configMap, data: { 'server-snippet': 'return 503;' } }
}

function withEffect(fault: Problem): Problem {
  const fallback =
    fault.object.kind === 'ConfigMap'
      ? 'every request gets 503'
      : 'the Ingress is not served, and its paths get 503 if it has access rules'
  return { ...fault, fallback }
}
