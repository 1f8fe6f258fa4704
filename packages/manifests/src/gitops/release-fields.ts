// Kubewire renders what a Flux or Argo CD object deploys, but does not implement every field of its spec. This file
// classifies the fields. A field is "handled" if rendering applies it, or "harmless" if it cannot affect networking.
// Any other field is "unevaluated", and is reported to the user.
// Source: the API references of kustomize.toolkit.fluxcd.io/v1, helm.toolkit.fluxcd.io/v2 and argoproj.io/v1alpha1.

import { fieldsOf, isEmpty, listOf, stringsOf, type UnvalidatedFields } from '../fields.ts'
import { hasSyncOption } from './argo.ts'

/** Dotted paths below `spec`, without list indexes. Each path covers all fields below it. */
interface KnownFields {
  readonly handled: readonly string[]
  readonly harmless: readonly string[]
}

/** Expands space-separated names: `fieldPaths('chart.', 'name version')` gives `chart.name` and `chart.version`. */
const fieldPaths = (prefix: string, names: string): readonly string[] => names.split(' ').map((name) => prefix + name)
/** Returns the paths of fields in an Argo CD source, both under `source` and under `sources`. */
const argoSourcePaths = (prefix: string, names: string): readonly string[] =>
  ['source.', 'sources.'].flatMap((source) => fieldPaths(source + prefix, names))

const fieldsByKind: { readonly [kind: string]: KnownFields } = {
  Kustomization: {
    handled: [
      ...fieldPaths(
        '',
        'path sourceRef targetNamespace namePrefix nameSuffix patches components ignoreMissingComponents',
      ),
      ...fieldPaths('commonMetadata.', 'labels annotations'),
      ...fieldPaths('postBuild.', 'substitute substituteFrom substituteStrategy'),
    ],
    harmless: fieldPaths(
      '',
      'interval retryInterval timeout prune deletionPolicy wait force dependsOn healthChecks healthCheckExprs serviceAccountName decryption validation images buildMetadata',
    ),
  },
  HelmRelease: {
    handled: [
      ...fieldPaths('', 'chartRef releaseName targetNamespace values postRenderers.kustomize.patches'),
      ...fieldPaths('chart.spec.', 'chart version sourceRef valuesFiles ignoreMissingValuesFiles'),
      ...fieldPaths('valuesFrom.', 'kind name valuesKey targetPath optional'),
      ...fieldPaths('commonMetadata.', 'labels annotations'),
    ],
    harmless: [
      ...fieldPaths('', 'interval timeout dependsOn install upgrade rollback uninstall test driftDetection maxHistory'),
      ...fieldPaths('', 'storageNamespace serviceAccountName persistentClient healthCheckExprs waitStrategy'),
      ...fieldPaths('chart.', 'metadata spec.interval spec.reconcileStrategy spec.verify'),
      'postRenderers.kustomize.images',
    ],
  },
  Application: {
    handled: [
      ...fieldPaths('destination.', 'namespace server name'),
      'syncPolicy.managedNamespaceMetadata',
      ...argoSourcePaths('', 'repoURL targetRevision path chart ref'),
      ...argoSourcePaths('directory.', 'recurse include exclude'),
      ...argoSourcePaths(
        'helm.',
        'releaseName namespace valueFiles ignoreMissingValueFiles values valuesObject parameters',
      ),
      ...argoSourcePaths(
        'kustomize.',
        'namePrefix nameSuffix namespace patches components ignoreMissingComponents replicas',
      ),
      ...argoSourcePaths('kustomize.', 'commonLabels labelWithoutSelector labelIncludeTemplates commonAnnotations'),
    ],
    harmless: [
      ...fieldPaths('', 'project ignoreDifferences ignoreDuplicateResources info revisionHistoryLimit'),
      ...fieldPaths('syncPolicy.', 'automated syncOptions retry'),
      ...argoSourcePaths('', 'name'),
      ...argoSourcePaths('helm.', 'version passCredentials skipCrds skipTests skipSchemaValidation'),
      ...argoSourcePaths('kustomize.', 'version images forceCommonLabels forceCommonAnnotations'),
    ],
  },
}

