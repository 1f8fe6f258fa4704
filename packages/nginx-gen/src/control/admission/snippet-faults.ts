// Predicts, without running nginx, which snippets `nginx -t` will reject: unknown directives, variables and zones,
// directives in the wrong context, and duplicates. It does not predict invalid argument values or missing files.
// A snippet is raw nginx configuration in an annotation or a ConfigMap key. `generateNginx`, which builds nginx.conf
// from manifests, uses this prediction because it cannot run nginx.

import { type ClusterSnapshot, type Ingress, type ObjectRef, type Problem, refOf } from '@kubewire/kube-model'
import { defaultConfigPaths } from '../../generate/nginx-conf/paths.ts'
import { buildRenderModel, type RenderModel } from '../../generate/nginx-conf/render-model.ts'
import { renderServer } from '../../generate/nginx-conf/server.ts'
import type { Translation } from '../../generate/translate-cluster.ts'
import { parseConfig } from '../../language/syntax/parse.ts'
import { type PlainNode, plainTree } from '../../language/syntax/plain.ts'
import { renderUserSnippet } from '../../language/syntax/set-misc.ts'
import { flattenDirectives } from '../../language/syntax/snippet.ts'
import { parseValue } from '../../language/values/value-parser.ts'
import { listCaptureGroups, renameCaptureGroups } from '../../read/annotations/captures.ts'
import { annotations } from '../../read/annotations/registry.ts'
import { findUnknownVariable, isDefinedVariable } from '../../read/annotations/variables.ts'
import type { Settings } from '../../read/config-map/registry.ts'
import type { Model } from '../../read/model/model.ts'
import { hostOf } from '../../read/translate/rule-parts.ts'
import { firstConflict } from './snippet-conflicts.ts'
import { extendsNginx, findCheckInsideIf, snippetContexts, syntaxErrorIn } from './snippet-syntax.ts'

/** Variables of the generated locations that snippets may read. */
const generatedVariables = /^(?:authheader\d+|auth_cookie|ssl_redirect|cors)$/

/**
 * Returns a problem for each HTTP snippet that nginx is expected to reject, and for each annotation that uses an
 * undefined nginx variable. The second argument is the result of `translateIngresses` for the same snapshot: `model`
 * has the servers and ConfigMap settings, and `accepted` lists the Ingresses that are served.
 */
export function predictSnippetFaults(
  snapshot: ClusterSnapshot,
  { value: model, accepted }: Translation,
): readonly Problem[] {
  // Render without hoisting (moving shared directives up to `http`), so that each location has all its directives.
  const renderModel = buildRenderModel(model, defaultConfigPaths, /* previous */ undefined, /* hoists */ false)
  const servedIngresses = accepted.flatMap((ref) => snapshot.ingresses.get(ref.name, ref.namespace) ?? [])
  const snippetProblems = Object.entries(snippetContexts).flatMap(([key, context]) => [
    ...checkConfigMapSnippet(key, context, servedIngresses, model),
    ...checkSnippetAnnotations(key, context, servedIngresses, renderModel),
  ])
  return [...snippetProblems, ...servedIngresses.flatMap((ingress) => checkVariables(ingress, servedIngresses, model))]
}

function checkConfigMapSnippet(
  key: string,
  context: readonly string[],
  servedIngresses: readonly Ingress[],
  model: Model,
): readonly Problem[] {
  const text = model.settings[key as keyof Settings]
  const message = typeof text === 'string' ? snippetError(text, context, servedIngresses, model) : undefined
  if (message === undefined) return []
  const [namespace = '', name = ''] = (model.options.configMap ?? '').split('/')
  return [problemOf({ kind: 'ConfigMap', namespace, name }, `data["${key}"]`, message, 'the value is not applied')]
}

/** Checks the snippet annotation `key` of each Ingress, by itself and within the server blocks of its hosts. */
function checkSnippetAnnotations(
  key: string,
  context: readonly string[],
  servedIngresses: readonly Ingress[],
  renderModel: RenderModel,
): readonly Problem[] {
  const { model } = renderModel
  // Some keys, such as `http-snippet`, exist only in the ConfigMap.
  const isAnnotation = annotations.some(({ names }) => names.includes(key))
  if (!model.settings['allow-snippet-annotations'] || !isAnnotation) return []
  const prefix = model.options.annotationsPrefix
  const annotation = `${prefix}/${key}`
  return servedIngresses.flatMap((ingress) => {
    const text = annotationText(ingress, annotation, prefix)
    if (text === undefined) return []
    const hosts = (ingress.spec?.rules ?? []).map(hostOf)
    const servers = model.servers
      .filter(({ host }) => hosts.includes(host))
      .map((server) => renderServer(server, renderModel).server)
    // The rendered server blocks already contain the snippet, along with the generated directives.
    const conflict = firstConflict(text, servers)
    const message = snippetError(text, context, servedIngresses, model) ?? conflict
    return message === undefined ? [] : annotationProblem(ingress, annotation, message)
  })
}

