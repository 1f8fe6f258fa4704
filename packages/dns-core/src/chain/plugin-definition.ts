// How a built-in plugin is declared. A `PluginDefinition` describes and parses a Corefile directive, and creates the
// `Plugin` (plugin.ts) that handles queries.

import type { BlockFacts, Directive, DirectiveToken } from '../corefile/directive.ts'
import type { ClusterAccess } from '../kube/cluster-view.ts'
import type { Plugin } from './plugin.ts'
import type { Ports } from './ports.ts'

/** The minimum and maximum number of arguments of a directive or property. */
export interface Arity {
  readonly min: number
  readonly max: number
}

/**
 * A property, which is a line in the block of a directive, such as `prefetch 10` in `cache { … }`. The reference
 * documentation is generated from these.
 */
export interface PropertySpec extends Arity {
  readonly syntax: string
  readonly summary: string
  /**
   * COMPAT: set where CoreDNS reads an extra argument as the name of the next property. The error is then "unknown
   * property" instead of "wrong argument count".
   */
  readonly readsExtraArgumentAsProperty?: boolean
}

/** What a plugin's `configure` receives. If it reports a problem, its result is not used. */
export interface ConfigureInput {
  /** The plugin's directives in one server block, in file order, already checked against its `PluginDefinition`. */
  readonly directives: readonly Directive[]
  /** The server block that contains the directives. */
  readonly block: BlockFacts
  /** Reports a problem at a token: `plugin/NAME: FILE:LINE - Error during parsing: TEXT`. */
  fail(text: string, at: DirectiveToken): void
  /** Reports a problem without a file position: `plugin/NAME: TEXT`. */
  failPlain(text: string): void
}

/** A plugin's directive, configuration parser and constructor. `C` is the type of its parsed configuration. */
export interface PluginDefinition<C> {
  readonly name: string
  /** For a plugin that is not built in: the plugin that it runs before. */
  readonly before?: string
  readonly summary: string
  /** Arguments as documentation shows them: `[ZONES...]`. */
  readonly syntax: string
  readonly args: Arity
  /**
   * The properties allowed in the block. `undefined` if its lines have another syntax, as in hosts, acl and rewrite.
   */
  readonly properties: { readonly [name: string]: PropertySpec } | undefined
  /** Whether `configure` validates the lines of the block itself. They are then not checked against `properties`. */
  readonly checksItself?: boolean
  /** COMPAT: whether `ConfigureInput.fail` omits the file position too, as some CoreDNS plugins never print one. */
  readonly hasPlainProblems?: boolean
  /** The error message for an unknown property, with `%` for its name. The default is `unknown property '%'`. */
  readonly unknownProperty?: string
  /** Whether a block after the directive is rejected, even an empty one. */
  readonly takesNoBlock?: boolean
  /** Whether the directive may appear only once in a server block. */
  readonly isOnce?: boolean
  configure(input: ConfigureInput): C
  /**
   * Returns the cluster whose objects the plugin will watch (`Ports.watchObjects`), if any, so that the server process
   * can connect to it first.
   */
  connection?(config: C): Pick<ClusterAccess, 'kubeconfig'> | undefined
  /** Creates the plugin. `ports` is its interface to I/O, such as the clock, files, upstreams and the API server. */
  create(config: C, ports: Ports, block: BlockFacts): Plugin
}

/**
 * Declares a built-in plugin. It returns its argument, and exists only to infer the type of the configuration.
 *
 * The example does not call this function. It shows a custom plugin, which is declared with the simpler function of the
 * same name that the package exports (extension/define-plugin.ts).
 *
 * @example
 * ```ts
 * import { definePlugin, pluginKit as dns } from '@kubewire/dns-core'
 *
 * const mail = definePlugin({
 *   name: 'mail',
 *   create: () => ({
 *     handle({ name, type }) {
 *       if (type !== dns.rrType.MX) return dns.next
 *       return dns.reply({ answers: [{ name, type: 'MX', ttl: 30, data: { exchange: 'mail.example.org' } }] })
 *     },
 *   }),
 * })
 * ```
 */
export function definePlugin<C>(definition: PluginDefinition<C>): PluginDefinition<C> {
  return definition
}

/** A plugin definition with any configuration type. */
export type AnyPluginDefinition = PluginDefinition<unknown>
