// The `errors` plugin: logs the errors of later plugins. Errors that match a `consolidate` pattern are counted, and
// logged as one summary for each period.
//
// `input.fail` rejects the Corefile but does not throw, so parsing continues with placeholder values. `ports` gives the
// plugin its log and timers. `whenReady` is `then` for a value that may not be a promise.

import { printGoDuration as goDuration } from '@kubewire/kube-model'
import { noArguments, optionalArgument } from '../chain/arity.ts'
import type { Plugin } from '../chain/plugin.ts'
import { type ConfigureInput, definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import type { Ports } from '../chain/ports.ts'
import type { Directive } from '../corefile/directive.ts'
import { compileGoRegexp, type GoRegexp, mustCompile } from '../go/regexp/go-regexp.ts'
import { foldName } from '../message/name.ts'
import { whenReady } from '../message/outcome.ts'
import { rcode, typeName } from '../message/record-types.ts'
import { durationArgument } from './shared/zone-arguments.ts'

/** One `consolidate` line. */
interface ConsolidateRule {
  readonly periodMs: number
  readonly pattern: GoRegexp
  /** The pattern as written in the Corefile. */
  readonly text: string
  readonly level: 'warning' | 'error' | 'info' | 'debug'
  /** `show_first`: the first error of each period is also logged in full. */
  readonly showsFirst: boolean
}

interface ErrorsConfig {
  readonly consolidations: readonly ConsolidateRule[]
}

export const errors: PluginDefinition<ErrorsConfig> = definePlugin({
  name: 'errors',
  summary: 'Logs failures of later plugins.',
  syntax: '[stdout]',
  args: optionalArgument,
  properties: {
    stacktrace: { ...noArguments, syntax: '', summary: 'Accepted and ignored.' },
    consolidate: {
      min: 2,
      max: 4,
      syntax: 'DURATION REGEX [LEVEL] [show_first]',
      summary: 'Counts matching errors and logs one line for each period.',
    },
  },
  // The directive may appear only once in a server block (`isOnce`), and `configure` validates its lines
  // (`checksItself`).
  isOnce: true,
  checksItself: true,
  configure(input) {
    const consolidations: ConsolidateRule[] = []
    for (const directive of input.directives) {
      const [target] = directive.args
      if (target !== undefined && target.text !== 'stdout') {
        input.fail(`invalid log file: ${target.text}`, target)
      }
      for (const line of directive.block ?? []) {
        if (line.name.text === 'consolidate') consolidations.push(parseRule(input, line))
        else checkOtherLine(input, line)
      }
    }
    return { consolidations }
  },
  create: ({ consolidations }, ports) => createErrors(consolidations, ports),
})

/** Rejects any line but a bare `stacktrace`. For `stacktrace foo`, the unknown property is `foo`. */
function checkOtherLine(input: ConfigureInput, line: Directive): void {
  const unknownToken = line.name.text === 'stacktrace' ? line.args[0] : line.name
  if (unknownToken === undefined) return
  const { text } = unknownToken
  // COMPAT: CoreDNS reports an unknown property in the format of a syntax error (plugin/errors/setup.go).
  input.fail(`Syntax error: Unexpected token '${text}', expecting 'Unknown field ${text}'`, unknownToken)
}

const levels = ['warning', 'error', 'info', 'debug'] as const

/** Parses `consolidate DURATION REGEX [LEVEL] [show_first]`. */
function parseRule(input: ConfigureInput, line: Directive): ConsolidateRule {
  const [period, expression, ...options] = line.args
  if (expression === undefined || options.length > 2) {
    const { text } = line.args[line.args.length - 1] ?? line.name
    input.fail(`Wrong argument count or unexpected line ending after '${text}'`, line.end)
  }
  const pattern = compileGoRegexp(expression?.text ?? '')
  if ('error' in pattern) input.fail(pattern.error, line.end)
  const { level, showsFirst } = parseOptions(input, line, options)
  const periodMs = durationArgument(input, period) ?? 0
  // After a compile error, which was reported above, the pattern is only a placeholder.
  const compiled = 'error' in pattern ? mustCompile('$^') : pattern
  return { periodMs, pattern: compiled, text: expression?.text ?? '', level, showsFirst }
}

/** Parses the `[LEVEL] [show_first]` that end a `consolidate` line. */
function parseOptions(
  input: ConfigureInput,
  line: Directive,
  options: Directive['args'],
): Pick<ConsolidateRule, 'level' | 'showsFirst'> {
  let level: ConsolidateRule['level'] | undefined
  let showsFirst = false
  for (const { text } of options) {
    const matchedLevel = levels.find((levelName) => levelName === text)
    if (matchedLevel !== undefined) {
      if (level !== undefined) input.fail('multiple log levels specified in consolidate', line.end)
      else if (showsFirst) input.fail('log level must come before show_first in consolidate', line.end)
      level = matchedLevel
    } else if (text === 'show_first') showsFirst = true
    else input.fail(`unknown option in consolidate: ${text}`, line.end)
  }
  return { level: level ?? 'error', showsFirst }
}

function createErrors(consolidations: readonly ConsolidateRule[], ports: Ports): Plugin {
  // The running period of each rule: its number of errors, and the function that cancels the timer of its summary.
  const periods = new Map<ConsolidateRule, { count: number; readonly cancelTimer: () => void }>()
  const summarize = (rule: ConsolidateRule): void => {
    const count = periods.get(rule)?.count ?? 0
    periods.delete(rule)
    // Skip the summary if the period's only error has already been logged in full.
    const loggedCount = rule.showsFirst ? 1 : 0
    if (count <= loggedCount) return
    ports.log(
      rule.level,
      `plugin/errors: ${count} errors like '${rule.text}' occurred in last ${goDuration(rule.periodMs)}`,
    )
  }
  /** Counts an error, and returns the level to log it at, or `undefined` if it will only appear in a summary. */
  const countError = (error: string): ConsolidateRule['level'] | undefined => {
    const rule = consolidations.find(({ pattern }) => pattern.test(error))
    if (rule === undefined) return 'error'
    const period = periods.get(rule)
    if (period !== undefined) {
      period.count++
      return undefined
    }
    // Only the first error of a period starts the timer, and only it may be logged in full.
    periods.set(rule, { count: 1, cancelTimer: ports.schedule(rule.periodMs, () => summarize(rule)) })
    return rule.showsFirst ? rule.level : undefined
  }
  return {
    handle(query, context) {
      return whenReady(context.next(query), (outcome) => {
        // The `rewrite` plugin can turn a failure into a reply. It then leaves the error in `answeredBy.error`.
        const error = outcome.kind === 'fail' ? outcome.error : context.answeredBy.error
        if (error === undefined) return outcome
        const level = countError(error)
        // COMPAT: log the question as `rewrite` modified it, and log code 0 (NOERROR) for a failure that became a
        // reply.
        const { name, type } = context.answeredBy.rewritten ?? query
        const code = outcome.kind === 'fail' ? outcome.rcode : rcode.NOERROR
        const queryText = `${code} ${foldName(name)} ${typeName(type)}`
        if (level !== undefined) ports.log(level, `plugin/errors: ${queryText}: ${error}`)
        return outcome
      })
    },
    // These four members let the server optimize. The plugin changes no answer (`isTransparent`), so the server may
    // resend stored responses without calling it. It always calls the next plugin (`isWrapper`), does not need the
    // records decoded (`acceptsEncoded`), and treats all names the same (`treatsAlike`).
    isTransparent: true,
    isWrapper: true,
    acceptsEncoded: true,
    treatsAlike: () => true,
    close() {
      for (const [rule, { cancelTimer }] of [...periods]) {
        cancelTimer()
        summarize(rule)
      }
    },
  }
}
