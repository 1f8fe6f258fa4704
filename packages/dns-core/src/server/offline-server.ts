// Runs a Corefile in memory, without sockets, so that the library functions `queryDns` and `createResolver` can answer
// queries from it. All queries go to one plain DNS listener: the one on port 53, or else the first. Missing files and
// variables, and features that need a network, are reported as warnings (`Problem`s).

import type { Problem } from '@kubewire/kube-model'
import { withoutUndefined } from '@kubewire/kube-model/internal'
import type { PluginDefinition } from '../chain/plugin-definition.ts'
import type { Ports } from '../chain/ports.ts'
import { printCorefileProblem } from '../corefile/corefile-problem.ts'
import type { Query } from '../message/query.ts'
import type { Reply } from '../message/reply.ts'
import { type ServerPlan, serverPlans } from '../plan/server-plans.ts'
import type { FileConfig } from '../plugins/file/file.ts'
import { createDnsServer, type DnsServer, type Listener } from './dns-server.ts'
import { givenFiles } from './given-files.ts'

/** The files, environment variables and custom plugins that a Corefile can use. Each defaults to none. */
export interface OfflineOptions {
  /**
   * The contents of the files that the Corefile names or imports, such as zone and hosts files, by path. A missing file
   * other than /etc/hosts and /etc/resolv.conf causes a warning.
   */
  readonly files?: { readonly [path: string]: string } | undefined
  /**
   * The environment variables for `{$NAME}` in the Corefile. A missing variable is empty, and causes a warning.
   */
  readonly env?: { readonly [name: string]: string | undefined } | undefined
  /**
   * Custom plugins, made with `definePlugin` or `createPlugins`. Each runs in the server blocks that have its
   * directive.
   */
  readonly plugins?: readonly PluginDefinition<unknown>[] | undefined
}

/** A running server without sockets. */
export interface OfflineServer {
  /** Answers a query with one reply, several for a zone transfer, or none if the query is dropped. */
  answer(query: Query): Promise<readonly Reply[]>
  /** Warnings about files and variables that the Corefile names but the caller did not pass. */
  readonly missing: readonly Problem[]
  /** Warnings about what does not work offline: forwarding, other listeners, expiry, and plugins that could not start. */
  readonly unserved: readonly Problem[]
  close(): void
}

const resolvConf = '/etc/resolv.conf'

/**
 * Not reported as missing: every machine has these files, and most Corefiles read them without needing them for cluster
 * names.
 */
const systemFiles = ['/etc/hosts', resolvConf]

/**
 * The plugins that read a resolv.conf or a weight file at startup. Their start errors are only warnings, because the
 * other plugins still answer for their names.
 */
const pluginsThatMayFailToStart = ['autopath', 'forward', 'loadbalance']

/**
 * Parses the Corefile and starts its plugins.
 *
 * @param ports - the I/O that plugins use, such as the clock and the log
 * @throws Error when the Corefile or a zone file is invalid, a plugin cannot start, or no block serves plain DNS
 */
export function startOfflineServer(corefile: string, ports: Ports, options: OfflineOptions = {}): OfflineServer {
  const { plugins, env } = options
  // `imports` serves the Corefile's `import` directives, and `filePorts` the plugins. `missingPaths` collects the paths
  // that are requested but not in `options.files`.
  const { imports, missing: missingPaths, ...filePorts } = givenFiles(withoutUndefined(options.files))
  const unsetVariables = new Set<string>()
  const environment = (name: string): string | undefined => {
    if (env?.[name] === undefined) unsetVariables.add(name)
    return env?.[name]
  }
  // What the Corefile's `{$NAME}` and `import` can read.
  const surroundings = { environment, files: imports }
  // `plans.value` holds the parsed server blocks, with the configuration of each plugin.
  const plans = serverPlans(corefile, { fileName: 'Corefile', root: '', defaultPort: 53, surroundings, plugins })
  const errors = plans.problems.filter(({ severity }) => severity === 'error')
  if (errors.length > 0) throw new Error(errors.map(printCorefileProblem).join('\n'))

  const server = createDnsServer(plans.value, { ...ports, ...filePorts })
  const fail = (message: string): never => {
    server.close()
    throw new Error(message)
  }
  const startWarnings: Problem[] = []
  for (const { name, plugin } of server.blocks.flatMap((block) => block.plugins)) {
    if (plugin.startError === undefined) continue
    if (!mayFailToStart(name, plans.value, missingPaths)) fail(`plugin/${name}: ${plugin.startError}`)
    startWarnings.push(startWarning(name, plugin.startError, missingPaths))
  }
  const plainDnsListeners = server.listeners.filter(({ scheme }) => scheme === 'dns')
  const listener =
    plainDnsListeners.find(({ port }) => port === 53) ??
    plainDnsListeners[0] ??
    fail('expected a Corefile with a server block for plain DNS')
  return {
    missing: missingInputWarnings(missingPaths, unsetVariables),
    unserved: [...startWarnings, ...networkWarnings(server, listener), ...cacheWarnings(listener, plugins)],
    async answer(query) {
      const result = await listener.answer(query)
      if (result.kind === 'none') return []
      return result.kind === 'reply' ? [result.reply] : result.replies
    },
    close: server.close,
  }
}

