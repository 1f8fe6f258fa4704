// Validates a Corefile and turns each server block into a *plan*, from which `createDnsServer` starts it. A plan has
// the block's keys, which are the addresses before its opening brace, such as `example.org:53` or `tls://.`. It also
// has the block's configured plugins in chain order: the fixed order in which they run, whatever the Corefile's order.

import { nearestWord, type Problem } from '@kubewire/kube-model'
import type { AnyPluginDefinition } from '../chain/plugin-definition.ts'
import { corefileProblem, pluginProblem } from '../corefile/corefile-problem.ts'
import type { BlockFacts, BlockKey, CorefileBlock, Directive, DirectiveToken } from '../corefile/directive.ts'
import { type Corefile, type CorefileSurroundings, parseCorefile } from '../corefile/parse.ts'
import { parseBlockKey } from '../corefile/zones.ts'
import { unsupportedPlugins } from '../plugins/registry.ts'
import { checkDirectives, hintText } from './check-directives.ts'
import { orderPlugins } from './order-plugins.ts'

/** One plugin of a block with its configuration. */
export interface PlannedPlugin {
  readonly definition: AnyPluginDefinition
  readonly config: unknown
}

/** A checked server block, ready for `createDnsServer`. */
export interface ServerPlan {
  /** The block's zones, addresses and directive names. */
  readonly facts: BlockFacts
  /** The block's plugins in chain order. */
  readonly plugins: readonly PlannedPlugin[]
  /** The addresses of the `bind` directive. An empty list means all addresses. */
  readonly bind: readonly string[]
  /** The block's keys and tokens without whitespace and comments, to detect whether the configuration has changed. */
  readonly source: readonly unknown[]
}

/** The plans of a Corefile and its problems. Do not use the plans if a problem has the severity `error`. */
export interface ServerPlans {
  readonly value: readonly ServerPlan[]
  readonly problems: readonly Problem[]
}

/** The settings for reading a Corefile with `serverPlans`. */
export interface PlanOptions {
  readonly fileName: string
  /** The base directory of relative paths. */
  readonly root: string
  /** The port of block keys that specify none (`-dns.port`), normally 53. */
  readonly defaultPort: number
  /** Provides the environment variables and imported files that the Corefile uses. Pass `noSurroundings` for none. */
  readonly surroundings: CorefileSurroundings
  /** Your own plugins, made with `definePlugin`. */
  readonly plugins?: readonly AnyPluginDefinition[] | undefined
}

/**
 * Parses and validates a Corefile, and returns a plan for each server block. Problems have the codes
 * `DNS_COREFILE_SYNTAX`, `DNS_UNKNOWN_DIRECTIVE`, `DNS_BLOCK_KEY` and `DNS_PLUGIN_CONFIG`. A syntax error yields no
 * plans. After other problems, the remaining blocks are still planned.
 *
 * @throws Error if one of `options.plugins` has a name that is already used, or names an unknown plugin in `before`
 * @see CoreDNS core/dnsserver/register.go for keys, each plugin's setup.go for messages
 */
export function serverPlans(text: string, options: PlanOptions): ServerPlans {
  const corefile: Corefile = parseCorefile(text, options.fileName, options.surroundings)
  const problems: Problem[] = [...corefile.problems]
  if (problems.length > 0) return { value: [], problems }
  // All available plugins, built-in and custom, in chain order.
  const registry = orderPlugins(options.plugins ?? [])
  const value = corefile.blocks.map((block) => planBlock(block, options, registry, problems))
  problems.push(...overlapProblems(value))
  return { value, problems }
}

function planBlock(
  block: CorefileBlock,
  options: PlanOptions,
  registry: readonly AnyPluginDefinition[],
  problems: Problem[],
): ServerPlan {
  const keys = block.keys.flatMap((token) => keysOf(token, options.defaultPort, problems))
  const root = block.directives.find((d) => d.name.text === 'root')?.args[0]?.text
  const blockInfo: BlockFacts = {
    zones: [...new Set(keys.map((key) => key.zone))],
    keys,
    directives: block.directives.map((d) => d.name.text),
    root: root ?? options.root,
    defaultPort: options.defaultPort,
  }
  problems.push(...block.directives.flatMap((directive) => unknownDirective(directive, registry)))
  const plugins = registry.flatMap((definition): PlannedPlugin[] => {
    const directives = block.directives.filter((d) => d.name.text === definition.name)
    if (directives.length === 0) return []
    return [{ definition, config: configure(definition, directives, blockInfo, problems) }]
  })
  const source = [block.keys.map((key) => key.text), block.directives.map(tokensOf)]
  return { facts: blockInfo, plugins, bind: bindOf(plugins), source }
}

