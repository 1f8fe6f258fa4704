// The checks of `ingress compare` that do not belong to one host: TCP and UDP ports, `map` and `geo` blocks, and the
// settings that older ingress-nginx versions embed in Lua. `runningConfig` is the parsed nginx.conf of the running
// ingress-nginx, and `kubewireConfig` is the one that Kubewire generates from the same objects.

import type { Model, SourceNode } from '@kubewire/nginx-gen'
import { effectiveDirectives, httpDirectives } from '@kubewire/nginx-gen/internal'
import type { InferredController } from '../cluster/controllers.ts'
import { luaFieldValue } from './controller-lua.ts'
import { type DirectiveDifference, differingDirectives } from './directive-differences.ts'
import { normalizedDirectivesAt, printNode } from './directives.ts'

type Config = readonly SourceNode[]

const luaKeys = ['use-forwarded-headers', 'http-redirect-code', 'hsts'] as const
const hstsKeys = ['hsts-max-age', 'hsts-include-subdomains', 'hsts-preload'] as const

/**
 * Compares the settings in the `init_by_lua_block` of the running ingress-nginx with Kubewire's. Returns an empty list
 * for ingress-nginx 1.12 and later, which keeps them outside nginx.conf. Kubewire's values come from the second
 * argument, which holds the controller's ConfigMap settings and flags (`options`).
 */
export function luaSettingDifferences(
  runningConfig: Config,
  { translation, options }: InferredController,
): readonly DirectiveDifference[] {
  const { settings } = translation.value
  // Parsing nginx.conf has removed all whitespace from the Lua code, so the patterns below contain none.
  const code = effectiveDirectives([httpDirectives(runningConfig)], 'init_by_lua_block')[0]?.code ?? ''
  if (!code.includes('set_config(')) return []
  // The Lua names use underscores, such as `hsts_max_age` for the ConfigMap key `hsts-max-age`.
  const settingValues = [...luaKeys, ...(settings.hsts ? hstsKeys : [])].map((name) => ({
    name,
    running: luaFieldValue(code, name.replaceAll('-', '_')) ?? '',
    kubewire: String(settings[name]),
  }))
  return [
    ...settingValues,
    { name: 'plugins', running: /plugins\.init\(\{(.*?)\}/.exec(code)?.[1] || 'none', kubewire: 'none' },
    {
      // ingress-nginx loads its Lua module `monitor` only if metrics are enabled.
      name: '--enable-metrics',
      running: String(code.includes('"monitor"')),
      kubewire: String(options.metrics ?? false),
    },
  ].filter((one) => one.running !== one.kubewire)
}

/**
 * Compares the `map` and `geo` blocks whose variable both configurations define. The maps of blocked user agents and
 * referers are compared even if only one configuration has them.
 */
export function mapDifferences(runningConfig: Config, kubewireConfig: Config): readonly DirectiveDifference[] {
  return differingDirectives(
    comparableMaps(runningConfig, kubewireConfig),
    comparableMaps(kubewireConfig, runningConfig),
  )
}

/** Returns the sorted entries of each block of `config` that is compared with `other`, keyed like `map $block_ua`. */
function comparableMaps(config: Config, other: Config): ReadonlyMap<string, string> {
  const variables = new Set(['$block_ua', '$block_ref', ...mapsOf(other).map(definedVariable)])
  // The two controllers compute these variables differently, so their definitions are not comparable.
  for (const variable of ['$slashless_uri', '$forwarded_for_proxy_protocol', '$full_x_forwarded_for', '$loggable'])
    variables.delete(variable)
  const maps = mapsOf(config).filter((map) => variables.has(definedVariable(map)))
  return new Map(maps.map((map) => [`map ${definedVariable(map)}`, map.children.map(printNode).sort().join('; ')]))
}

function mapsOf(config: Config): readonly SourceNode[] {
  return ['map', 'geo'].flatMap((name) => effectiveDirectives([httpDirectives(config)], name))
}

/** Returns the variable that a `map` or `geo` block defines. */
function definedVariable({ args }: SourceNode): string | undefined {
  return args.at(-1)
}

/**
 * Returns a difference for each TCP or UDP port whose Service or directives differ. Kubewire's additional listeners for
 * SSL passthrough and Gateways are ignored, unless the running configuration has the same port.
 */
export function streamDifferences(
  runningConfig: Config,
  kubewireConfig: Config,
  { stream }: Model,
): readonly DirectiveDifference[] {
  // Maps a label such as `TCP port 5432` to Kubewire's backend. That is named as in ingress-nginx, such as
  // `tcp-shop-db-5432`, so that the two are comparable.
  const backends = new Map(
    stream.map(({ protocol, port, service, servicePort }) => [
      `${protocol} port ${port}`,
      `${protocol.toLowerCase()}-${service.namespace}-${service.name}-${servicePort}`,
    ]),
  )
  const runningPorts = describeStreamPorts(runningConfig, new Map())
  // `backends` has only the ports of the tcp-services and udp-services ConfigMaps. Any other port of Kubewire is one of
  // its additional listeners.
  const kubewirePorts = [...describeStreamPorts(kubewireConfig, backends)].filter(
    ([port]) => backends.has(port) || runningPorts.has(port),
  )
  return differingDirectives(runningPorts, new Map(kubewirePorts))
}

/**
 * Describes the backend and directives of each `stream` server, keyed by a label such as `TCP port 5432`. `backends`
 * maps such labels to backend names. For any other port, the name is read from the server block.
 */
function describeStreamPorts(config: Config, backends: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  const ports = new Map<string, string>()
  const streamLevel = effectiveDirectives([config], 'stream')[0]?.children ?? []
  for (const { children } of effectiveDirectives([streamLevel], 'server')) {
    const [listen, pass, lua] = ['listen', 'proxy_pass', 'preread_by_lua_block'].map(
      (name) => effectiveDirectives([children], name)[0],
    )
    if (listen === undefined || pass === undefined) continue
    const port = `${listen.args.includes('udp') ? 'UDP' : 'TCP'} port ${listen.args[0]?.split(':').at(-1)}`
    const backend = backends.get(port) ?? luaFieldValue(lua?.code, 'proxy_upstream_name') ?? pass.args[0]
    // Ignore the session limits and `proxy_half_close`, which Kubewire adds to its stream servers.
    const directives = [...normalizedDirectivesAt([children])].filter(
      ([name]) => !['limit_conn', 'proxy_half_close'].includes(name),
    )
    ports.set(port, [backend, ...directives.map((entry) => entry.join(' ')).sort()].join(', '))
  }
  return ports
}
