// Produces the output of `/dbg`, the program that the ingress-nginx kubectl plugin runs in the controller's Pod to show
// backends, certificates and nginx.conf.
// Source: ingress-nginx 1.15 cmd/dbg.

import { printConfig } from '../../language/syntax/print.ts'
import type { Backend } from '../../read/model/backend.ts'
import type { Model } from '../../read/model/model.ts'
import { defaultCertificateId } from '../../read/model/tls.ts'
import { defaultConfigPaths } from '../nginx-conf/paths.ts'
import { buildRenderModel } from '../nginx-conf/render-model.ts'
import { renderServer } from '../nginx-conf/server.ts'
import type { NginxState } from './changes.ts'

/**
 * Returns the output of a `dbg` command line, such as `['backends', 'list']`, or `undefined` for an unknown command.
 * The output of `certs get` contains a private key. In `state`, `model` has the servers, backends and certificates,
 * `data` is the content of nginx's shared memory, and `text` is nginx.conf.
 */
export function inspectState(
  state: Pick<NginxState, 'model' | 'data' | 'text'>,
  [command, verb, name = '']: readonly string[],
): string | undefined {
  const { model, data } = state
  const json = (value: unknown): string => `${JSON.stringify(value, undefined, 2)}\n`
  switch (verb === undefined ? command : `${command} ${verb}`) {
    case 'general':
      return json({})
    case 'conf':
      return state.text + serverSections(model)
    case 'backends list':
      return model.backends.map((backend) => `${backend.name}\n`).join('')
    case 'backends all':
      return json(model.backends.map(describeBackend))
    case 'backends get': {
      const backend = model.backends.find((candidate) => candidate.name === name)
      return backend === undefined ? 'A backend of this name was not found.\n' : json(describeBackend(backend))
    }
    case 'certs get': {
      // `data.servers` maps a host to the ID of its certificate. `a.example.org` falls back to `*.example.org`.
      const id = data.servers[name] ?? data.servers[name.replace(/^[^.]+/, '*')]
      const certificate =
        id === defaultCertificateId
          ? model.tls.defaultCertificate
          : model.tls.certificates.find((candidate) => candidate.id === id)
      return certificate === undefined
        ? `No cert found for host ${name}\n`
        : `${certificate.certificate.trim()}\n${certificate.key.trim()}\n`
    }
    default:
      return undefined
  }
}

/** Converts a backend to the JSON fields that ingress-nginx prints for it. */
function describeBackend({
  name,
  service,
  port,
  endpoints,
  balancing,
  affinity,
  canary,
  alternatives,
}: Backend): object {
  return {
    name,
    service: { metadata: { namespace: service?.namespace, name: service?.name } },
    // A Service port is a number or a name. An empty port is printed as 0.
    port: /^\d*$/.test(port) ? Number(port) : port,
    endpoints: endpoints.map((endpoint) => ({ address: endpoint.address, port: String(endpoint.port) })),
    sessionAffinityConfig: {
      name: affinity ? 'cookie' : '',
      mode: affinity?.mode ?? '',
      cookieSessionAffinity: { name: affinity?.cookieName ?? '' },
    },
    upstreamHashByConfig: balancing.kind === 'hash' ? { 'upstream-hash-by': balancing.key } : {},
    'load-balance': balancing.kind === 'ewma' ? 'ewma' : undefined,
    // In ingress-nginx, this marks a canary's backend, which is reached only as an alternative to another backend.
    noServer: canary !== undefined,
    trafficShapingPolicy: canary ?? {},
    alternativeBackends: alternatives,
  }
}

/**
 * Renders each host as a commented-out server block between the two markers that the plugin's `conf --host` searches
 * for. nginx.conf itself may lack these blocks, because by default Lua routes most hosts from shared memory.
 */
function serverSections(model: Model): string {
  // Do not hoist (move shared directives up to `http`), so that each location shows all its directives.
  const render = buildRenderModel(model, defaultConfigPaths, /* previous */ undefined, /* hoists */ false)
  const sections = model.servers.map((server) => {
    const text = printConfig([renderServer(server, render).server]).replaceAll(/^(?=.)/gm, '# ')
    return `\n## start server ${server.host}\n${text}## end server ${server.host}\n`
  })
  return `\n# The configuration of each host, written as a server block:\n${sections.join('')}`
}
