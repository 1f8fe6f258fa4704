// Detects changes to templates and manifests that produce no objects, such as a Helm template that the chart's values
// disable. `kubewire diff` compares objects, so it can only list these changes as "not compared". The files may not be
// valid YAML, so they are classified with regular expressions.
//
// A chart may be rendered several times with different values. Its templates are then listed once for each rendering,
// with the same `id` (the path), and `hasOutput` says whether the template produced anything in that rendering.
import { deepEqual } from '@kubewire/kube-model'
import type { Input } from '../../input/input.ts'
import { hasUnsimulatedEffect } from '../../input/vendor-objects.ts'
import { type ChangedValues, differingPaths, printPaths } from './compare-digests.ts'
import { proxyDirectivePattern, proxyNamePattern } from './known-proxies.ts'
import { withHelpersInPlace } from './template-lines.ts'
import { deployedFieldsOf, isKustomizationFile } from './unread-file-fields.ts'

const networkingKind =
  /\bkind"?: *["']?(Service|\w*Ingress\w*|\w*Route|\w*Gateway|ListenerSet|ReferenceGrant|\w*(?:Network|Authorization|Security)Policy|VirtualService|HTTPProxy|Middleware|HelmRelease|Application(?:Set)?)\b/g
const helmComment = /^ *\{\{(?:- )?\/\*(?:(?!\*\/).)*\*\/(?: -)?\}\} *$/gms

/** Returns the kinds in the text of a manifest or template that may affect networking. */
export function networkingKindsIn(text: string): readonly string[] {
  const matchedKinds = [...text.matchAll(networkingKind)].map(([, kind = '']) => kind)
  return [...matchedKinds, ...text.split(/^---/m).flatMap((document) => unmodelledKind(document) ?? [])]
}

/**
 * Returns the document's kind if it may affect networking in a way that Kubewire does not simulate. That covers most
 * custom resources, IngressClasses and GatewayClasses, and the workload or ConfigMap of a proxy such as Envoy.
 */
function unmodelledKind(text: string): string | undefined {
  // KYAML, the flow style of `kubectl -o kyaml`, wraps the document in braces. Unindent its top-level keys.
  const document = /^\{\r?$/m.test(text) ? text.replaceAll(/^ {2}/gm, '') : text
  const apiVersion = /^apiVersion: *["']?([\w./-]+)/m.exec(document)?.[1] ?? ''
  const kind = /^kind: *["']?(\w+)/m.exec(document)?.[1]
  const name = /^metadata:.*?\bname:([^\n]*)/ms.exec(document)?.[1]
  if (kind === undefined || name === undefined) return undefined
  const mayHoldSettings = ['ConfigMap', 'Deployment', 'DaemonSet', 'StatefulSet'].includes(kind)
  const isOfProxy = mayHoldSettings && (proxyNamePattern.test(name) || proxyDirectivePattern.test(document))
  return isOfProxy || hasUnsimulatedEffect({ apiVersion, kind, metadata: { name } }) ? kind : undefined
}

/**
 * Classifies the changed templates that have no output in `after` or, if they were removed, in `before`. The result's
 * `mayAffectAccess` lists the IDs of those whose change may affect networking, and `harmless` lists the rest. Templates
 * are compared as a whole, so `suggestedHarmlessPaths` is always empty. `editedFields` names what changed in them.
 */
export function classifyChangedTemplates(
  before: Input['templates'] = [],
  after: Input['templates'] = [],
): ChangedValues & { readonly editedFields: readonly string[] } {
  const [oldById, newById] = [Map.groupBy(before, ({ id }) => id), Map.groupBy(after, ({ id }) => id)]
  const textOf = createTemplateTextLookup(after)
  const result = { mayAffectAccess: [] as string[], harmless: [] as string[], suggestedHarmlessPaths: [] }
  const editedFields: string[] = []
  // `renderings` are those of `after`, unless the template was removed.
  for (const [id, renderings] of new Map([...oldById, ...newById])) {
    const [oldText, newText] = [textOf(oldById.get(id)?.[0]), textOf(newById.get(id)?.[0])]
    if (oldText === newText || renderings.some(({ hasOutput }) => hasOutput)) continue
    const [oldFields = {}, newFields = {}] = [oldText, newText].map((text) =>
      deployedFieldsOf(id, withoutHelmComments(id, text)),
    )
    const isEdited = significantText(id, oldText) !== significantText(id, newText)
    const mayAffectAccess =
      isEdited && (!deepEqual(oldFields, newFields) || hasNetworking(id, `${oldText}\n---\n${newText}`))
    result[mayAffectAccess ? 'mayAffectAccess' : 'harmless'].push(id)
    const paths = mayAffectAccess && oldText && newText ? differingPaths(oldFields, newFields).filter(Boolean) : []
    if (paths.length > 0) editedFields.push(`${id} (changed) [${printPaths(paths)}]`)
  }
  return { ...result, editedFields }
}

/** Reports whether the old and the new text of a template contain networking objects or a proxy's configuration. */
function hasNetworking(id: string, bothTexts: string): boolean {
  // A YAML file that is named after a proxy and is not a manifest, such as its configuration or chart values.
  const isProxyFile = proxyNamePattern.test(id) && /\.ya?ml$/.test(id) && !/\bkind"?:/.test(bothTexts)
  return isProxyFile || networkingKindsIn(bothTexts).length > 0
}

type Template = NonNullable<Input['templates']>[number]

/**
 * Returns a function that gives a template's text, with the text of the helpers (Helm's `define` blocks) that it
 * includes. A helper is left out if any template in `all` includes it and has output, because a change to that helper
 * is already compared through the output.
 */
function createTemplateTextLookup(all: readonly Template[]): (template: Template | undefined) => string | undefined {
  const keyOf = ({ id, name }: { readonly id: string; readonly name: string }): string => `${id} ${name}`
  const rendered = new Set(all.flatMap(({ hasOutput, includes = [] }) => (hasOutput ? includes.map(keyOf) : [])))
  return (template) => {
    if (template === undefined) return undefined
    const unrendered = template.includes?.filter((one) => !rendered.has(keyOf(one))) ?? []
    return unrendered.length === 0 ? template.text : withHelpersInPlace(template.text, unrendered)
  }
}

/**
 * Removes comments, blank lines, `image:` lines and a kustomization's `images`. `#` comments and `image:` lines that
 * contain `{` are kept, since they may hold template code.
 */
function significantText(id: string, text = ''): string {
  return withoutHelmComments(id, text)
    .replace(isKustomizationFile(id) ? /^images:.*(?:\n[ -].*)*/m : '', '')
    .split('\n')
    .filter((line) => !/^\s*(?:#[^{]*|(?:- )?image: [^{]*)?$/.test(line))
    .join('\n')
}

function withoutHelmComments(id: string, text = ''): string {
  return id.split('/').includes('templates') ? text.replaceAll(helmComment, '') : text
}