/** Checks the variables in the valid annotations of an Ingress that are not snippets. */
function checkVariables(ingress: Ingress, servedIngresses: readonly Ingress[], model: Model): readonly Problem[] {
  const { annotationsPrefix, validatesAnnotations } = model.options
  return annotations.flatMap(({ names: [key], value: valueType }) => {
    const annotation = `${annotationsPrefix}/${key}`
    const text = annotationText(ingress, annotation, annotationsPrefix)
    if (text === undefined || !variableAnnotationPattern.test(key)) return []
    // An invalid value is never written to nginx.conf.
    if (parseValue(valueType, text, validatesAnnotations) === undefined) return []
    const message = variableError(text, servedIngresses, model)
    return message === undefined ? [] : annotationProblem(ingress, annotation, message)
  })
}

/** Builds the problem for an annotation. "Quarantined" means that the controller does not apply this version. */
function annotationProblem(ingress: Ingress, annotation: string, message: string): Problem {
  const path = `metadata.annotations["${annotation}"]`
  return problemOf(refOf(ingress, 'Ingress'), path, message, 'the Ingress is quarantined')
}

function problemOf(object: ObjectRef, path: string, message: string, consequence: string): Problem {
  const fallback = `${consequence} until you correct or remove that line`
  return { code: 'NGX_CONFIG_DIRECTIVE', severity: 'error', object, path, message, fallback }
}

/**
 * Returns the value of an annotation as it is written to nginx.conf. The named regex groups of an Ingress get generated
 * names there, so references to them are rewritten.
 */
function annotationText(ingress: Ingress, annotation: string, prefix: string): string | undefined {
  const text = ingress.metadata?.annotations?.[annotation]
  return text && renameCaptureGroups(text, listCaptureGroups(ingress, prefix))
}

/** Matches the annotations in whose value nginx expands variables. */
const variableAnnotationPattern =
  /-(?:url|signin|target|v?host|redirect|redirect-to|root|prefix|cache-key|ssl-name|error-page)$/

/** Returns an error for the first undefined variable. Variables are global, so any served Ingress may define one. */
function variableError(
  text: string,
  servedIngresses: readonly Ingress[],
  model: Pick<Model, 'settings' | 'options'>,
): string | undefined {
  // Keep only the `$name` and `${name}` parts of the text.
  const references = (text.match(/\$(?:\{\w+\}|\w+)/g) ?? []).join(' ')
  const isDefined = (name: string): boolean =>
    generatedVariables.test(name) || isDefinedVariable(name, model, servedIngresses)
  const unknown = findUnknownVariable(references, isDefined)
  return unknown && `no snippet defines the variable ${unknown}`
}

/** Returns the first error that a snippet has by itself, when it is placed inside the blocks of `context`. */
function snippetError(
  text: string,
  context: readonly string[],
  servedIngresses: readonly Ingress[],
  { settings, options }: Model,
): string | undefined {
  if (extendsNginx(settings)) return findCheckInsideIf(text)
  // `renderUserSnippet` rewrites the directives of the set-misc module to Lua, as it does when nginx.conf is rendered.
  const { value, problems } = parseConfig(renderUserSnippet(text).text)
  const syntaxError = problems[0]?.message ?? syntaxErrorIn(context, value)
  if (syntaxError !== undefined) return syntaxError
  for (const directive of flattenDirectives(plainTree(value))) {
    const unknown = variableError(argumentsWithVariables(directive).join(' '), servedIngresses, { settings, options })
    if (unknown !== undefined) return unknown
    const zone = zoneOf(directive)
    // `off` and a name with a variable need no zone at startup.
    if (zone === undefined || zone === 'off' || zone.includes('$')) continue
    if (!settings['http-snippet'].includes(`zone=${zone}`)) return `the http-snippet does not define the zone ${zone}`
  }
  return undefined
}

/** Returns the arguments in which `$` begins a variable, rather than being part of a regex. */
function argumentsWithVariables({ name, args }: PlainNode): readonly string[] {
  if (name === 'rewrite') return args.slice(1)
  if (name === 'if') return args.slice(0, 1)
  return name === 'location' || name === 'modsecurity_rules' ? [] : args
}

/** Returns the shared memory zone that a directive uses, if any. */
function zoneOf({ name, args }: PlainNode): string | undefined {
  if (name === 'limit_req') return /zone=(\S+)/.exec(args.join(' '))?.[1]
  return name === 'proxy_cache' || name === 'limit_conn' ? args[0] : undefined
}
