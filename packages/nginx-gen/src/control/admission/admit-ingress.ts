// Decides whether the admission webhook accepts an Ingress. The checks run in the same order as in ingress-nginx, and
// the first failure is the answer. nginx is never run here, so it never sees configuration that has not been admitted
// (CVE-2025-1974). A `COMPAT` comment marks behaviour that exists only to match ingress-nginx.
//
// To "translate" Ingresses is to convert them into a `Model`: the servers, locations and backends of nginx.conf.
//
// Source: ingress-nginx 1.15 internal/ingress/controller/controller.go, CheckIngress; reference: admission webhook.

import { type ClusterSnapshot, type Ingress, keyOf, objectKey, type Problem } from '@kubewire/kube-model'
import { withoutUndefined } from '@kubewire/kube-model/internal'
import { renderLocationSettings } from '../../generate/nginx-conf/location.ts'
import { defaultConfigPaths } from '../../generate/nginx-conf/paths.ts'
import { renderConfig } from '../../generate/nginx-conf/render.ts'
import { buildRenderModel } from '../../generate/nginx-conf/render-model.ts'
import { readHostClaimants, translateCluster } from '../../generate/translate-cluster.ts'
import { checkConfig } from '../../language/syntax/check.ts'
import { printConfig } from '../../language/syntax/print.ts'
import { buildIngressClaimant, type HostClaimant } from '../../read/claims/claims.ts'
import { readRecordedOwners } from '../../read/claims/owner-record.ts'
import { whyHostClaimsRejected } from '../../read/claims/ownership.ts'
import { parseSettings } from '../../read/config-map/parse.ts'
import type { Settings } from '../../read/config-map/registry.ts'
import type { ControllerOptions } from '../../read/flags/controller-options.ts'
import { defaultExtendedOptions, type ExtendedOptions } from '../../read/model/extended-options.ts'
import { ExtensionRenderError, usesExtension } from '../../read/model/extension-error.ts'
import type { Model } from '../../read/model/model.ts'
import { findInvalidField } from '../../read/translate/inspect-ingress.ts'
import { createNamespaceFilter, ownClass } from '../../read/translate/select.ts'
import { collectionOf } from '../quarantine/collection-of.ts'
import { listOverlaps, overlapError } from './path-overlap.ts'
import { regexWarnings } from './regex-warnings.ts'
import { findCheckInsideIf } from './snippet-syntax.ts'
import { standaloneChecks, strictPathError } from './standalone-checks.ts'

/** The admission webhook's decision on one object. */
export interface Admission {
  readonly isAllowed: boolean
  /** Why the object is rejected; empty if it is allowed. */
  readonly message: string
  /** Warnings to show to the user although the object is allowed. */
  readonly warnings: readonly string[]
  /** The size of the nginx configuration that was checked; 0 if the decision was made before rendering it. */
  readonly configBytes: number
}

/** An Ingress to admit. For an update, `previous` is the version that it replaces. */
export interface AdmissionRequest {
  readonly ingress: Ingress
  readonly previous: Ingress | undefined
}

/**
 * Decides whether `ingress` may be created, or may replace the Ingress of the same name. An Ingress of another class or
 * of an unwatched namespace is only inspected for unsafe values, as by `--deep-inspect`. One being deleted is allowed.
 *
 * @param snapshot - the current cluster, with or without an earlier version of the Ingress. The conflicts of that
 * version do not reject the update. If the snapshot has `ingress` itself, it is checked as a new Ingress.
 */
export function admitIngress(
  snapshot: ClusterSnapshot,
  ingress: Ingress,
  givenOptions: Partial<ExtendedOptions> = {},
): Admission {
  const stored = snapshot.ingresses.get(ingress.metadata?.name ?? '', ingress.metadata?.namespace)
  const request = { ingress, previous: stored === ingress ? undefined : stored }
  return admitWithOwnershipCheck(snapshot, request, givenOptions, (claimant) =>
    whyHostClaimsRejected(
      claimant,
      readHostClaimants(snapshot, givenOptions),
      readRecordedOwners(snapshot, givenOptions),
    ),
  )
}

