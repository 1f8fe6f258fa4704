// Parses the daemons' command lines as Go programs do: `--a=b`, `--a b`, `-a b`, `--bool`, `--bool=false`. There are
// two dialects. In Go's `flag`, used by CoreDNS, `-conf f` and `--conf f` are the same. `pflag`, used by kube-proxy and
// ingress-nginx, has one-letter shorthands and allows flags after positional arguments. Error messages are modelled on
// those of the two Go packages.

import { type FlagValue, flagParsers } from './flag-values.ts'
import type { Problem } from './problem.ts'

/**
 * The definition of one flag: its kind of value, its default and its help text. The type is a union with one member for
 * each kind, so that `kind: 'int'`, for example, requires a number as the default.
 */
export type FlagDefinition = {
  readonly [K in keyof FlagValue]: {
    readonly kind: K
    readonly default: FlagValue[K]
    readonly help: string
    /** A one-letter alias, such as `v` for `-v`. Only the `pflag` dialect uses it. */
    readonly shorthand?: string
    /** Validates the parsed value. Returns an error message, or `undefined` if the value is valid. */
    readonly check?: (value: FlagValue[K]) => string | undefined
    /** Accepts the flag but omits it from the usage text. */
    readonly isHidden?: boolean
  }
}[keyof FlagValue]

/** Flag definitions by name, without the leading dashes. */
export interface FlagTable {
  readonly [name: string]: FlagDefinition
}

/** The parsed values of a flag table, by flag name. */
export type FlagValues<T extends FlagTable> = { readonly [N in keyof T]: FlagValue[T[N]['kind']] }

/** The result of `parseFlags`. */
export interface ParsedFlags<T extends FlagTable> {
  readonly values: FlagValues<T>
  /** The names of the flags that were validly set. This tells a default from the same value given explicitly. */
  readonly given: ReadonlySet<string>
  /** The positional arguments. */
  readonly args: readonly string[]
  /** True if `--help` or `-h` was given and the table does not define a flag of that name. */
  readonly isHelp: boolean
  /** Errors with the code `KIT_FLAG_UNKNOWN` or `KIT_FLAG_VALUE`, worded as Go prints them. */
  readonly problems: readonly Problem[]
}

/** Options of `parseFlags` and `printFlags`. */
export interface FlagOptions {
  /** The Go package whose syntax to follow. Defaults to `flag`. */
  readonly dialect?: 'flag' | 'pflag'
  /** Accepts `_` for `-` in flag names, like `WordSepNormalizeFunc` in k8s.io/component-base. Defaults to false. */
  readonly hasWordSeparators?: boolean
}

/**
 * Parses command-line arguments, without the program name, according to a table of flags. It never throws: an invalid
 * flag is reported in `problems` and ignored, and the remaining arguments are still parsed.
 *
 * @example
 * const { values } = parseFlags({ conf: { kind: 'string', default: 'Corefile', help: 'file' } }, ['-conf', 'x'])
 * values.conf // 'x'
 */
export function parseFlags<const T extends FlagTable>(
  table: T,
  argv: readonly string[],
  options: FlagOptions = {},
): ParsedFlags<T> {
  const parser = createParserState(table, options)
  const args: string[] = []
  const queue = [...argv]
  for (let arg = queue.shift(); arg !== undefined; arg = queue.shift()) {
    if (arg === '--') {
      args.push(...queue.splice(0))
    } else if (arg === '-' || !arg.startsWith('-')) {
      args.push(arg)
      // Go's `flag` package stops at the first positional argument, whereas pflag continues.
      if (parser.dialect === 'flag') args.push(...queue.splice(0))
    } else if (parser.dialect === 'pflag' && !arg.startsWith('--')) {
      readShorthands(parser, arg.slice(1), queue)
    } else {
      readLongFlag(parser, arg.replace(/^--?/, ''), queue)
    }
  }
  const { values, given, problems } = parser
  return { values: values as FlagValues<T>, given, args, isHelp: parser.isHelp, problems }
}

interface ParserState {
  readonly table: FlagTable
  readonly dialect: 'flag' | 'pflag'
  readonly hasWordSeparators: boolean
  readonly values: Record<string, unknown>
  readonly given: Set<string>
  readonly problems: Problem[]
  isHelp: boolean
}

function createParserState(table: FlagTable, options: FlagOptions): ParserState {
  return {
    table,
    dialect: options.dialect ?? 'flag',
    hasWordSeparators: options.hasWordSeparators ?? false,
    values: Object.fromEntries(Object.entries(table).map(([name, flag]) => [name, flag.default])),
    given: new Set(),
    problems: [],
    isHelp: false,
  }
}

