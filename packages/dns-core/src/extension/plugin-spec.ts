// The types that the author of a custom DNS plugin works with. The author passes a `PluginSpec` to `definePlugin`, and
// its `create` returns a `PluginHandler`, which answers queries. The two functions at the end read the spec's `watch`
// option for define-plugin.ts and start-plugin.ts.

import type { Context, Plugin } from '../chain/plugin.ts'
import type { Arity, ConfigureInput, PropertySpec } from '../chain/plugin-definition.ts'
import type { Ports } from '../chain/ports.ts'
import type { BlockFacts } from '../corefile/directive.ts'
import type { WatchedResource } from '../kube/cluster-view.ts'
import type { Eventually, Outcome } from '../message/outcome.ts'
import type { Query } from '../message/query.ts'
import type { PluginCluster } from './plugin-cluster.ts'
import { type PluginWatch, resolveWatchedResources } from './watched-kinds.ts'

/** A plugin as its author writes it. `C` is what `configure` returns and `create` receives. */
export interface PluginSpec<C> {
  /** The directive that enables the plugin in a server block. */
  readonly name: string
  /** The plugin that this one precedes. With the default, `cache`, it sees every query that the `acl` plugin allows. */
  readonly before?: string
  /** One sentence about what it does. */
  readonly summary?: string
  /** Its arguments as documentation shows them, such as `ZONE...`. */
  readonly syntax?: string
  /** How many arguments the directive takes. The default is any number. */
  readonly args?: Arity
  /** The properties allowed in the directive's block. Without this, any line is allowed. */
  readonly properties?: { readonly [name: string]: Arity & Partial<PropertySpec> }
  /** Reads the directives of one server block. To reject the Corefile, call `input.fail` or throw. */
  configure?(input: ConfigureInput): C
  /** The Kubernetes resource kinds that it reads through `ports.cluster` in `create`. Only these are watched. */
  readonly watch?: readonly PluginWatch[] | ((config: C) => readonly PluginWatch[])
  /**
   * Another cluster to read. The default is that of the `kubernetes` plugin, or else the one that the server runs in.
   */
  kubeconfig?(config: C): { readonly file: string; readonly context?: string } | undefined
  /** Starts the plugin for one server block. It is called again at each reload. */
  create(config: C, ports: PluginPorts & { readonly cluster: PluginCluster }, block: BlockFacts): PluginHandler
}

/**
 * The I/O functions that a plugin receives ("ports" does not mean network ports). A plugin that does no other I/O works
 * the same in the daemon, in tests and in the CLI.
 */
export type PluginPorts = Pick<
  Ports,
  'nowMs' | 'random' | 'log' | 'schedule' | 'readFile' | 'fileStamp' | 'resolveHost'
>

/** What a plugin can do while it handles a query: call the later plugins, or resolve another name. */
export type PluginContext = Pick<Context, 'next' | 'lookup' | 'metadata'>

/**
 * A running plugin. Two optional methods let the server resend stored responses without calling `handle`. `ignores`
 * reports that the plugin passes a query on unchanged. `treatsAlike` reports that it handles all names below a suffix
 * in the same way.
 */
export interface PluginHandler extends Pick<Plugin, 'isReady' | 'close' | 'ignores' | 'treatsAlike'> {
  /**
   * Answers a query or passes it on. The client gets SERVFAIL if it throws, returns an invalid result or takes over
   * 5 s. That deadline is extended, up to five times, while it waits for `context.next` or `context.lookup`.
   */
  handle(query: Query, context: PluginContext): Eventually<Outcome>
}

/** Returns the API resources that the plugin's `watch` lists. Throws if `watch` is invalid. */
export function watchedResources<C>(spec: PluginSpec<C>, config: C): readonly WatchedResource[] {
  return resolveWatchedResources(resolveWatchOption(spec, config))
}

/** Returns the list in `watch`, which may be given as a function of the configuration. */
export function resolveWatchOption<C>({ watch = [] }: PluginSpec<C>, config: C): readonly PluginWatch[] {
  return typeof watch === 'function' ? watch(config) : watch
}
