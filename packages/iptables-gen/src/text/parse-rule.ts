// Parses the arguments of one iptables rule into matches and a target. It accepts both iptables-save output and
// iptables-restore input. An unsupported match or target is returned with the kind `opaque` and its unparsed arguments,
// so the rules of any program can be read.
//
// The arguments are first sorted into three groups, and then each module and the target parse their own options. For
// `-p tcp -m tcp --dport 80 -j REJECT --reject-with tcp-reset`, the groups are:
// - the header matches, which need no `-m`: `-p tcp`
// - the modules: `tcp`, with the option `--dport 80`
// - the target: `REJECT`, with the option `--reject-with tcp-reset`

import type { MatchDefinition, RuleOption } from '../match/define.ts'
import { findMatchByHeaderOption, findMatchByModule, type Match } from '../match/registry.ts'
import { type Rule, rule } from '../ruleset/rule.ts'
import { type Target, targetDefinitionByName } from '../target/registry.ts'

/** Parses the arguments after `-A CHAIN`. `isChain` reports whether a name after `-j` is a chain, not a target. */
export function parseRuleArguments(originalArgs: readonly string[], isChain: (name: string) => boolean): Rule {
  const args = originalArgs.includes('!') ? withNegationsFirst(originalArgs) : originalArgs
  const state: ParserState = { headerMatches: [], modules: [], target: undefined }
  let i = 0
  while (i < args.length) i = readOption(args, i, state, isChain)
  const modules = state.modules.map(finishModule)
  return rule([...state.headerMatches, ...modules], state.target && finishTarget(state.target, isChain))
}

/** Moves each `!` before its option. Before version 1.4.3, iptables wrote `-s ! ADDRESS` for `! -s ADDRESS`. */
function withNegationsFirst(originalArgs: readonly string[]): readonly string[] {
  const args = [...originalArgs]
  for (const [i, arg] of originalArgs.entries())
    if (arg.startsWith('-') && originalArgs[i + 1] === '!' && /^\w/.test(originalArgs[i + 2] ?? ''))
      args.splice(i, 2, '!', arg)
  return args
}

/** A `-m` module whose options are still being read. `definition` is absent if the module is unsupported. */
interface PendingModule {
  readonly name: string
  readonly definition: MatchDefinition<Match> | undefined
  readonly options: RuleOption[]
}

interface PendingTarget {
  readonly name: string
  readonly isGoto: boolean
  /** The number of `-m` modules that precede the target. */
  readonly modulesBefore: number
  readonly options: RuleOption[]
}

interface ParserState {
  /** The "header" matches: those that need no `-m` module, such as `-s` and `-p`. */
  readonly headerMatches: Match[]
  readonly modules: PendingModule[]
  target: PendingTarget | undefined
}

const shortNameByLongOption: { readonly [name: string]: string } = {
  '--source': '-s',
  '--src': '-s',
  '--destination': '-d',
  '--dst': '-d',
  '--in-interface': '-i',
  '--out-interface': '-o',
  '--protocol': '-p',
  '--proto': '-p',
  '--match': '-m',
  '--jump': '-j',
  '--goto': '-g',
}

/** Parses the option at index `index` into `state`, and returns the index of the next option. */
function readOption(
  args: readonly string[],
  index: number,
  state: ParserState,
  isChain: (name: string) => boolean,
): number {
  const negated = args[index] === '!'
  const start = negated ? index + 1 : index
  const arg = args[start] ?? ''
  const name = shortNameByLongOption[arg] ?? arg
  if (name === '-m') {
    const module = args[start + 1] ?? ''
    state.modules.push({ name: module, definition: findMatchByModule(module), options: [] })
    return start + 2
  }
  if (name === '-j' || name === '-g') {
    state.target = {
      name: args[start + 1] ?? '',
      isGoto: name === '-g',
      modulesBefore: state.modules.length,
      options: [],
    }
    return start + 2
  }
  const headerDefinition = findMatchByHeaderOption(name)
  // The second argument is the module name, which a header match does not have.
  const match = headerDefinition?.parse([{ name, negated, values: [args[start + 1] ?? ''] }], '')
  if (match !== undefined) {
    state.headerMatches.push(match)
    return start + 2
  }
  return readModuleOrTargetOption(args, start, negated, findOrAddOptionOwner(arg, state, isChain))
}