/** Reports whether a plugin's start error is only a warning, because it may be due to a file that was not passed. */
function mayFailToStart(name: string, plans: readonly ServerPlan[], missingPaths: ReadonlySet<string>): boolean {
  return pluginsThatMayFailToStart.includes(name) || (name === 'file' && lacksZoneFile(plans, missingPaths))
}

function startWarning(name: string, startError: string, missingPaths: ReadonlySet<string>): Problem {
  const remedy = name === 'forward' && missingPaths.has(resolvConf) ? `; pass ${resolvConf} in the option files` : ''
  return warning('DNS_NEEDS_OPTION', 'plugin', name, startError + remedy, 'CoreDNS would not start')
}

function missingInputWarnings(missingPaths: ReadonlySet<string>, unsetVariables: ReadonlySet<string>): Problem[] {
  const fileWarnings = [...missingPaths]
    .filter((path) => !systemFiles.includes(path))
    .map((path) => warning('DNS_NEEDS_OPTION', 'File', path, 'the option files has no such path', 'it is not read'))
  const variableWarnings = [...unsetVariables].map((name) =>
    warning('DNS_NEEDS_OPTION', 'Variable', name, 'the option env does not set it', 'it is empty'),
  )
  return [...fileWarnings, ...variableWarnings]
}

/**
 * Reports whether the caller did not pass the zone file of a `file` directive with `reload 0`. With reloading disabled,
 * a missing zone file is a start error.
 */
function lacksZoneFile(plans: readonly ServerPlan[], missingPaths: ReadonlySet<string>): boolean {
  return plans
    .flatMap(({ plugins }) => plugins.filter(({ definition }) => definition.name === 'file'))
    .flatMap(({ config }) => (config as FileConfig).sources)
    .some(({ path, reloadMs }) => reloadMs === 0 && missingPaths.has(path))
}

function networkWarnings({ listeners }: DnsServer, listener: Listener): readonly Problem[] {
  const problems = listeners
    .filter((other) => other !== listener)
    .map(({ scheme, port }) => `${scheme}://:${port}`)
    .map((name) =>
      warning('DNS_NEEDS_NETWORK', 'Listener', name, `only port ${listener.port} is queried`, 'it is ignored'),
    )
  if (listener.blocks.some(({ plugins }) => plugins.some(({ name }) => name === 'forward')))
    problems.push(
      warning('DNS_NEEDS_NETWORK', 'plugin', 'forward', 'nothing is sent to a network', 'its names get SERVFAIL'),
    )
  return problems
}

/** Warns about each custom plugin behind `cache`. The answers of built-in plugins never change offline. */
function cacheWarnings({ blocks }: Listener, customPlugins: OfflineOptions['plugins']): readonly Problem[] {
  const cachedNames = blocks.flatMap(({ plugins }) => {
    const names = plugins.map(({ name }) => name)
    return names.includes('cache') ? names.slice(names.indexOf('cache') + 1) : []
  })
  const message = 'it runs behind cache, which has no clock here; remove cache if its answers can change'
  return (customPlugins ?? [])
    .filter(({ name }) => cachedNames.includes(name))
    .map(({ name }) =>
      warning('DNS_NEEDS_CLOCK', 'plugin', name, message, 'its cached answers and errors never expire'),
    )
}

/** Returns a warning about the thing with this `kind` and `name`. `fallback` states the consequence. */
function warning(code: string, kind: string, name: string, message: string, fallback: string): Problem {
  return { code, severity: 'warning', object: { kind, name }, path: '', message, fallback }
}
