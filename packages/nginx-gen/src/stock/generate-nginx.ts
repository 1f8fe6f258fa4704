// From objects to a directory that nginx serves without any added module. It is the configuration of
// `ingress-ts --dynamic=false`, less what that needs from the controller and from headers-more.

import { type ObjectSource, type Problem, quoteFound } from '@kubewire/kube-model'
import { defaultCertificateFile } from '../control/quarantine/state-options.ts'
import { renderConfig } from '../generate/nginx-conf/render.ts'
import { printConfig } from '../language/syntax/print.ts'
import type { ControllerOptions } from '../read/flags/controller-options.ts'
import type { ConfigFile } from '../read/model/tls.ts'
import { misspeltAnnotations, misspeltOptions, unfinishedLogins } from './misspelt.ts'
import { readInput } from './read-input.ts'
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
}

/** A directory for nginx. */
export interface GeneratedNginx {
  /** `nginx.conf` is the last one. The others are certificates and password files. No name has a slash. */
  readonly files: readonly { readonly name: string; readonly content: string | Uint8Array; readonly mode: number }[]
  /** What is ignored or denied, and why. */
  readonly problems: readonly Problem[]
}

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
  const { resolvers = [], ...flags } = options
  for (const [name, port] of Object.entries(flags).filter(([name]) => name.endsWith('Port')))
    if (typeof port !== 'number' || !Number.isInteger(port) || port < 1 || port > 65_535)
      throw new Error(`expected a number from 1 to 65535 as ${name}, got ${quoteFound(port)}`)
  const input = readInput(objects, flags)
  const translation = translateForStock(input.snapshot, input.flags)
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
  const tree = withoutHeadersMore(standalone(renderConfig(model, paths), model, certificate.name))
  const files: readonly ConfigFile[] = [
    ...model.files,
    ...(model.tls.defaultCertificate === undefined ? [] : [{ ...certificate, content: String(certificate.content) }]),
    { name: 'nginx.conf', content: printConfig(tree), isSecret: true },
  ]
  const served = translation.accepted.flatMap(
    ({ name, namespace }) => input.snapshot.ingresses.get(name, namespace) ?? [],
  )
  return {
    files: files.map(toWritable),
    problems: [
      ...input.problems,
      ...misspeltOptions(options),
      ...translation.problems.map((problem) => withCertificateEffect(problem, model)),
      ...misspeltAnnotations(served, model.options.annotationsPrefix),
      ...unfinishedLogins(served, model.options.annotationsPrefix),
      ...unservedProblems(input.objects, translation, resolvers),
    ],
  }
}

function toWritable({ name, content, encoding, isSecret }: ConfigFile): GeneratedNginx['files'][number] {
  // The workers, which may run as another user, read the password hashes. The master reads all other files.
  const mode = isSecret && !name.startsWith('passwd-') ? 0o600 : 0o644
  if (encoding === undefined) return { name, content, mode }
  return { name, content: Uint8Array.from(atob(content), (character) => character.charCodeAt(0)), mode }
}
