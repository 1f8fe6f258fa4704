// Detects changes to templates and manifests that produce no rendered output, so that `diff` can list them as not
// compared. They may not parse, so they are classified by matching their text. A template's `id` is its path. An input
// lists a template once for each rendering of its chart, and `hasOutput` says whether that rendering produced anything.
import { groupBy } from '@kubewire/kube-model'
import type { Input } from '../../input/input.ts'
import { hasUnsimulatedEffect } from '../../input/vendor-objects.ts'
import type { ChangedValues } from './changed-values.ts'
import { proxyDirective, proxyNamePattern } from './known-proxies.ts'

const networkingKind =
  /\bkind"?: *["']?(Service|\w*Ingress\w*|\w*Route|\w*Gateway|ListenerSet|ReferenceGrant|\w*(?:Network|Authorization|Security)Policy|VirtualService|HTTPProxy|Middleware|HelmRelease|Application(?:Set)?)\b/g
const helmComment = /^ *\{\{(?:- )?\/\*(?:(?!\*\/).)*\*\/(?: -)?\}\} *$/gms

/** Returns the kinds in the text of a manifest or template that may affect networking. */
export function networkingKindsIn(text: string): readonly string[] {
  const known = [...text.matchAll(networkingKind)].map(([, kind = '']) => kind)
  return [...known, ...text.split(/^---/m).flatMap((document) => unmodelledKind(document) ?? [])]
}

/**
 * Returns the document's kind if it is a custom resource, a proxy or a proxy's configuration. `diff` would flag a
 * change to these if they were rendered.
 */
function unmodelledKind(text: string): string | undefined {
  // KYAML puts the whole document in braces.
  const document = /^\{\r?$/m.test(text) ? text.replaceAll(/^ {2}/gm, '') : text
  const apiVersion = /^apiVersion: *["']?([\w./-]+)/m.exec(document)?.[1] ?? ''
  const kind = /^kind: *["']?(\w+)/m.exec(document)?.[1]
  const name = /^metadata:.*?\bname:([^\n]*)/ms.exec(document)?.[1]
  if (kind === undefined || name === undefined) return undefined
  const mayHoldSettings = ['ConfigMap', 'Deployment', 'DaemonSet', 'StatefulSet'].includes(kind)
  const isOfProxy = mayHoldSettings && (proxyNamePattern.test(name) || proxyDirective.test(document))
  return isOfProxy || hasUnsimulatedEffect({ apiVersion, kind, metadata: { name } }) ? kind : undefined
}

/**
 * Returns the IDs of the changed templates that produce no output in any rendering of `after` (of `before`, for a
 * removed template). An ID goes into `harmless` if the template has neither networking objects nor a proxy's
 * configuration, or if only comments and images changed. The others go into `differing`.
 */
export function changedTemplates(before: Input['templates'] = [], after: Input['templates'] = []): ChangedValues {
  const [oldById, newById] = [groupBy(before, ({ id }) => id), groupBy(after, ({ id }) => id)]
  const textOf = textWithUnrenderedIncludes(after)
  const result = { differing: [] as string[], harmless: [] as string[], paths: [] }
  for (const [id, renderings] of new Map([...oldById, ...newById])) {
    const [oldText, newText] = [textOf(oldById.get(id)?.[0]), textOf(newById.get(id)?.[0])]
    if (oldText === newText || renderings.some(({ hasOutput }) => hasOutput)) continue
    const bothTexts = `${oldText}\n---\n${newText}`
    // A YAML file that is named after a proxy and is not a manifest, such as its configuration or chart values.
    const isProxyFile = proxyNamePattern.test(id) && /\.ya?ml$/.test(id) && !/\bkind"?:/.test(bothTexts)
    const isChanged = significantText(id, oldText) !== significantText(id, newText)
    const mayMatter = (isProxyFile || networkingKindsIn(bothTexts).length > 0) && isChanged
    result[mayMatter ? 'differing' : 'harmless'].push(id)
  }
  return result
}

type Template = NonNullable<Input['templates']>[number]

/**
 * Returns a function that gives a template's text followed by the named templates that it includes. A named template is
 * omitted if a template in `all` with output includes it too, because its changes show in that output.
 */
function textWithUnrenderedIncludes(all: readonly Template[]): (template: Template | undefined) => string | undefined {
  const keyOf = ({ id, name }: { readonly id: string; readonly name: string }): string => `${id} ${name}`
  const rendered = new Set(all.flatMap(({ hasOutput, includes = [] }) => (hasOutput ? includes.map(keyOf) : [])))
  return (template) => {
    if (template === undefined) return undefined
    const unrendered = template.includes?.filter((one) => !rendered.has(keyOf(one))) ?? []
    return [template, ...unrendered].map(({ text }) => text).join('\n')
  }
}

/**
 * Removes comments, blank lines and `image:` lines from a template. `#` comments and `image:` lines that contain `{`
 * are kept, since they may hold template code.
 */
function significantText(id: string, text = ''): string {
  return (id.split('/').includes('templates') ? text.replaceAll(helmComment, '') : text)
    .split('\n')
    .filter((line) => !/^\s*(?:#[^{]*|(?:- )?image: [^{]*)?$/.test(line))
    .join('\n')
}