/** Parses `name` or `name=value`. A non-boolean flag without `=` takes its value from the next argument in `queue`. */
function readLongFlag(parser: ParserState, body: string, queue: string[]): void {
  const equals = body.indexOf('=')
  const rawName = equals < 0 ? body : body.slice(0, equals)
  const inlineValue = equals < 0 ? undefined : body.slice(equals + 1)
  const name = parser.hasWordSeparators ? rawName.replaceAll('_', '-') : rawName
  const flag = flagOf(parser.table, name)
  if (flag === undefined) {
    if (name === 'help' || name === 'h') {
      parser.isHelp = true
      return
    }
    const isPflag = parser.dialect === 'pflag'
    const message = isPflag ? `unknown flag: --${name}` : `flag provided but not defined: -${name}`
    addProblem(parser, name, 'KIT_FLAG_UNKNOWN', message)
    // Skip the unknown flag's value, if it seems to have one, so that it is not taken for a positional argument.
    const isValueNext = inlineValue === undefined && queue[0] !== undefined && !queue[0].startsWith('-')
    if (isPflag && isValueNext) queue.shift()
    return
  }
  const text = inlineValue ?? (flag.kind === 'bool' ? 'true' : queue.shift())
  if (text === undefined) addProblem(parser, name, 'KIT_FLAG_VALUE', missingArgumentMessage(parser, name))
  else setFlag(parser, name, flag, text)
}

// Parses pflag shorthands: `-v5`, `-v=5`, `-v 5`, and combined boolean flags such as `-ab`.
function readShorthands(parser: ParserState, letters: string, queue: string[]): void {
  for (let rest = letters; rest !== '';) {
    const letter = rest.charAt(0)
    rest = rest.slice(1)
    // A flag with a one-letter name is its own shorthand.
    const entry = Object.entries(parser.table).find(([key, { shorthand }]) => (shorthand ?? key) === letter)
    if (entry === undefined) {
      if (letter === 'h') parser.isHelp = true
      else addProblem(parser, letter, 'KIT_FLAG_UNKNOWN', `unknown shorthand flag: '${letter}' in -${letters}`)
      return
    }
    const [name, flag] = entry
    if (flag.kind === 'bool' && !rest.startsWith('=')) {
      setFlag(parser, name, flag, 'true')
      continue
    }
    const text = rest === '' ? queue.shift() : rest.replace(/^=/, '')
    if (text !== undefined) setFlag(parser, name, flag, text)
    else addProblem(parser, name, 'KIT_FLAG_VALUE', `flag needs an argument: '${letter}' in -${letters}`)
    return
  }
}

function flagOf(table: FlagTable, name: string): FlagDefinition | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined
}

function missingArgumentMessage(parser: ParserState, name: string): string {
  return parser.dialect === 'pflag' ? `flag needs an argument: --${name}` : `flag needs an argument: -${name}`
}

function addProblem(parser: ParserState, name: string, code: string, message: string): void {
  // `Problem` is designed for Kubernetes objects. A flag takes the place of the object, without field path or fallback.
  const object = { kind: 'Flag', name }
  parser.problems.push({ code, severity: 'error', object, path: '', message, fallback: '' })
}

function setFlag(parser: ParserState, name: string, flag: FlagDefinition, text: string): void {
  // The parser gets the value of an earlier occurrence, because a repeated list flag accumulates.
  const previousValue = parser.given.has(name) ? parser.values[name] : undefined
  const result = flagParsers[flag.kind](text, previousValue)
  // TypeScript cannot tell that `check` takes the type that this flag's parser returns, hence the cast.
  const reason = result.error ?? flag.check?.(result.value as never)
  if (reason !== undefined) {
    addProblem(parser, name, 'KIT_FLAG_VALUE', invalidValueMessage(parser, name, flag, text, reason))
    return
  }
  parser.values[name] = result.value
  parser.given.add(name)
}

function invalidValueMessage(
  parser: ParserState,
  name: string,
  flag: FlagDefinition,
  text: string,
  reason: string,
): string {
  const quoted = JSON.stringify(text)
  if (parser.dialect === 'pflag') {
    const short = flag.shorthand === undefined ? '' : `-${flag.shorthand}, `
    return `invalid argument ${quoted} for "${short}--${name}" flag: ${reason}`
  }
  // Unlike pflag, Go's `flag` does not print the `strconv.ParseInt: parsing "x": ` prefix.
  const shortReason = reason.replace(/^strconv\.\w+: parsing .*: /, '')
  if (flag.kind === 'bool') return `invalid boolean value ${quoted} for -${name}: ${shortReason}`
  return `invalid value ${quoted} for flag -${name}: ${shortReason}`
}
