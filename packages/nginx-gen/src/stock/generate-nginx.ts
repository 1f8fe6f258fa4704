// From objects to a directory that nginx serves without any added module. It is the configuration of
// `ingress-ts --dynamic=false`, less what that needs from the controller and from headers-more.

import {
  type ClusterSnapshot,
  deepEqual,
  type ModelProblemCode,
  type ObjectSource,
  type Problem,
  quoteFound,
} from '@kubewire/kube-model'
import { keptOptions } from '@kubewire/kube-model/internal'
import { completeProblems, indexObjects, type ReadObjects, readObjects } from '@kubewire/kube-model/internal/input'
import { defaultCertificateFile } from '../control/quarantine/state-options.ts'
import { createRenderer, type Renderer } from '../generate/nginx-conf/render.ts'
import type { Translation } from '../generate/translate-cluster.ts'
import { printConfig } from '../language/syntax/print.ts'
import type { NginxProblemCode } from '../problem-codes.ts'
import type { ControllerOptions } from '../read/flags/controller-options.ts'
import type { ConfigFile } from '../read/model/tls.ts'
import { followEndpoints } from './follow-endpoints.ts'
import { blankAccessRules, misspeltAnnotations, optionNames, optionProblems } from './misspelt.ts'
import { protectionsUnder } from './protections.ts'
import { inputProblems, readInput, type StockInput } from './read-input.ts'
import { withoutHeadersMore } from './response-headers.ts'
import { standalone } from './standalone.ts'
import { translateForStock } from './translate-for-stock.ts'
import { unservedProblems, withCertificateEffect } from './unserved.ts'

/** The options of `generateNginx`. Most are flags of ingress-nginx, with its defaults. Objects are named `namespace/name`. */
export interface GenerateNginxOptions
  extends Partial<
    Pick<
      ControllerOptions,
      | 'httpPort'
      | 'httpsPort'
      | 'defaultServerPort'
      | 'ipv6'
      | 'ingressClass'
      | 'controllerClass'
      | 'watchWithoutClass'
      | 'configMap'
      | 'defaultCertificate'
      | 'defaultBackendService'
      | 'annotationsPrefix'
      | 'allowedLocalPorts'
      | 'nginxVersion'
      | 'keyMatches'
    >
  > {
  /** Makes up the cluster IPs and endpoints that manifests lack. Such a result is not for real traffic. */
  readonly isPreview?: boolean
  /** Addresses of name servers, for the host names in `auth-url` and `mirror-target`. */
  readonly resolvers?: readonly string[]
  /**
   * An earlier result of this function. An object that it has by identity is not read again, so replace an object
   * instead of changing it, as an informer does.
   */
  readonly previous?: GeneratedNginx | undefined
}

/** The codes among the `problems` of `generateNginx`. */
export type GenerateNginxProblemCode = NginxProblemCode | ModelProblemCode

/** A directory for nginx. */
export interface GeneratedNginx {
  /** `nginx.conf` is the last one. The others are certificates and password files. No name has a slash. */
  readonly files: readonly { readonly name: string; readonly content: string | Uint8Array; readonly mode: number }[]
  /** What is ignored or denied, and why. */
  readonly problems: readonly Problem[]
}

/** What the next call can take over. */
interface Memory extends Translated {
  readonly flags: Partial<ControllerOptions>
  readonly read: ReadObjects
  readonly given: ClusterSnapshot
  readonly renderer: Renderer
}

interface Translated {
  readonly input: StockInput
  readonly translation: Translation
  /** About the annotations of the Ingresses that are served. */
  readonly warnings: readonly Problem[]
}

const memories = new WeakMap<GeneratedNginx, Memory>()

/**
 * Generates the files with which stock nginx serves Ingresses. Pass their Services, EndpointSlices and Secrets too. Write
 * the files into one directory, and run `nginx -p DIRECTORY -c nginx.conf`.
 *
 * @throws Error for an invalid port. An invalid object is a problem, and what it would have protected is denied.
 * @example
 * ```ts
 * import { readFileSync, writeFileSync } from 'node:fs'
 * import { generateNginx } from '@kubewire/nginx-gen'
 *
 * const { files, problems } = generateNginx(readFileSync('cluster.yaml', 'utf8'), { httpPort: 8080, httpsPort: 8443 })
 * for (const { name, content, mode } of files) writeFileSync(`site/${name}`, content, { mode })
 * ```
 */
