// Compiles one `template CLASS TYPE [ZONES...] { … }` directive of a Corefile into a `TemplateRule`, from which
// template.ts answers queries. The error messages are those of CoreDNS.

import type { ConfigureInput } from '../../chain/plugin-definition.ts'
import type { Directive, DirectiveToken } from '../../corefile/directive.ts'
import { compileGoRegexp, type GoRegexp, mustCompile } from '../../go/regexp/go-regexp.ts'
import { type CompiledGoTemplate, compileTemplate } from '../../go/template/go-template.ts'
import type { Name } from '../../message/name.ts'
import { rcode, rrClass, rrType } from '../../message/record-types.ts'
import { parseClassMnemonic, parseRcodeMnemonic, parseTypeMnemonic } from '../shared/mnemonics.ts'
import { parseIntegerOrError } from '../shared/number-arguments.ts'
import { fallthroughZones, zonesOrBlockDefault } from '../shared/zone-arguments.ts'
import { compileTemplateExpressions, type TemplateExpressions } from './template-expressions.ts'

/** The compiled template of one `answer`, `additional` or `authority` record, and its source text. */
interface RecordTemplate {
  readonly text: string
  readonly render: CompiledGoTemplate
}

/** A compiled `match` pattern and its source text. */
export interface Pattern {
  readonly text: string
  readonly compiled: GoRegexp
}

/** One template directive. */
export interface TemplateRule {
  readonly class: number
  readonly type: number
  readonly zones: readonly Name[]
  readonly patterns: readonly Pattern[]
  readonly answer: readonly RecordTemplate[]
  readonly additional: readonly RecordTemplate[]
  readonly authority: readonly RecordTemplate[]
  readonly rcode: number
  readonly extendedError?: { readonly code: number; readonly text: string }
  readonly fallthrough: readonly Name[]
  readonly expressions: TemplateExpressions
}

/** Compiles a directive. The caller has checked the names and argument counts of the lines in its block. */
export function configureRule(input: ConfigureInput, directive: Directive): TemplateRule {
  // `input.fail` reports a problem without throwing, so an invalid value is replaced with a default below.
  const [classText, typeText, ...zones] = directive.args
  const linesNamed = (name: string): Directive[] => (directive.block ?? []).filter((line) => line.name.text === name)
  const argumentsOf = (name: string): DirectiveToken[] => linesNamed(name).flatMap((line) => line.args)
  const classValue = parseClassMnemonic(classText?.text ?? '')
  if (classValue === undefined) input.fail(`invalid query class ${classText?.text}`, classText ?? directive.end)
  else if (classText !== undefined && typeText === undefined) {
    input.fail(`Wrong argument count or unexpected line ending after '${classText.text}'`, classText)
  }
  const typeValue = parseTypeMnemonic(typeText?.text ?? '')
  // CoreDNS's message says "class" although the type is invalid.
  if (typeValue === undefined && typeText !== undefined) input.fail(`invalid RR class ${typeText.text}`, typeText)
  const patterns = argumentsOf('match').map((token) => compilePattern(input, token))
  const code = argumentsOf('rcode').pop()
  const rcodeValue = code === undefined ? rcode.NOERROR : parseRcodeMnemonic(code.text)
  if (rcodeValue === undefined && code !== undefined) input.fail(`unknown rcode ${code.text}`, code)
  const ederrorLine = linesNamed('ederror').pop()
  return {
    class: classValue ?? rrClass.IN,
    type: typeValue ?? rrType.ANY,
    zones: zonesOrBlockDefault(input, zones),
    patterns: patterns.length === 0 ? [{ text: '.*', compiled: mustCompile('.*') }] : patterns,
    answer: argumentsOf('answer').map((token) => compileRecordTemplate(input, token, 'answer')),
    additional: argumentsOf('additional').map((token) => compileRecordTemplate(input, token, 'additional')),
    authority: argumentsOf('authority').map((token) => compileRecordTemplate(input, token, 'authority')),
    rcode: rcodeValue ?? rcode.NOERROR,
    ...(ederrorLine === undefined ? {} : { extendedError: readExtendedError(input, ederrorLine) }),
    fallthrough: linesNamed('fallthrough').flatMap((line) => fallthroughZones(line)),
    expressions: compileTemplateExpressions(input, directive.block ?? []),
  }
}

function readExtendedError(input: ConfigureInput, { args, end }: Directive): { code: number; text: string } {
  const [code, text] = args
  // The code is an unsigned 16-bit integer. A string result is the error message of Go's `ParseUint`.
  const parsed = parseIntegerOrError(code?.text ?? '', 'ParseUint', 16)
  if (typeof parsed === 'string') input.fail(`error parsing extended DNS error code ${code?.text}, ${parsed}`, end)
  return { code: Number(parsed), text: text?.text ?? '' }
}

function compilePattern(input: ConfigureInput, token: DirectiveToken): Pattern {
  const { text } = token
  const compiled = compileGoRegexp(text)
  if (!('error' in compiled)) return { text, compiled }
  input.fail(`could not parse regex: ${text}, ${compiled.error}`, token)
  // The error has been reported, so the pattern is only a placeholder.
  return { text, compiled: mustCompile('$^') }
}

function compileRecordTemplate(input: ConfigureInput, token: DirectiveToken, section: string): RecordTemplate {
  const render = compileTemplate(token.text)
  if (typeof render === 'function') return { text: token.text, render }
  input.fail(`could not compile template: ${token.text}, template: ${section}:1: ${render.error}`, token)
  return { text: token.text, render: () => '' }
}
