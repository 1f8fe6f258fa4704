// Translates Kubernetes objects into a `Model`, the data from which nginx's configuration is generated. There are three
// steps: `translateBase` reads the cluster-wide settings, `translateHosts` builds the servers and backends of a set of
// Ingresses, and `buildModelFromParts` joins the two. They are separate so that the controller can retranslate only
// changed hosts.

import { type ClusterSnapshot, compareText, type Problem } from '@kubewire/kube-model'
import { snippets } from '../annotations/snippets.ts'
import { otherWwwForm } from '../claims/claims.ts'
import { parseSettings } from '../config-map/parse.ts'
import type { Settings } from '../config-map/registry.ts'
import { unappliedAccessKeys } from '../config-map/setting-problems.ts'
import { hasLua } from '../flags/form.ts'
import { featureOf } from '../model/annotation.ts'
import type { Backend } from '../model/backend.ts'
import type { ExtendedOptions } from '../model/extended-options.ts'
import type { Model } from '../model/model.ts'
import { catchAllHost } from '../model/server.ts'
import type { Certificate, ConfigFile, TlsModel } from '../model/tls.ts'
import { withUniqueBackendNames } from './backend-identity.ts'
import { collectBackends } from './backends.ts'
import { attachCanaries, withoutCopiedPaths } from './canary.ts'
import { createCertificateStore } from './certificate-store.ts'
import { isTakenByRules } from './challenge-rules.ts'
import { attachCustomDefaultBackends } from './default-backend.ts'
import type { BackendDraft, ParsedIngress, ReadContext, ServerDraft } from './drafts.ts'
import type { EndpointSliceLookup } from './endpoints.ts'
import { type FinishedServer, finishServer } from './finish-server.ts'
import { resolveGlobalSettings } from './global.ts'
import { createIngressReader, type IngressReader } from './read-ingress.ts'
import { buildServers } from './servers.ts'
import { type FinishedHosts, withSolverHosts } from './solver-hosts.ts'
import { buildTlsModel } from './tls.ts'

/** The part of a translation that depends only on the flags, the main ConfigMap and the objects that they refer to. */
export interface TranslationBase {
  readonly context: ReadContext
  /**
   * Parses the annotations of an Ingress into settings, called `features`. Given `undefined`, it returns those of the
   * built-in `/` location of the catch-all server, which gets the requests for unknown hosts.
   */
  readonly ingressReader: IngressReader
  /** A model without hosts and backends. */
  readonly baseModel: Model
  /** Problems with the keys and values of the main ConfigMap. */
  readonly settingProblems: readonly Problem[]
  /** Problems with the objects that flags and ConfigMap keys refer to. */
  readonly referenceProblems: readonly Problem[]
}

/** Translates the main ConfigMap, given as `data`, and the objects that it and the flags refer to. */
export function translateBase(
  snapshot: ClusterSnapshot,
  options: ExtendedOptions,
  data: { readonly [key: string]: string } | undefined,
): TranslationBase {
  const [namespace = '', name = ''] = (options.configMap ?? '').split('/')
  const { value: configured, problems } = parseSettings(data, { kind: 'ConfigMap', namespace, name }, options.modules)
  // `options.host` is set only in a running controller.
  const settings = options.host === undefined ? configured : withControllerDefaults(configured, data)
  // `unappliedKeys` lists the access-restricting keys that could not be applied. The paths that they protect are
  // denied.
  const context = { snapshot, options, settings, unappliedKeys: unappliedAccessKeys(problems) }
  const ingressReader = createIngressReader(context)
  const referenceProblems: Problem[] = []
  // There are no servers or www redirects yet, so this has only the default certificate.
  const tls = buildTlsModel([], [], readDefaultCertificate(context, referenceProblems))
  const { global, files } = resolveGlobalSettings(context, referenceProblems)
  const catchAllFeatures = ingressReader(undefined).features
  const ingressWithoutAnnotations = {}
  const unannotatedFeatures = ingressReader(ingressWithoutAnnotations).features
  const baseModel: Model = {
    options,
    settings,
    global,
    defaults: catchAllFeatures,
    plain: unannotatedFeatures,
    servers: [],
    wwwRedirects: [],
    backends: [],
    tls,
    stream: [],
    streamSnippets: [],
    files,
  }
  return { context, ingressReader, baseModel, settingProblems: problems, referenceProblems }
}

/**
 * In a running controller, `worker-shutdown-timeout` defaults to 0 (no timeout), because the controller limits the
 * workers left over from reloads by their memory use instead. With `enable-serial-reloads`, a reload waits for those
 * workers to exit, so the timeout is kept.
 */
function withControllerDefaults(settings: Settings, data: { readonly [key: string]: string } | undefined): Settings {
  const keepsTimeout = data?.['worker-shutdown-timeout'] !== undefined || settings['enable-serial-reloads']
  return keepsTimeout ? settings : { ...settings, 'worker-shutdown-timeout': '0' }
}

/** The servers and www redirects that a set of Ingresses produces. */
export interface TranslatedHosts extends FinishedHosts {
  readonly ingresses: readonly ParsedIngress[]
}

/**
 * Builds the servers and backends of accepted Ingresses, given oldest first. The result always includes the catch-all
 * server and `defaultBackend`.
 */