// Reports whether an image override names ingress-nginx or Kubewire's replacement for it, ingress-ts. Such an override
// matters, because the controller's version determines the defaults for nginx snippet annotations.
const namesIngressController = (images: unknown): boolean =>
  stringsOf(images).some((image) => /ingress-(?:nginx|ts)/.test(image))
// Reports whether a HelmRelease's `install` or `upgrade` options make the cluster differ from the rendered output. With
// `preserveValues`, a value that is deleted from the spec stays in effect. With `disableHooks`, Helm hooks are rendered
// but not deployed.
const altersRelease = (action: unknown): boolean =>
  fieldsOf(action)['preserveValues'] === true || fieldsOf(action)['disableHooks'] === true

// `*` is the wildcard kind of an `ignoreDifferences` rule.
const networkingKind = /^(?:\*|Service|Ingress|Gateway|\w+Route|NetworkPolicy)$/

/** The conditions under which a field that is listed as harmless does matter. */
const mattersWhen: { readonly [path: string]: (value: unknown, spec: UnvalidatedFields) => boolean } = {
  ...Object.fromEntries(
    ['images', 'postRenderers.kustomize.images', ...argoSourcePaths('kustomize.', 'images')].map((path) => [
      path,
      namesIngressController,
    ]),
  ),
  install: altersRelease,
  upgrade: altersRelease,
  // With `RespectIgnoreDifferences`, a sync keeps the cluster's values of the ignored fields.
  ignoreDifferences: (rules, spec) =>
    hasSyncOption(spec, 'RespectIgnoreDifferences') &&
    listOf(rules).some((rule) => networkingKind.test(String(fieldsOf(rule)['kind']))),
}

/**
 * Reports whether the unevaluated fields of a spec may change the deployed objects of `kind`. The list must not be
 * empty. `ignoreDifferences` is unevaluated only if it names a networking kind, so on its own it counts only for those
 * kinds. Any other unevaluated field may change every kind.
 */
export function mayAlterKind(unevaluatedFields: readonly string[], kind: string): boolean {
  return networkingKind.test(kind) || unevaluatedFields.some((path) => path !== 'spec.ignoreDifferences')
}

/**
 * Classifies a spec's fields. `unevaluatedFields` has the paths of those that are set but neither handled nor harmless.
 * `relevantSpec` is the spec without the harmless and the empty fields.
 */
export function classifySpecFields(
  kind: string,
  spec: UnvalidatedFields,
): { readonly unevaluatedFields: readonly string[]; readonly relevantSpec: unknown } {
  const { handled = [], harmless = [] } = fieldsByKind[kind] ?? {}
  const unevaluatedFields = new Set<string>()
  // Returns the relevant part of a value, and adds the paths of its unevaluated fields to `unevaluatedFields`.
  const visit = (value: unknown, path: string): unknown => {
    const isHarmless = harmless.includes(path) && !mattersWhen[path]?.(value, spec)
    if (isHarmless || isEmpty(value)) return undefined
    if (handled.includes(path)) return value
    const hasKnownChildren =
      path === '' || [...handled, ...harmless].some((knownPath) => knownPath.startsWith(`${path}.`))
    if (!hasKnownChildren) {
      unevaluatedFields.add(`spec.${path}`)
      return value
    }
    if (Array.isArray(value)) return value.map((item) => visit(item, path))
    return Object.fromEntries(
      Object.entries(fieldsOf(value)).map(([key, part]) => [key, visit(part, path ? `${path}.${key}` : key)]),
    )
  }
  const relevantSpec = visit(spec, '')
  return { unevaluatedFields: [...unevaluatedFields], relevantSpec }
}