/** Parses one key. It can yield several, because a CIDR may cover several reverse zones. */
function keysOf(token: DirectiveToken, defaultPort: number, problems: Problem[]): readonly BlockKey[] {
  const parsed = parseBlockKey(token.text, defaultPort)
  if ('error' in parsed) {
    problems.push(corefileProblem(parsed.error, token, 'DNS_BLOCK_KEY'))
    return []
  }
  for (const { scheme } of parsed) {
    if (scheme === 'dns' || scheme === 'tls' || scheme === 'https') continue
    problems.push(corefileProblem(`transport '${scheme}://' is known but not supported`, token, 'DNS_BLOCK_KEY'))
  }
  return parsed
}

/** Returns a plugin's configuration, or `undefined` if its directives are malformed. Errors are added to `problems`. */
function configure(
  definition: AnyPluginDefinition,
  directives: readonly Directive[],
  block: BlockFacts,
  problems: Problem[],
): unknown {
  const directiveProblems = checkDirectives(definition, directives)
  problems.push(...directiveProblems)
  if (directiveProblems.length > 0) return undefined
  return definition.configure({
    directives,
    block,
    // `fail` reports an error at a file position, and `failPlain` without one. Some CoreDNS plugins never print a
    // position, so `fail` omits it too for a plugin with `hasPlainProblems`.
    fail: (text, at) =>
      void problems.push(pluginProblem(definition.name, text, definition.hasPlainProblems === true ? undefined : at)),
    failPlain: (text) => void problems.push(pluginProblem(definition.name, text)),
  })
}

/** Returns a problem if the directive names no available plugin, or else an empty list. */
function unknownDirective({ name }: Directive, registry: readonly AnyPluginDefinition[]): Problem[] {
  const pluginNames = registry.map((definition) => definition.name)
  if (pluginNames.includes(name.text)) return []
  if (unsupportedPlugins.includes(name.text))
    return [corefileProblem(`plugin '${name.text}' is known but not supported`, name, 'DNS_UNKNOWN_DIRECTIVE')]
  // CoreDNS 1.5 replaced `proxy`, which many older examples still use.
  const suggestion = name.text === 'proxy' ? 'forward' : nearestWord(name.text, pluginNames)
  const text = `Unknown directive '${name.text}'${hintText(suggestion)}`
  return [
    {
      ...corefileProblem(text, name, 'DNS_UNKNOWN_DIRECTIVE'),
      reason: suggestion === undefined ? 'NoSuchPlugin' : 'Misspelt',
    },
  ]
}

function tokensOf({ name, args, block }: Directive): unknown {
  return [name.text, args.map((arg) => arg.text), (block ?? []).map(tokensOf)]
}

function bindOf(plugins: readonly PlannedPlugin[]): readonly string[] {
  const config = plugins.find(({ definition }) => definition.name === 'bind')?.config
  return (config as { readonly addresses?: readonly string[] } | undefined)?.addresses ?? []
}

/** An empty `bind` list means all addresses, and so overlaps with any other. */
function bindsOverlap(a: readonly string[], b: readonly string[]): boolean {
  if (a.length === 0 || b.length === 0) return true
  return a.some((address) => b.includes(address))
}

/**
 * Reports each zone that is defined twice with the same port and transport on overlapping addresses. A block with a
 * `view` serves only the queries that match it, so it may share its zone with any other block.
 */
function overlapProblems(plans: readonly ServerPlan[]): Problem[] {
  const bindsByKey = new Map<string, readonly string[][]>()
  const problems: Problem[] = []
  for (const plan of plans) {
    const hasView = plan.facts.directives.includes('view')
    const blockKeys = new Set<string>()
    for (const { scheme, zone, port } of plan.facts.keys) {
      const key = `${scheme}://${zone}:${port}`
      const earlierBinds = bindsByKey.get(key) ?? []
      const isAlreadyDefined = blockKeys.has(key) || earlierBinds.some((bind) => bindsOverlap(bind, plan.bind))
      if (isAlreadyDefined && !hasView) {
        const object = { kind: 'Corefile', name: key }
        const message = `cannot serve ${key} - it is already defined`
        const fallback = 'the configuration is not used'
        problems.push({ code: 'DNS_BLOCK_KEY', severity: 'error', object, path: '', message, fallback })
      }
      blockKeys.add(key)
      // A block with a view is not recorded, so that it does not conflict with later blocks.
      if (!hasView) bindsByKey.set(key, [...earlierBinds, [...plan.bind]])
    }
  }
  return problems
}
