// Loads a Corefile into a `CorefileInstance`: its parsed server blocks (`ServerPlan`), API server connections and
// running plugins. `serve` starts one at startup. A reload starts a second one alongside it, and closes the old one
// once the new one is serving.

import { createDnsServer, type DnsServer, type Upstream } from '@kubewire/dns-core'
import { printCorefileProblem, type ServerPlan } from '@kubewire/dns-core/corefile'
import { type ForwardConfig, forwardHosts } from '@kubewire/dns-core/internal'
import { connectPlugins } from '../cluster/connect-plugins.ts'
import type { ClusterLease } from '../cluster/shared-clusters.ts'
import type { CorefileText } from '../config/corefile-files.ts'
import { type LoadedExtension, loadExtension } from '../config/extension-file.ts'
import { hashPlans, planCorefile } from '../config/plan-corefile.ts'
import { createPluginFiles, type PluginFiles } from '../config/plugin-files.ts'
import type { MetricStore } from '../metrics/metric-store.ts'
import type { DaemonLog } from '../process/daemon-log.ts'
import { resolveHosts } from '../upstream/resolve-hosts.ts'
import { createUpstreamClient, type UpstreamServices } from '../upstream/upstream.ts'
import { createDaemonPorts } from './daemon-ports.ts'
import { findStartErrors } from './find-start-errors.ts'
import { haveAllPluginsSynced, pollUntilSynced } from './wait-for-sync.ts'

/** One loaded Corefile with its running plugins. It has no listening sockets, because those outlive a reload. */
export interface CorefileInstance {
  readonly server: DnsServer
  readonly plans: readonly ServerPlan[]
  /** The SHA-512 of the parsed configuration, which ignores comments and whitespace. */
  readonly corefileHash: string
  readonly files: PluginFiles
  /** The custom plugins: those of the `-extension` file, and those of `InstanceOptions.plugins`. */
  readonly extension: LoadedExtension
  /** Resolves when each plugin that reads the cluster has received its initial lists, or its wait has timed out. */
  waitForSync(): Promise<void>
  /** Reports whether every plugin that reads the cluster has received its initial lists. */
  hasSynced(): boolean
  /** Reports whether a plugin's last reload of a file, such as a zone file, failed. */
  hasFailingFile(): boolean
  /** Signals that the sockets now serve this configuration, so that loop probes and NOTIFY messages can be sent. */
  markListening(): void
  close(): Promise<void>
}

/** The settings and services that all instances of a process share. */
export interface InstanceOptions extends UpstreamServices {
  readonly log: DaemonLog
  readonly metrics: MetricStore
  readonly defaultPort: number
  /** The path of the `-extension` file, which defines custom plugins. Empty if there is none. */
  readonly extensionPath: string
  /** Custom plugins that are passed in code, in addition to those of the `-extension` file. */
  readonly plugins: LoadedExtension['plugins']
  /** Returns a new reference to the API server connections and watches, which are shared across reloads. */
  leaseClusters(): ClusterLease
  fatal(message: string): void
}

/**
 * Parses a Corefile and starts its plugins, without opening listening sockets. Rejects with an error that lists one
 * problem per line.
 */
export async function startInstance(corefile: CorefileText, options: InstanceOptions): Promise<CorefileInstance> {
  const extensionFromFile = await loadExtension(options.extensionPath)
  const extension = { ...extensionFromFile, plugins: [...extensionFromFile.plugins, ...options.plugins] }
  const clusterLease = options.leaseClusters()
  try {
    return await startPlugins(planCorefileOrThrow(corefile, extension, options), extension, clusterLease, options)
  } catch (error) {
    extension.close()
    await clusterLease.close()
    throw error
  }
}

