// Flux Kustomizations and HelmReleases.
// Source: the API references of kustomize.toolkit.fluxcd.io/v1 and helm.toolkit.fluxcd.io/v2.
import { createHash } from 'node:crypto'
import { parseOrText } from '@kubewire/analysis/internal'
import { type Fields, fieldsOf, isEmpty, listOf, picked, textOf } from './fields.ts'
import { escapedValue, isRoot, type Lookup, type Owner, type Release } from './release.ts'

/** What a Kustomization deploys. */
export function fluxKustomization({ ref, namespace }: Owner, spec: Fields, find: Lookup): Release {
  const { targetNamespace, patches, components, namePrefix, nameSuffix, postBuild, commonMetadata } = spec
  const { substitute, substituteFrom, substituteStrategy } = fieldsOf(postBuild)
  // Without any variable, Flux does not fill in defaults either.
  const substitutes = substituteStrategy === 'Always' || !isEmpty(substitute) || !isEmpty(substituteFrom)
  const shared = listOf(substituteFrom)
    .map(fieldsOf)
    .map(({ kind, name }) => dataOf(find(kind, name, namespace)))
  const { kind, name, namespace: sourceNamespace = namespace } = fieldsOf(spec['sourceRef'])
  const path = textOf(spec['path']) ?? '.'
  const isElsewhere = isRoot(path) && (kind !== 'GitRepository' || name !== 'flux-system')
  return {
    name: ref,
    path: isElsewhere ? undefined : path,
    origin: `${path} of ${kind} ${name}`,
    isRecursive: true,
    sourceIgnore: textOf(fieldsOf(find(kind, name, sourceNamespace)?.spec)['ignore']) ?? '',
    namespace: textOf(targetNamespace),
    edits: picked({
      namespace: targetNamespace,
      patches,
      components,
      namePrefix,
      nameSuffix,
      ...metadataEdits(commonMetadata),
    }),
    ignoresMissing: spec['ignoreMissingComponents'] === true,
    variables: substitutes ? Object.assign({}, ...shared, substitute) : undefined,
  }
}

