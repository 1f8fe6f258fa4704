// Converts Flux Kustomizations and HelmReleases into releases: a directory or chart to render, with its parameters.
// releases.ts calls it with the object's identity (`ReleaseOwner`) and its unvalidated `spec`.
// Source: the API references of kustomize.toolkit.fluxcd.io/v1 and helm.toolkit.fluxcd.io/v2.
import { createHash } from 'node:crypto'
import { fieldsOf, isEmpty, listOf, nonEmptyFields, textOf, type UnvalidatedFields } from '../fields.ts'
import { escapeCommas, isRootPath, type ObjectLookup, type Release, type ReleaseOwner } from './release.ts'

/** Returns the release of a Flux Kustomization. `findObject` looks up the objects that it refers to. */
export function translateFluxKustomization(
  { ref, namespace }: ReleaseOwner,
  spec: UnvalidatedFields,
  findObject: ObjectLookup,
): Release {
  const { targetNamespace, patches, components, namePrefix, nameSuffix, postBuild, commonMetadata } = spec
  const { substitute, substituteFrom, substituteStrategy } = fieldsOf(postBuild)
  // By default, Flux skips substitution if no variable is configured, so `${name:=default}` stays as it is.
  const isSubstituting = substituteStrategy === 'Always' || !isEmpty(substitute) || !isEmpty(substituteFrom)
  const referencedVariables = listOf(substituteFrom)
    .map(fieldsOf)
    .map(({ kind, name }) => dataOf(findObject(kind, name, namespace)))
  const { kind, name, namespace: sourceNamespace = namespace } = fieldsOf(spec['sourceRef'])
  const path = textOf(spec['path']) ?? '.'
  // The source may be another repository. The path `.` exists in every repository, so it is assumed to mean the local
  // one only if the source is Flux's bootstrap GitRepository, `flux-system`.
  const isBootstrapSource = kind === 'GitRepository' && name === 'flux-system'
  const mayBeOtherRepository = isRootPath(path) && !isBootstrapSource
  return {
    name: ref,
    deployer: 'flux',
    path: mayBeOtherRepository ? undefined : path,
    sourceDescription: `${path} of ${kind} ${name}`,
    isRecursive: true,
    sourceIgnore: ignorePatternsOf(findObject(kind, name, sourceNamespace)),
    namespace: textOf(targetNamespace),
    // The fields that Flux sets in the directory's kustomization.yaml before it builds it.
    kustomizeEdits: nonEmptyFields({
      namespace: targetNamespace,
      patches,
      components,
      namePrefix,
      nameSuffix,
      ...metadataEdits(commonMetadata),
    }),
    ignoresMissingFiles: spec['ignoreMissingComponents'] === true,
    variables: isSubstituting ? Object.assign({}, ...referencedVariables, substitute) : undefined,
  }
}

/** Returns the release of a HelmRelease. `findObject` looks up the objects that it refers to. */
export function translateHelmRelease(owner: ReleaseOwner, spec: UnvalidatedFields, findObject: ObjectLookup): Release {
  const chart = fieldsOf(fieldsOf(spec['chart'])['spec'])
  const { kind, name, namespace = owner.namespace } = fieldsOf(spec['chartRef'] ?? chart['sourceRef'])
  const chartName = textOf(chart['chart']) ?? ''
  // A chart in a GitRepository is assumed to be in this checkout, and its name is its path.
  const isLocal = kind === 'GitRepository'
  const source = fieldsOf(findObject(kind, name, namespace)?.spec)
  const valuesFrom = listOf(spec['valuesFrom']).map((entry) => readValuesFrom(fieldsOf(entry), owner, findObject))
  const valuesFiles = listOf(chart['valuesFiles']).map(String)
  const targetNamespace = textOf(spec['targetNamespace'])
  // Of a post-renderer, only the kustomize `patches` are applied.
  const renderers = listOf(spec['postRenderers']).map((entry) => ({
    patches: fieldsOf(fieldsOf(entry)['kustomize'])['patches'],
  }))
  return {
    name: owner.ref,
    deployer: 'flux',
    path: isLocal ? chartName : undefined,
    isChart: true,
    sourceDescription: `${chartName} of ${kind} ${name}`,
    remoteChart: isLocal ? undefined : resolveRemoteChart(chartName, chart['version'], source),
    chartDigest: textOf(fieldsOf(source['ref'])['digest']),
    ...(isLocal && { sourceIgnore: ignorePatternsOf(findObject(kind, name, namespace)) }),
    ...(valuesFiles.length > 0 && { replacesDefaultValues: true }),
    namespace: targetNamespace ?? owner.namespace,
    postRenderers: [...renderers, metadataEdits(spec['commonMetadata'])]
      .map(nonEmptyFields)
      .filter((fields) => fields !== undefined),
    ignoresMissingFiles: chart['ignoreMissingValuesFiles'] === true,
    whyNotRenderable:
      valuesFrom.find(({ whyNotRenderable }) => whyNotRenderable)?.whyNotRenderable ??
      (valuesFiles.length > 0 && !isLocal ? 'it names values files of a remote chart' : undefined),
    helm: {
      release: shortenReleaseName(
        textOf(spec['releaseName']) ??
          (targetNamespace === undefined ? owner.name : `${targetNamespace}-${owner.name}`),
      ),
      valuesFiles,
      values: [
        ...valuesFrom.filter(({ targetPath }) => targetPath === undefined).flatMap(({ text }) => text ?? []),
        JSON.stringify(spec['values'] ?? {}),
      ],
      ...buildSetArguments(valuesFrom),
    },
  }
}

