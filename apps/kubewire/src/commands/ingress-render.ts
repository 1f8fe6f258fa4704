// `kubewire ingress render` prints the routing table that ingress-ts builds from the Ingresses, with its settings
// classes (groups of routes that share the same nginx directives). With `--static`, or if that table is empty, it
// prints an nginx.conf with one server block per host instead.

import { type ConfigTree, catchAllHost, type Model, printConfig, renderConfig, renderRouted } from '@kubewire/nginx-gen'
import type { CliCommand } from '../command.ts'
import { UsageError } from '../exit-code.ts'
import { printRoutes } from '../output/print-routes.ts'
import { defineModelCommand } from './ingress-model-command.ts'

export const command: CliCommand = defineModelCommand({
  usage: '-f FILE [flags]',
  flags: {
    host: {
      kind: 'string',
      default: '',
      help: `only this host; ${catchAllHost} is the default one`,
    },
    static: { kind: 'bool', default: false, help: 'nginx.conf in full, with a server for each host' },
  },
  // Only Ingresses are rendered, so the model's Gateway API part is dropped.
  text: ({ gateway: _gateway, ...model }, _, { host, static: isStatic }) => {
    const dynamicConfig = renderRouted(model)
    if (isStatic || Object.keys(dynamicConfig.table).length === 0) {
      return printConfig(host === '' ? renderConfig(model) : serversOf(model, host))
    }
    if (host !== '' && !hasHost(model, host)) throw unknownHost(model, host)
    return printRoutes(dynamicConfig, host === '' ? undefined : host)
  },
  json: ({ servers, backends, wwwRedirects, stream, tls }) => ({
    servers,
    backends,
    wwwRedirects,
    stream,
    tlsHosts: tls.hosts,
  }),
})

function serversOf(model: Model, host: string): ConfigTree {
  const tree = renderConfig(model)
  const inHttp = tree.flatMap((node) => (node.kind === 'block' && node.name === 'http' ? node.children : []))
  const wanted = inHttp.filter(
    (node) => node.kind === 'block' && node.name === 'server' && serverNamesOf(node.children).includes(host),
  )
  if (wanted.length > 0) return wanted
  throw unknownHost(model, host)
}

function hasHost({ servers, wwwRedirects }: Model, host: string): boolean {
  return (
    servers.some((server) => server.host === host || server.aliases.includes(host)) ||
    wwwRedirects.some(({ from }) => from === host)
  )
}

function unknownHost(model: Model, host: string): UsageError {
  const hosts = model.servers.map((server) => server.host)
  return new UsageError(`expected --host with one of ${hosts.join(', ')}, found ${JSON.stringify(host)}`)
}

function serverNamesOf(children: ConfigTree): readonly string[] {
  return children
    .filter((node) => node.kind === 'directive' && node.name === 'server_name')
    .flatMap((node) => printConfig([node]).trim().replace(/;$/, '').split(/\s+/).slice(1))
}