/** Adds the option whose name is at `start` to its owner, with its values, and returns the index of the next option. */
function readModuleOrTargetOption(
  args: readonly string[],
  start: number,
  negated: boolean,
  { options, arity }: OptionOwner,
): number {
  let end = start + 1
  if (arity !== undefined) end += arity
  else while (end < args.length && !startsOption(args[end] ?? '')) end++
  options.push({ name: args[start] ?? '', negated, values: args.slice(start + 1, end) })
  return end
}

/** The module or target that an option belongs to. */
interface OptionOwner {
  /** The list to append the option to. */
  readonly options: RuleOption[]
  /** The number of values that the option takes. If it is unknown, the values extend to the next option. */
  readonly arity: number | undefined
}

/** Finds the module or target that an option belongs to. It may add a module to `state`. */
function findOrAddOptionOwner(name: string, state: ParserState, isChain: (name: string) => boolean): OptionOwner {
  const knownModule =
    findOrAddTransportModule(name, state) ??
    state.modules.findLast((module) => module.definition?.valueCountByOption[name] !== undefined)
  const target = state.target
  // An option after the target, with no `-m` in between, normally belongs to the target. But handwritten rules may put
  // match options last, as in `-p tcp -j ACCEPT --dport 80`, so a module that knows the option takes precedence.
  // `--mask` still goes to the target, because both `-j CONNMARK` and `-m recent` have an option of that name.
  const followsTarget = target !== undefined && target.modulesBefore === state.modules.length
  const isMatchOption = knownModule !== undefined && name !== '--mask'
  if (followsTarget && !isMatchOption) {
    const arity = isChain(target.name) ? undefined : targetDefinitionByName(target.name)?.valueCountByOption[name]
    return { options: target.options, arity }
  }
  // An option before any `-m`, such as `-f`, is kept in a module without a name.
  if (state.modules.length === 0) state.modules.push({ name: '', definition: undefined, options: [] })
  const { options, definition } = knownModule ?? (state.modules.at(-1) as PendingModule)
  return { options, arity: definition?.valueCountByOption[name] }
}

const transportOptions = new Set(['--dport', '--sport', '--destination-port', '--source-port', '--syn', '--tcp-flags'])

/**
 * Returns the module of the rule's protocol, such as `-m tcp`, for an option such as `--dport`. Like iptables, it adds
 * the module if the rule has only `-p tcp`. Returns `undefined` for other options, and if the protocol has no such
 * module.
 */
function findOrAddTransportModule(option: string, { headerMatches, modules }: ParserState): PendingModule | undefined {
  if (!transportOptions.has(option)) return undefined
  // After `-m multiport`, `--dport` is an abbreviation of that module's `--dports`.
  if (modules.at(-1)?.name === 'multiport' && option.endsWith('port')) return undefined
  const name = headerMatches.find((match) => match.kind === 'protocol')?.protocol ?? ''
  const definition = findMatchByModule(name)
  if (definition?.kind !== 'ports') return undefined
  if (!modules.some((module) => module.name === name)) modules.push({ name, definition, options: [] })
  return modules.findLast((module) => module.name === name)
}

function startsOption(arg: string): boolean {
  return arg === '!' || /^-{1,2}[a-zA-Z]/.test(arg)
}

function finishModule({ name, definition, options }: PendingModule): Match {
  const hasKnownOptions = options.every((option) => definition?.valueCountByOption[option.name] !== undefined)
  const match = hasKnownOptions ? definition?.parse(options, name) : undefined
  return match ?? { kind: 'opaque', module: name, words: argumentsOf(options) }
}

function finishTarget({ name, isGoto, options }: PendingTarget, isChain: (name: string) => boolean): Target {
  const definition = isGoto || isChain(name) ? undefined : targetDefinitionByName(name)
  const hasKnownOptions =
    definition !== undefined && options.every((option) => definition.valueCountByOption[option.name] !== undefined)
  const target = hasKnownOptions ? definition.parse(options, name) : undefined
  if (target !== undefined) return target
  if (isGoto) return { kind: 'jump', chain: name, isGoto: true }
  if (options.length === 0 && isChain(name)) return { kind: 'jump', chain: name }
  return { kind: 'opaque', name, words: argumentsOf(options) }
}

function argumentsOf(options: readonly RuleOption[]): string[] {
  return options.flatMap(({ name, negated, values }) => [...(negated ? ['!'] : []), name, ...values])
}