function planCorefileOrThrow(
  corefile: CorefileText,
  extension: LoadedExtension,
  options: InstanceOptions,
): readonly ServerPlan[] {
  const { value: plans, problems } = planCorefile(corefile, options.defaultPort, extension)
  const errors = problems.filter((problem) => problem.severity === 'error')
  const mayNeedExtension = options.extensionPath === '' && errors.some(({ reason }) => reason === 'NoSuchPlugin')
  const hint = mayNeedExtension ? ['If it is a plugin of your own, load its file with -extension.'] : []
  if (errors.length > 0) throw new Error([...errors.map(printCorefileProblem), ...hint].join('\n'))
  return plans
}

async function startPlugins(
  plans: readonly ServerPlan[],
  extension: LoadedExtension,
  clusterLease: ClusterLease,
  options: InstanceOptions,
): Promise<CorefileInstance> {
  const { log, metrics } = options
  const upstreamClient = createUpstreamClient(options, metrics)
  for (const config of forwardConfigs(plans)) upstreamClient.loadTls(config)
  const watches = await connectPlugins(plans, clusterLease)
  // A second client, without metrics, for the probes of the `loop` plugin and for NOTIFY messages.
  const unmeteredClient = createUpstreamClient(options)
  let markListening = (): void => {}
  const listening = new Promise<void>((resolve) => {
    markListening = resolve
  })
  const files = createPluginFiles()
  const reloadChecks: (() => boolean)[] = []
  // "Ports" are the functions through which plugins do their I/O, not network ports.
  const ports = createDaemonPorts({
    ...options,
    files: files.ports,
    addReloadCheck: (isFailing) => void reloadChecks.push(isFailing),
    forwardHostAddresses: await resolveHosts(forwardConfigs(plans).flatMap(forwardHosts)),
    upstreamClient,
    unmeteredClient,
    // The `debug` plugin in any server block enables debug lines for all of them.
    isDebugging: plans.some((plan) => plan.plugins.some(({ definition }) => definition.name === 'debug')),
    watches,
    listening,
    listeningAddressOf: (block) => listening.then(() => plainDnsAddressOf(server, block)),
  })
  const server: DnsServer = createDnsServer(plans, ports)
  // After a failed start, `startInstance` closes the extension.
  const closeExceptExtension = async (): Promise<void> => {
    server.close()
    upstreamClient.close()
    unmeteredClient.close()
    await clusterLease.close()
  }
  const startErrors = findStartErrors(server)
  if (startErrors.length > 0) {
    await closeExceptExtension()
    throw new Error(startErrors.join('\n'))
  }
  return {
    server,
    plans,
    corefileHash: hashPlans(plans),
    files,
    extension,
    waitForSync: () => pollUntilSynced(server, log),
    hasSynced: () => haveAllPluginsSynced(server),
    hasFailingFile: () => reloadChecks.some((isFailing) => isFailing()),
    markListening,
    async close() {
      await closeExceptExtension()
      extension.close()
    },
  }
}

/** Returns the configuration of the named plugin from every server block that uses it. */
export function pluginConfigsOf<C>(instance: CorefileInstance, name: string): C[] {
  const plugins = instance.plans.flatMap((plan) => plan.plugins)
  return plugins.filter(({ definition }) => definition.name === name).map(({ config }) => config as C)
}

function forwardConfigs(plans: readonly ServerPlan[]): ForwardConfig[] {
  const plugins = plans.flatMap((plan) => plan.plugins)
  return plugins
    .filter(({ definition }) => definition.name === 'forward')
    .flatMap(({ config }) => config as readonly ForwardConfig[])
}

/**
 * Returns the address at which a server block answers plain DNS, or `undefined` if it has no such listener. `block` is
 * the object that describes the block to its plugins, and is compared by identity.
 */
function plainDnsAddressOf({ listeners }: DnsServer, block: ServerPlan['facts'] | undefined): Upstream | undefined {
  const listener = listeners.find(
    ({ scheme, blocks }) => scheme === 'dns' && blocks.some(({ plan }) => plan.facts === block),
  )
  return listener && { transport: 'dns', address: listener.bind[0] ?? '127.0.0.1', port: listener.port }
}
