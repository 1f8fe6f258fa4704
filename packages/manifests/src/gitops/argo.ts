// Interprets the spec of an Argo CD Application, so that what it deploys can be rendered without Argo CD. Each source
// becomes a `Release`: one directory or chart, with the settings to render it with.
// Source: the Application specification reference of argoproj.io/v1alpha1.
import { decodeDocuments } from '@kubewire/kube-model/manifest'
import { fieldsOf, isEmpty, listOf, nonEmptyFields, stringsOf, textOf, type UnvalidatedFields } from '../fields.ts'
import { escapeCommas, isRootPath, type Release, type ReleaseOwner } from './release.ts'

/** Returns one release for each of the Application's sources that has a path or a chart. */
export function translateArgoApplication(owner: ReleaseOwner, spec: UnvalidatedFields): readonly Release[] {
  const destination = fieldsOf(spec['destination'])
  const namespace = textOf(destination['namespace'])
  const clusterName = textOf(destination['name']) ?? textOf(destination['server'])
  const isLocalCluster = /^in-cluster$|kubernetes\.default\.svc/.test(clusterName ?? '')
  const cluster = isLocalCluster ? undefined : clusterName
  const sources = (isEmpty(spec['sources']) ? [spec['source']] : listOf(spec['sources'])).map(fieldsOf)
  // Describe the sources, as in `apps/web of URL at main`, so that the `diff` command can report when they change. This
  // omits a chart's version, which `diff` compares separately or sees in the rendered output. A source with neither a
  // chart nor a path only supplies values files.
  const description = sources
    .map(({ repoURL, path, chart, targetRevision = 'HEAD' }) =>
      chart === undefined ? `${path ?? 'values'} of ${repoURL} at ${targetRevision}` : `${chart} of ${repoURL}`,
    )
    .join(' and ')
  return sources
    .filter(({ path, chart }) => path !== undefined || chart !== undefined)
    .map((source, at) => ({
      ...translateSource(owner, source),
      namespace,
      cluster,
      sourceDescription: cluster === undefined ? description : `${description} to ${cluster}`,
      // Only the first release has the Namespace, so that it appears once.
      extraObjects: at === 0 ? managedNamespace(spec, namespace) : [],
    }))
}

/** Returns the Namespace that Argo CD creates for an Application, if the Application sets metadata on it. */
function managedNamespace(spec: UnvalidatedFields, name: string | undefined): NonNullable<Release['extraObjects']> {
  if (!name || !hasSyncOption(spec, 'CreateNamespace')) return []
  const metadata = nonEmptyFields(fieldsOf(fieldsOf(spec['syncPolicy'])['managedNamespaceMetadata']))
  return metadata ? [{ apiVersion: 'v1', kind: 'Namespace', metadata: { ...metadata, name } }] : []
}

/** Reports whether an Application's `syncPolicy.syncOptions` contains `NAME=true`. */
export function hasSyncOption(spec: UnvalidatedFields, name: string): boolean {
  return listOf(fieldsOf(spec['syncPolicy'])['syncOptions']).includes(`${name}=true`)
}