/** What a HelmRelease deploys. */
export function helmRelease(owner: Owner, spec: Fields, find: Lookup): Release {
  const chart = fieldsOf(fieldsOf(spec['chart'])['spec'])
  const { kind, name, namespace = owner.namespace } = fieldsOf(spec['chartRef'] ?? chart['sourceRef'])
  const chartName = textOf(chart['chart']) ?? ''
  const isLocal = kind === 'GitRepository'
  const layers = listOf(spec['valuesFrom']).map((entry) => valuesLayer(fieldsOf(entry), owner, find))
  const pairs = (isQuoted: boolean): readonly string[] =>
    layers.flatMap(({ text, targetPath }) => {
      if (text === undefined || targetPath === undefined || /^(["']).*\1$/s.test(text) !== isQuoted) return []
      return `${targetPath}=${isQuoted ? escapedValue(text.slice(1, -1)) : text}`
    })
  const files = listOf(chart['valuesFiles']).map(String)
  const target = textOf(spec['targetNamespace'])
  const renderers = listOf(spec['postRenderers']).map((entry) => ({
    patches: fieldsOf(fieldsOf(entry)['kustomize'])['patches'],
  }))
  return {
    name: owner.ref,
    path: isLocal ? chartName : undefined,
    isChart: true,
    origin: `${chartName} of ${kind} ${name}`,
    remote: isLocal ? undefined : remoteChart(chartName, chart['version'], fieldsOf(find(kind, name, namespace)?.spec)),
    namespace: target ?? owner.namespace,
    postRenderers: [...renderers, metadataEdits(spec['commonMetadata'])]
      .map(picked)
      .filter((fields) => fields !== undefined),
    ignoresMissing: chart['ignoreMissingValuesFiles'] === true,
    obstacle:
      layers.find(({ obstacle }) => obstacle)?.obstacle ??
      (files.length > 0 && !isLocal ? 'it names values files of a remote chart' : undefined),
    helm: {
      release: shortened(
        textOf(spec['releaseName']) ?? (target === undefined ? owner.name : `${target}-${owner.name}`),
      ),
      files,
      values: [
        ...layers.flatMap(({ text, targetPath }) => (targetPath === undefined ? (text ?? []) : [])),
        JSON.stringify(spec['values'] ?? {}),
      ],
      // A value with a targetPath overrides the inline ones too.
      set: pairs(false),
      setString: pairs(true),
    },
  }
}

/** Helm allows 53 characters; helm-controller replaces the end of a longer name with a hash. */
function shortened(name: string): string {
  return name.length <= 53
    ? name
    : `${name.slice(0, 40)}-${createHash('sha256').update(name).digest('hex').slice(0, 12)}`
}

function remoteChart(name: string, written: unknown, source: Fields): Release['remote'] {
  const url = textOf(source['url'])
  const { tag, semver } = fieldsOf(source['ref'])
  const version = textOf(written ?? tag ?? semver)
  if (url?.startsWith('oci://')) return { chart: [url.replace(/\/$/, ''), name].filter(Boolean).join('/'), version }
  return url === undefined ? undefined : { chart: name, repo: url, version }
}

function valuesLayer(
  { kind, name, valuesKey = 'values.yaml', targetPath, optional }: Fields,
  { namespace }: Owner,
  find: Lookup,
): {
  readonly text: string | undefined
  readonly targetPath: string | undefined
  readonly obstacle: string | undefined
} {
  const source = find(kind, name, namespace)
  const text = dataOf(source)[String(valuesKey)]
  const isLacking = text === undefined && (optional !== true || source !== undefined)
  return {
    text,
    targetPath: textOf(targetPath),
    obstacle: isLacking ? `its values come from ${kind} ${name}` : undefined,
  }
}

/** `commonMetadata` is set on the objects, and not on their selectors or Pod templates. */
function metadataEdits(commonMetadata: unknown): Fields {
  const { labels: pairs, annotations } = fieldsOf(commonMetadata)
  return { labels: isEmpty(pairs) ? undefined : [{ pairs }], commonAnnotations: annotations }
}

/** The entries of a ConfigMap, or of a Secret that is not encrypted. */
function dataOf(object: object | undefined): { readonly [key: string]: string } {
  const { kind, data, stringData, sops } = fieldsOf(object)
  if (sops !== undefined) return {}
  const decode = (value: unknown): string =>
    kind === 'Secret' ? Buffer.from(String(value), 'base64').toString() : String(value)
  const entries = Object.entries(fieldsOf(data)).map(([key, value]) => [key, decode(value)])
  return { ...Object.fromEntries(entries), ...fieldsOf(stringData) }
}

/**
 * Flux's variable substitution. A variable without a value stays, so that it is not taken for an empty one.
 *
 * @param given - the user's variables; they also apply where no Kustomization substitutes
 */
export function substituted(text: string, variables: Release['variables'], given: Release['variables'] = {}): string {
  if (variables === undefined && isEmpty(given)) return text
  const all = { ...given, ...variables }
  const replace = (document: string): string =>
    document.replaceAll(/(?<!\$)\$\{(\w+)([^}\n]*)\}/g, (whole, name: string, operation: string) => {
      const value = Object.hasOwn(all, name) ? String(all[name]) : undefined
      return (value === undefined && variables === undefined ? undefined : expanded(value, operation)) ?? whole
    })
  return text
    .split(/^(?=---)/m)
    .map((document) =>
      /^ {2,4}kustomize\.toolkit\.fluxcd\.io\/substitute: *["']?disabled/m.test(document)
        ? document
        : replace(document),
    )
    .join('')
}

/** What follows the name in `${name…}`: a default, a substring or a replacement. `undefined` if the result is not known. */
function expanded(value: string | undefined, operation: string): string | undefined {
  const [, fallback] = /^:?[=-](.*)$/.exec(operation) ?? []
  if (fallback !== undefined) return value || fallback
  if (value === undefined || operation === '') return value
  const [, start, length] = /^:(\d+)(?::(\d+))?$/.exec(operation) ?? []
  if (start !== undefined) return value.slice(Number(start)).slice(0, Number(length ?? value.length))
  const [, isGlobal, from, to = ''] = /^\/(\/?)([^/#%\\$][^/\\$]*)\/([^/\\$]*)$/.exec(operation) ?? []
  if (from === undefined) return undefined
  return isGlobal ? value.replaceAll(from, to) : value.replace(from, to)
}

/** The names of the variables that remain in the networking objects of a rendered text. */
export function unresolvedVariables(text: string): readonly string[] {
  // Snippets use the same syntax for nginx's own variables.
  const withoutSnippets = (key: string, value: unknown): unknown => (key.endsWith('-snippet') ? undefined : value)
  return (text.includes('${') ? text.split(/^---/m) : [])
    .filter((document) => document.includes('${') && networkingKind.test(document))
    .flatMap((document) => [
      ...JSON.stringify(parseOrText(document), withoutSnippets).matchAll(/(?<!\$)\$\{([A-Za-z_]\w*)/g),
    ])
    .map(([, name = '']) => name)
}

const networkingKind = /^ {0,2}"?kind"?: *["']?(?:Service|Ingress|Gateway|\w+Route|NetworkPolicy)\b/m