export function translateHosts(
  acceptedIngresses: readonly ParsedIngress[],
  { context, ingressReader, baseModel }: TranslationBase,
  {
    defaultBackend,
    endpointSlicesOf,
  }: { readonly defaultBackend: Backend; readonly endpointSlicesOf: EndpointSliceLookup },
  problems: Problem[],
): TranslatedHosts & { readonly backends: ReadonlyMap<string, BackendDraft> } {
  const ingresses = withoutCopiedPaths(withUniqueBackendNames(acceptedIngresses))
  const backends = collectBackends(ingresses, defaultBackend, context, endpointSlicesOf, problems)
  const catchAllLocation = ingressReader(undefined)
  // A draft is a server that the next two calls may still modify.
  const serverDrafts = buildServers(ingresses, backends, catchAllLocation, problems)
  attachCanaries(ingresses, backends, serverDrafts, problems)
  attachCustomDefaultBackends(ingresses, serverDrafts, backends, context, endpointSlicesOf)
  const servers = [...serverDrafts.values()]
    .sort((a, b) => compareText(a.host, b.host))
    .map((draft) => finishServer(draft, serverDrafts, backends, context, problems))
  const redirects = buildWwwRedirects(serverDrafts, servers)
  const hosts = { servers: withDistinctAliases(servers, redirects), redirects }
  return { ingresses, ...withSolverHosts(hosts, serverDrafts, baseModel, context), backends }
}

/** Removes the aliases that are already the source of a www redirect, or an alias of an earlier server. */
function withDistinctAliases(
  servers: readonly FinishedServer[],
  redirects: TranslatedHosts['redirects'],
): readonly FinishedServer[] {
  const usedNames = new Set(redirects.map(({ redirect }) => redirect.from))
  return servers.map((finished) => {
    const { server } = finished
    const aliases: string[] = []
    for (const alias of server.aliases) {
      if (!usedNames.has(alias)) aliases.push(alias)
      usedNames.add(alias)
    }
    return aliases.length === server.aliases.length ? finished : { ...finished, server: { ...server, aliases } }
  })
}

/** Combines the base with translated hosts into a model. The servers must already be sorted. */
export function buildModelFromParts(
  { baseModel, context }: TranslationBase,
  { ingresses, servers, redirects }: TranslatedHosts,
): Model {
  const tls = buildTlsModel(servers, redirects, baseModel.tls.defaultCertificate)
  return {
    ...baseModel,
    servers: servers.map(({ server }) => server),
    wwwRedirects: redirects.map(({ redirect }) => redirect),
    tls,
    streamSnippets: ingresses.flatMap(({ features }) => featureOf(features, snippets).stream ?? []),
    files: uniqueFiles([
      ...baseModel.files,
      ...certificateFiles(tls, context),
      ...ingresses.flatMap(({ files }) => files),
    ]),
  }
}

/**
 * Returns the redirects of `from-to-www-redirect`: to `shop.example` from `www.shop.example`, or the reverse. Wildcard
 * and catch-all servers get none, and a host that has a server of its own is not redirected.
 */
function buildWwwRedirects(
  drafts: ReadonlyMap<string, ServerDraft>,
  servers: readonly FinishedServer[],
): TranslatedHosts['redirects'] {
  return servers
    .filter(({ server }) => server.redirectsFromWww && isExactHost(server.host))
    .map(({ server, certificate }) => {
      const from = otherWwwForm(server.host)
      return { redirect: { from, to: server.host, certificate: server.certificate }, certificate }
    })
    .filter(({ redirect }) => !isTakenByRules(redirect.from, drafts))
}

function isExactHost(host: string): boolean {
  return host !== catchAllHost && !host.startsWith('*')
}

/** Reads the Secret of `--default-ssl-certificate`, and adds a problem if it is unusable. */
function readDefaultCertificate(context: ReadContext, problems: Problem[]): Certificate | undefined {
  const [namespace = '', name = ''] = (context.options.defaultCertificate ?? '').split('/')
  if (name === '') return undefined
  // nginx loads this certificate before it applies a snippet's `ssl_conf_command`.
  const certificateOrError = createCertificateStore(context, [context.settings['ssl-ciphers']]).read(namespace, name)
  if (typeof certificateOrError !== 'string') return certificateOrError
  problems.push({
    code: 'NGX_CERTIFICATE',
    severity: 'warning',
    object: { kind: 'Secret', namespace, name },
    path: '',
    message: `the default certificate cannot be used: ${certificateOrError}`,
    fallback: 'a self-signed certificate is served',
  })
  return undefined
}

/** Returns the certificate files for nginx to read from disk. They are needed only without Lua. */
function certificateFiles({ certificates }: TlsModel, { options }: ReadContext): readonly ConfigFile[] {
  if (hasLua(options)) return []
  return certificates.map(({ id, certificate, key }) => {
    const content = `${certificate.trimEnd()}\n${key.trimEnd()}\n`
    return { name: `pair-${id}.pem`, content, isSecret: true }
  })
}

function uniqueFiles(files: readonly ConfigFile[]): readonly ConfigFile[] {
  const byName = new Map(files.map((file) => [file.name, file]))
  return [...byName.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
}