/**
 * Like `admitIngress`, but the snapshot need only contain the Ingresses that share a host with this one.
 *
 * @param ownershipError - called only if `--host-ownership` is on, with the Ingress and the host names that it wants
 * (a `HostClaimant`); returns why it may not use them, or `undefined` if it may
 */
export function admitWithOwnershipCheck(
  snapshot: ClusterSnapshot,
  { ingress, previous }: AdmissionRequest,
  givenOptions: Partial<ExtendedOptions>,
  ownershipError: (claimant: HostClaimant) => string | undefined,
): Admission {
  const options = { ...defaultExtendedOptions, ...withoutUndefined(givenOptions) }
  if (ingress.metadata?.deletionTimestamp !== undefined) return allowWith([])
  const unsafeValue = findInvalidField(ingress, options)
  if (unsafeValue !== undefined) return rejectWith(`${unsafeValue.path}: ${unsafeValue.message}`)
  const isWatched = createNamespaceFilter(snapshot, options)(ingress.metadata?.namespace ?? 'default')
  const isOfOwnClass = ownClass(snapshot, options)
  if (!isWatched || !isOfOwnClass(ingress)) return allowWith([])
  const settings = readMainSettings(snapshot, options)
  for (const check of standaloneChecks) {
    const message = check({ ingress, options, settings })
    if (message !== undefined) return rejectWith(message)
  }
  const snippetMessage = whyCheckMisplaced(ingress, options)
  if (snippetMessage !== undefined) return rejectWith(snippetMessage)
  const ownershipMessage = options.hostOwnership
    ? ownershipError(buildIngressClaimant(ingress, options.annotationsPrefix))
    : undefined
  if (ownershipMessage !== undefined) return rejectWith(ownershipMessage)
  const ownPrevious = previous && isOfOwnClass(previous) ? previous : undefined
  return admitTranslated(snapshot, { ingress, previous: ownPrevious }, options, settings)
}

function whyCheckMisplaced({ metadata }: Ingress, { annotationsPrefix }: ControllerOptions): string | undefined {
  for (const name of ['server-snippet', 'configuration-snippet', 'auth-snippet']) {
    const key = `${annotationsPrefix}/${name}`
    const error = findCheckInsideIf(metadata?.annotations?.[key] ?? '')
    if (error !== undefined) return `metadata.annotations["${key}"]: ${error}; use return 403, or a location`
  }
  return undefined
}

/** Runs the checks that need the Ingress translated together with the others in the snapshot. */
function admitTranslated(
  snapshot: ClusterSnapshot,
  { ingress, previous }: AdmissionRequest,
  options: ExtendedOptions,
  settings: Settings,
): Admission {
  const { value: model, problems, refused: skipped, proposedSnapshot } = translateWith(snapshot, ingress, options)
  const ownProblems = problems.filter(({ object }) => isRefTo(object, ingress))
  // An error about a missing object, such as a Secret (`NGX_ANNOTATION_REFERENCE`), does not reject the Ingress.
  const firstError = ownProblems.find(
    (problem) => problem.severity === 'error' && problem.code !== 'NGX_ANNOTATION_REFERENCE',
  )
  // COMPAT: only an Ingress that the translation skips is rejected here. One with an error that merely denies requests,
  // such as an allow list that does not parse, is admitted, and its locations answer 503 (see Extract in
  // ingress-nginx).
  const isSkipped = skipped.some((object) => isRefTo(object, ingress))
  if (isSkipped && firstError !== undefined) return rejectWith(messageOf(firstError))
  const overlap = overlapError(model, proposedSnapshot, ingress, options, () => {
    if (previous === undefined) return []
    const before = translateWith(snapshot, previous, options)
    return listOverlaps(before.value, before.proposedSnapshot, previous, options)
  })
  if (overlap !== undefined) return rejectWith(overlap)
  // Render only the hosts of this Ingress, and check their directives against nginx's syntax rules.
  const servers = model.servers.filter(({ locations }) =>
    locations.some(({ route }) => route.ingress && isRefTo(route.ingress, ingress)),
  )
  const extensionError = usesExtension(ingress, options)
    ? whyExtensionThrows(ingress, { ...model, servers })
    : undefined
  if (extensionError !== undefined) return rejectWith(extensionError)
  // The controller's extension may use the directives of any nginx module, so only `nginx -t` can check those.
  const renderOptions = options.hasExtension ? { ...model.options, extraFamilies: [] } : model.options
  const tree = renderConfig({ ...model, servers, options: renderOptions })
  const configBytes = printConfig(tree).length
  const configError = checkConfig(tree).find(({ object }) => isRefTo(object, ingress))
  if (configError !== undefined) return { ...rejectWith(messageOf(configError)), configBytes }
  // An Exact or Prefix path with special characters gets a warning. With `strict-validate-path-type`,
  // `standaloneChecks` have already rejected it.
  const pathWarning = settings['strict-validate-path-type'] ? undefined : strictPathError(ingress)
  // The Ingress is allowed, so its remaining problems become warnings.
  const warnings = [
    ...ownProblems.map(messageOf),
    ...(pathWarning === undefined ? [] : [pathWarning]),
    ...regexWarnings(model, ingress),
  ]
  return { ...allowWith(warnings), configBytes }
}