export function generateNginx(objects: ObjectSource, options: GenerateNginxOptions = {}): GeneratedNginx {
  const { previous, ...rest } = options
  const { resolvers = [], ...flags } = keptOptions(rest, optionNames)
  for (const [name, port] of Object.entries(flags).filter(([name]) => name.endsWith('Port')))
    if (typeof port !== 'number' || !Number.isInteger(port) || port < 1 || port > 65_535)
      throw new Error(`expected a number from 1 to 65535 as ${name}, got ${quoteFound(port)}`)
  const remembered = previous && memories.get(previous)
  const before = deepEqual(remembered?.flags, flags) ? remembered : undefined
  const read = readObjects(objects, flags, { findProtections: protectionsUnder(flags.annotationsPrefix) }, before?.read)
  const given = indexObjects(read.objects, before?.given)
  const { input, translation, warnings } = (before && withNewEndpoints(before, read, given)) ?? translate(read, flags)
  const renderer = before?.renderer ?? createRenderer()
  const model = translation.value

  const certificate = defaultCertificateFile(model, '')
  const paths = {
    filesDir: '.',
    tempDir: '.',
    pidFile: 'nginx.pid',
    accessLog: 'access.log',
    errorLog: 'error.log',
    defaultCertificate: certificate.name,
    resolvers,
  }
  const tree = withoutHeadersMore(standalone(renderer.render(model, paths), model, certificate.name))
  const files: readonly ConfigFile[] = [
    ...model.files,
    ...(model.tls.defaultCertificate === undefined ? [] : [{ ...certificate, content: String(certificate.content) }]),
    { name: 'nginx.conf', content: printConfig(tree), isSecret: true },
  ]
  const problems = completeProblems(read, [
    ...inputProblems(read, input),
    ...optionProblems(options),
    ...translation.problems.map((problem) => withCertificateEffect(problem, model)),
    ...warnings,
    ...unservedProblems(read.objects, translation, resolvers),
  ])
  const result = { files: files.map(toWritable), problems }
  memories.set(result, { flags, read, given, renderer, input, translation, warnings })
  return result
}

function translate(read: ReadObjects, flags: Partial<ControllerOptions>): Translated {
  const input = readInput(read, flags)
  const translation = translateForStock(input.snapshot, input.flags)
  const served = translation.accepted.flatMap(
    ({ name, namespace }) => input.snapshot.ingresses.get(name, namespace) ?? [],
  )
  const prefix = translation.value.options.annotationsPrefix
  return { input, translation, warnings: [...misspeltAnnotations(served, prefix), ...blankAccessRules(served, prefix)] }
}

const translatedKinds = ['configMaps', 'ingressClasses', 'ingresses', 'namespaces', 'secrets', 'services'] as const

function withNewEndpoints(before: Memory, { unread }: ReadObjects, given: ClusterSnapshot): Translated | undefined {
  const isRestSame =
    translatedKinds.every((name) => given[name] === before.given[name]) &&
    unread.length === before.read.unread.length &&
    unread.every((one, at) => one === before.read.unread[at])
  const value = isRestSame ? followEndpoints(before.translation.value, before.given, given) : undefined
  const input = { ...before.input, snapshot: { ...before.input.snapshot, endpointSlices: given.endpointSlices } }
  return value && { input, translation: { ...before.translation, value }, warnings: before.warnings }
}

function toWritable({ name, content, encoding, isSecret }: ConfigFile): GeneratedNginx['files'][number] {
  // The workers, which may run as another user, read the password hashes. The master reads all other files.
  const mode = isSecret && !name.startsWith('passwd-') ? 0o600 : 0o644
  if (encoding === undefined) return { name, content, mode }
  return { name, content: Uint8Array.from(atob(content), (character) => character.charCodeAt(0)), mode }
}