/** Returns why a source cannot be rendered as Argo CD would render it, or `undefined` if it can. */
function whyNotRenderable(source: UnvalidatedFields, inlineValues: string | undefined): string | undefined {
  const { parameters, valueFiles } = fieldsOf(source['helm'])
  if (source['plugin'] !== undefined) return 'it uses a plugin'
  if (![...decodeDocuments(inlineValues ?? '')].every((document) => 'value' in document))
    return 'its values do not parse'
  // Argo CD expands variables such as `$ARGOCD_APP_NAME` in parameters. Their values are not available here.
  if (stringsOf(parameters).some((text) => /\$[\w{$]/.test(text))) return 'its parameters use the build environment'
  // Reject values files that are URLs or globs, or have a variable other than a leading `$ref/`, which names another
  // source. With `ignoreMissingValueFiles`, they would otherwise be mistaken for missing files and skipped.
  const unsupportedValuesFile = stringsOf(valueFiles).find((file) => /:\/\/|[*?[]|\$\{?ARGOCD_|.\$/.test(file))
  return unsupportedValuesFile && `the values file ${unsupportedValuesFile} is a URL or a pattern, or has a variable`
}

/** Converts one source. `ref` identifies the Application, as `Application NAMESPACE/NAME`. */
function translateSource({ ref, name }: ReleaseOwner, source: UnvalidatedFields): Release {
  const helm = fieldsOf(source['helm'])
  const kustomize = fieldsOf(source['kustomize'])
  const { recurse, include, exclude } = fieldsOf(source['directory'])
  const path = textOf(source['path'])
  const chart = textOf(source['chart'])
  const repo = textOf(source['repoURL']) ?? ''
  const version = textOf(source['targetRevision'])
  const inlineValues = isEmpty(helm['valuesObject']) ? textOf(helm['values']) : JSON.stringify(helm['valuesObject'])
  const valueFiles = listOf(helm['valueFiles']).map(String)
  const parameters = listOf(helm['parameters']).map(fieldsOf)
  // Argo CD writes the URL of an OCI registry with the scheme `oci://` or without any.
  const remoteChart = /^https?:/.test(repo)
    ? { chart: chart ?? '', repo, version }
    : { chart: `oci://${repo.replace(/^oci:\/\//, '')}/${chart}`, version }
  // With `helm` options, the path must be a chart. Without them, its files determine how it is rendered.
  const isChart = !isEmpty(helm)
  // `repoURL` is not compared with the local checkout: a path that exists there is assumed to be the source. That is
  // unsafe for the root, which every repository has, unless the root must also be a chart.
  const mayBeOtherRepository = chart === undefined && !isChart && isRootPath(path ?? '')
  return {
    name: ref,
    deployer: 'argo',
    path: chart !== undefined || mayBeOtherRepository ? undefined : path,
    isChart,
    remoteChart: chart === undefined ? undefined : remoteChart,
    isRecursive: recurse === true,
    includeGlob: textOf(include),
    excludeGlob: textOf(exclude),
    kustomizeEdits: kustomizeEdits(kustomize),
    ignoresMissingFiles: helm['ignoreMissingValueFiles'] === true || kustomize['ignoreMissingComponents'] === true,
    whyNotRenderable: mayBeOtherRepository
      ? 'its path is the root, which may be that of another repository'
      : whyNotRenderable(source, inlineValues),
    helm: {
      release: textOf(helm['releaseName']) ?? name,
      namespace: textOf(helm['namespace']),
      valuesFiles: valueFiles.map((file) => pathFromRoot(file, path)),
      // A remote chart is its own root, so only the file of another source is in the repository.
      ...(chart !== undefined && { isInRemoteChart: valueFiles.map((file) => !file.startsWith('$')) }),
      values: inlineValues === undefined ? [] : [inlineValues],
      set: parameters.filter(({ forceString }) => forceString !== true).map(printSetArgument),
      setString: parameters.filter(({ forceString }) => forceString === true).map(printSetArgument),
    },
  }
}

/** Formats a Helm parameter for `--set` or `--set-string`. Commas are escaped, except in a list such as `{a,b}`. */
function printSetArgument({ name, value }: UnvalidatedFields): string {
  const text = String(value ?? '')
  return `${name}=${/^\{.*\}$/.test(text) ? text : escapeCommas(text)}`
}

/**
 * Returns the path of a values file from the repository root. A file that starts with `/`, or with a reference to
 * another source such as `$values/`, is taken to be relative to the root. Any other is relative to `sourcePath`.
 */
function pathFromRoot(valuesFile: string, sourcePath = '.'): string {
  const rootPrefix = /^(?:\$[\w-]+)?\//
  return rootPrefix.test(valuesFile) ? valuesFile.replace(rootPrefix, '') : `${sourcePath}/${valuesFile}`
}

/** Converts a source's `kustomize` options to fields of a kustomization. Returns `undefined` if there are none. */
function kustomizeEdits(kustomize: UnvalidatedFields): UnvalidatedFields | undefined {
  const { namePrefix, nameSuffix, namespace, patches, components, commonLabels, commonAnnotations } = kustomize
  const includeTemplates = kustomize['labelIncludeTemplates'] === true
  const labels =
    kustomize['labelWithoutSelector'] === true && !isEmpty(commonLabels)
      ? { labels: [{ pairs: commonLabels, includeTemplates }] }
      : { commonLabels }
  const replicas = listOf(kustomize['replicas'])
    .map(fieldsOf)
    .map(({ name, count }) => ({ name, count: Number(count) }))
  return nonEmptyFields({
    namePrefix,
    nameSuffix,
    namespace,
    patches,
    components,
    commonAnnotations,
    replicas,
    ...labels,
  })
}

/** Reports whether a path matches a glob of `directory.include` or `exclude`, in which `*` also matches `/`. */
export function matchesGlob(glob: string, path: string): boolean {
  // Expand the first `{a,b}`, and try each alternative.
  const [, before, choices, after] = /^(.*?)\{([^{}]*)\}(.*)$/s.exec(glob) ?? []
  if (choices !== undefined) return choices.split(',').some((choice) => matchesGlob(`${before}${choice}${after}`, path))
  const pattern = glob.replaceAll(/\[!?[\w-]+\]|\*+|[^\w]/g, (token) => {
    if (token.startsWith('*')) return '.*'
    if (token === '?') return '.'
    const isCharacterClass = token.length > 1
    return isCharacterClass ? token.replace('!', '^') : `\\${token}`
  })
  try {
    return new RegExp(`^${pattern}$`).test(path)
  } catch {
    // A reversed range, such as `[a-Z]`, matches nothing.
    return false
  }
}