/** Renders only the locations of `ingress`, so that a stored Ingress on the same host does not reject it. */
function whyExtensionThrows(ingress: Ingress, model: Model): string | undefined {
  const render = buildRenderModel(model, defaultConfigPaths, /* previous */ undefined, /* hoists */ false)
  try {
    for (const server of model.servers)
      for (const location of server.locations)
        if (location.route.ingress && isRefTo(location.route.ingress, ingress))
          renderLocationSettings(location, server, render)
    return undefined
  } catch (error) {
    if (error instanceof ExtensionRenderError) return error.message
    throw error
  }
}

/** Translates the cluster with this version of the Ingress. The caller checks host ownership. */
function translateWith(
  snapshot: ClusterSnapshot,
  ingress: Ingress,
  options: ExtendedOptions,
): ReturnType<typeof translateCluster> & { readonly proposedSnapshot: ClusterSnapshot } {
  // COMPAT: the Ingress is checked as the newest one, whatever its age (CheckIngress appends it to the list).
  const proposedSnapshot = withIngress(snapshot, {
    ...ingress,
    metadata: { ...ingress.metadata, creationTimestamp: newestTimestamp },
  })
  return { ...translateCluster(proposedSnapshot, { ...options, hostOwnership: false }), proposedSnapshot }
}

const newestTimestamp = '9999-12-31T23:59:59Z'

/** Parses the main ConfigMap. Without one, every setting has its default. */
function readMainSettings(snapshot: ClusterSnapshot, options: ControllerOptions): Settings {
  const [namespace = '', name = ''] = (options.configMap ?? '').split('/')
  const data = name === '' ? undefined : snapshot.configMaps.get(name, namespace)?.data
  return parseSettings(data, { kind: 'ConfigMap', namespace, name }).value
}

function withIngress(snapshot: ClusterSnapshot, ingress: Ingress): ClusterSnapshot {
  const others = [...snapshot.ingresses].filter((other) => keyOf(other) !== keyOf(ingress))
  return { ...snapshot, ingresses: collectionOf([...others, ingress]) }
}

function isRefTo(object: Problem['object'], ingress: Ingress): boolean {
  return object.kind === 'Ingress' && objectKey(object.namespace, object.name) === keyOf(ingress)
}

function messageOf({ path, message }: Problem): string {
  return path === '' ? message : `${path}: ${message}`
}

function allowWith(warnings: readonly string[]): Admission {
  return { isAllowed: true, message: '', warnings, configBytes: 0 }
}

function rejectWith(message: string): Admission {
  return { isAllowed: false, message, warnings: [], configBytes: 0 }
}