const ignorePatternsOf = (source: ReturnType<ObjectLookup>): string => textOf(fieldsOf(source?.spec)['ignore']) ?? ''

/**
 * Converts the `valuesFrom` entries that have a `targetPath` into `--set` arguments, so that they override the inline
 * `spec.values`, as in Flux. A quoted value is a string, and so goes to `--set-string`.
 */
function buildSetArguments(valuesFrom: readonly ValuesFrom[]): { set: string[]; setString: string[] } {
  const set: string[] = []
  const setString: string[] = []
  for (const { text, targetPath } of valuesFrom) {
    if (text === undefined || targetPath === undefined) continue
    if (/^(["']).*\1$/s.test(text)) setString.push(`${targetPath}=${escapeCommas(text.slice(1, -1))}`)
    else set.push(`${targetPath}=${text}`)
  }
  return { set, setString }
}

/**
 * Shortens a release name as helm-controller does: Helm allows 53 characters, so the end of a longer name is replaced
 * with a hash.
 */
function shortenReleaseName(name: string): string {
  return name.length <= 53
    ? name
    : `${name.slice(0, 40)}-${createHash('sha256').update(name).digest('hex').slice(0, 12)}`
}

/**
 * Returns where Helm downloads a chart from, or `undefined` if the source has no URL.
 *
 * @param source - the `spec` of the HelmRepository or OCIRepository. An OCIRepository's URL includes the chart name.
 */
function resolveRemoteChart(name: string, chartVersion: unknown, source: UnvalidatedFields): Release['remoteChart'] {
  const url = textOf(source['url'])
  const { tag, semver } = fieldsOf(source['ref'])
  const version = textOf(chartVersion ?? semver ?? tag)
  if (url?.startsWith('oci://')) return { chart: [url.replace(/\/$/, ''), name].filter(Boolean).join('/'), version }
  return url === undefined ? undefined : { chart: name, repo: url, version }
}

/** A `valuesFrom` entry of a HelmRelease, after looking up its ConfigMap or Secret. */
interface ValuesFrom {
  /** The value in that object. */
  readonly text: string | undefined
  readonly targetPath: string | undefined
  /** If a required value is missing, why the release cannot be rendered as it would be deployed. */
  readonly whyNotRenderable: string | undefined
}

function readValuesFrom(
  { kind, name, valuesKey = 'values.yaml', targetPath, optional }: UnvalidatedFields,
  { namespace }: ReleaseOwner,
  findObject: ObjectLookup,
): ValuesFrom {
  const source = findObject(kind, name, namespace)
  const text = dataOf(source)[String(valuesKey)]
  // `optional` allows a missing object, but not a missing key.
  const mayBeMissing = optional === true && source === undefined
  const lacksRequiredValue = text === undefined && !mayBeMissing
  return {
    text,
    targetPath: textOf(targetPath),
    whyNotRenderable: lacksRequiredValue ? `its values come from ${kind} ${name}` : undefined,
  }
}

/**
 * Converts `commonMetadata` into kustomization fields. Its labels are set on the objects, not on their selectors or Pod
 * templates.
 */
function metadataEdits(commonMetadata: unknown): UnvalidatedFields {
  const { labels: pairs, annotations } = fieldsOf(commonMetadata)
  return { labels: isEmpty(pairs) ? undefined : [{ pairs }], commonAnnotations: annotations }
}

/** Returns the decoded entries of a ConfigMap or Secret. A SOPS-encrypted object gives none. */
function dataOf(object: object | undefined): { readonly [key: string]: string } {
  const { kind, data, stringData, sops } = fieldsOf(object)
  if (sops !== undefined) return {}
  const decode = (value: unknown): string =>
    kind === 'Secret' ? Buffer.from(String(value), 'base64').toString() : String(value)
  const entries = Object.entries(fieldsOf(data)).map(([key, value]) => [key, decode(value)])
  return { ...Object.fromEntries(entries), ...fieldsOf(stringData) }
}
