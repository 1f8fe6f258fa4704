// `kubewire ingress render` prints how ingress-ts, the replacement for ingress-nginx, would route the Ingresses.
// ingress-ts keeps most hosts in a routing table that Lua code reads, instead of in nginx server blocks. The command
// prints that table and the nginx configuration of its routes. With `--static`, or if the table is empty, it prints an
// nginx.conf with one server block per host instead.

import { type ConfigTree, type Model, printConfig, renderConfig } from '@kubewire/nginx-gen'
import { catchAllHost, renderRouted } from '@kubewire/nginx-gen/internal'
import type { CliCommand } from '../command.ts'
import { UsageError } from '../exit-code.ts'
import { printRoutes } from '../output/print-routes.ts'
import { defineIngressModelCommand } from './ingress-model-command.ts'

export const command: CliCommand = defineIngressModelCommand({
  usage: '-f FILE [flags]',
  flags: {
    host: {
      kind: 'string',
      default: '',
      help: `only this host; ${catchAllHost} is the default one`,
    },
    static: { kind: 'bool', default: false, help: 'nginx.conf in full, with a server for each host' },
  },
  // `printText` and `toJson` produce the two formats of `--output`. Both receive the model: the nginx servers, backends
  // and certificates translated from the objects. Only Ingresses are rendered, so its Gateway API part is dropped. `_`
  // is the positional argument, which this command does not take.
  printText: ({ gateway: _gateway, ...model }, _, { host, static: isStatic }) => {
    const dynamicConfig = renderRouted(model)
    if (isStatic || Object.keys(dynamicConfig.table).length === 0) {
      return printConfig(host === '' ? renderConfig(model) : renderServerBlocks(model, host))
    }
    if (host !== '' && !hasHost(model, host)) throw unknownHostError(model, host)
    return printRoutes(dynamicConfig, host === '' ? undefined : host)
  },
  toJson: ({ servers, backends, wwwRedirects, stream, tls }) => ({
    servers,
    backends,
    wwwRedirects,
    stream,
    tlsHosts: tls.hosts,
  }),
})

function renderServerBlocks(model: Model, host: string): ConfigTree {
  const tree = renderConfig(model)
  const inHttp = tree.flatMap((node) => (node.kind === 'block' && node.name === 'http' ? node.children : []))
  const wanted = inHttp.filter(
    (node) => node.kind === 'block' && node.name === 'server' && serverNamesOf(node.children).includes(host),
  )
  if (wanted.length > 0) return wanted
  throw unknownHostError(model, host)
}

/** Reports whether `host` is a server's name or alias, or is redirected by `from-to-www-redirect`. */
function hasHost({ servers, wwwRedirects }: Model, host: string): boolean {
  return (
    servers.some((server) => server.host === host || server.aliases.includes(host)) ||
    wwwRedirects.some(({ from }) => from === host)
  )
}

function unknownHostError(model: Model, host: string): UsageError {
  const hosts = model.servers.map((server) => server.host)
  return new UsageError(`expected --host with one of ${hosts.join(', ')}, found ${JSON.stringify(host)}`)
}

/** Returns the names in a server block's `server_name` directives: `server_name a b;` gives `a` and `b`. */
function serverNamesOf(children: ConfigTree): readonly string[] {
  return children
    .filter((node) => node.kind === 'directive' && node.name === 'server_name')
    .flatMap((node) => printConfig([node]).trim().replace(/;$/, '').split(/\s+/).slice(1))
}
