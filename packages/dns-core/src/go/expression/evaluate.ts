// Evaluates the Corefile expressions of the `view` and `template` plugins, such as `type() in ['A', 'AAAA']`. They are
// written in expr-lang (github.com/expr-lang/expr), the language that CoreDNS uses. Runtime errors, such as a type
// mismatch, are thrown, and the caller must catch them.

import { compileGoRegexp } from '../regexp/go-regexp.ts'
import { builtins, closures, type ExpressionValue, isMap } from './builtins.ts'
import type { Expression } from './parse-expression.ts'

/** The variables and functions that an expression can use in addition to the built-in ones. */
export interface ExpressionScope {
  readonly values: { readonly [name: string]: ExpressionValue }
  readonly functions: { readonly [name: string]: (...args: readonly ExpressionValue[]) => ExpressionValue }
}

/** Returns the first identifier that is neither built in nor accepted by `isDefined`. */
export function unknownName(expression: Expression, isDefined: (name: string) => boolean): string | undefined {
  const isKnown = (name: string): boolean => isDefined(name) || Object.hasOwn(builtins, name) || closures.has(name)
  return namesOf(expression).find((name) => !isKnown(name))
}

function namesOf(expression: Expression): string[] {
  switch (expression.kind) {
    case 'name':
      return [expression.name]
    case 'call':
      return [expression.name, ...expression.args.flatMap(namesOf)]
    case 'list':
      return expression.items.flatMap(namesOf)
    case 'map':
      return expression.entries.flatMap(([key, value]) => [...namesOf(key), ...namesOf(value)])
    case 'unary':
      return namesOf(expression.operand)
    case 'binary':
      return [...namesOf(expression.left), ...namesOf(expression.right)]
    case 'choice':
      return [expression.test, expression.yes, expression.no].flatMap(namesOf)
    case 'member':
      return [...namesOf(expression.object), ...namesOf(expression.key)]
    case 'slice':
      return [expression.object, expression.from, expression.to].flatMap((part) => (part ? namesOf(part) : []))
    case 'value':
    case 'element':
      return []
  }
}

/**
 * Evaluates an expression, and throws on a runtime error. An unknown variable evaluates to `null`. `element` is the
 * value of `#`, which stands for the current list item in a call such as `any(list, # > 1)`.
 */
export function evaluate(expression: Expression, scope: ExpressionScope, element?: ExpressionValue): ExpressionValue {
  const evaluateChild = (inner: Expression): ExpressionValue => evaluate(inner, scope, element)
  switch (expression.kind) {
    case 'value':
      return expression.value
    case 'element':
      return element ?? null
    case 'name':
      return Object.hasOwn(scope.values, expression.name) ? (scope.values[expression.name] ?? null) : null
    case 'list':
      return expression.items.map(evaluateChild)
    case 'map':
      return Object.fromEntries(
        expression.entries.map(([key, item]) => [String(evaluateChild(key)), evaluateChild(item)]),
      )
    case 'unary':
      return expression.operator === 'not'
        ? !asBoolean(evaluateChild(expression.operand))
        : applySign(expression.operator, evaluateChild(expression.operand))
    case 'binary':
      return binary(
        expression.operator,
        () => evaluateChild(expression.left),
        () => evaluateChild(expression.right),
      )
    case 'choice':
      return evaluateChild(asBoolean(evaluateChild(expression.test)) ? expression.yes : expression.no)
    case 'member':
      return memberOf(evaluateChild(expression.object), evaluateChild(expression.key), expression.isOptional)
    case 'slice':
      return sliceOf(
        evaluateChild(expression.object),
        expression.from && evaluateChild(expression.from),
        expression.to && evaluateChild(expression.to),
      )
    case 'call':
      return call(expression, scope, element)
  }
}

function call(
  { name, args }: Extract<Expression, { kind: 'call' }>,
  scope: ExpressionScope,
  element: ExpressionValue | undefined,
): ExpressionValue {
  const scopeFunction = Object.hasOwn(scope.functions, name) ? scope.functions[name] : undefined
  if (scopeFunction !== undefined) return scopeFunction(...args.map((arg) => evaluate(arg, scope, element)))
  // `closures` holds the built-in functions, such as `any`, that evaluate their second argument for each list item.
  const listFunction = closures.get(name)
  if (listFunction !== undefined) {
    const [list, body] = args
    const items = list === undefined ? null : evaluate(list, scope, element)
    if (!Array.isArray(items)) throw new Error(`builtin ${name} takes only array`)
    return listFunction(items, (item) => (body === undefined ? item : evaluate(body, scope, item)))
  }
  const builtin = Object.hasOwn(builtins, name) ? builtins[name] : undefined
  if (builtin === undefined) throw new Error(`unknown name ${name}`)
  return builtin(...args.map((arg) => evaluate(arg, scope, element)))
}

function asBoolean(value: ExpressionValue): boolean {
  if (typeof value !== 'boolean') throw new Error('expected a boolean')
  return value
}

function applySign(operator: string, value: ExpressionValue): number {
  if (typeof value !== 'number') throw new Error(`invalid operation: ${operator} (mismatched type)`)
  return operator === '-' ? -value : value
}

/** Applies a binary operator. The operands are functions, so that `||`, `&&` and `??` can skip the right one. */
function binary(operator: string, left: () => ExpressionValue, right: () => ExpressionValue): ExpressionValue {
  switch (operator) {
    case '||':
    case 'or':
      return asBoolean(left()) || asBoolean(right())
    case '&&':
    case 'and':
      return asBoolean(left()) && asBoolean(right())
    case '??':
      return left() ?? right()
  }
  const [a, b] = [left(), right()]
  switch (operator) {
    case '==':
      return isEqual(a, b)
    case '!=':
      return !isEqual(a, b)
    case 'in':
      if (Array.isArray(b)) return b.some((item) => isEqual(a, item))
      return isMap(b) && Object.hasOwn(b, String(a))
  }
  if (typeof a === 'string' && typeof b === 'string') return applyToStrings(operator, a, b)
  if (typeof a === 'number' && typeof b === 'number') return applyToNumbers(operator, a, b)
  throw new Error(`invalid operation: ${operator} (mismatched types)`)
}

function applyToStrings(operator: string, a: string, b: string): boolean | string {
  switch (operator) {
    case '+':
      return a + b
    case '<':
      return a < b
    case '>':
      return a > b
    case '<=':
      return a <= b
    case '>=':
      return a >= b
    case 'contains':
      return a.includes(b)
    case 'startsWith':
      return a.startsWith(b)
    case 'endsWith':
      return a.endsWith(b)
    case 'matches': {
      const pattern = compiledPattern(b)
      if ('error' in pattern) throw new Error(pattern.error)
      return pattern.test(a)
    }
    default:
      throw new Error(`invalid operation: ${operator} (mismatched types string and string)`)
  }
}

/**
 * Caches compiled patterns, because compiling costs far more than matching. Its size is bounded, because a pattern can
 * be built from the data of a DNS query.
 */
const patterns = new Map<string, ReturnType<typeof compileGoRegexp>>()
const maxPatterns = 64

function compiledPattern(text: string): ReturnType<typeof compileGoRegexp> {
  const pattern = patterns.get(text) ?? compileGoRegexp(text)
  if (patterns.size > maxPatterns) patterns.clear()
  patterns.set(text, pattern)
  return pattern
}

/** Limits `b - a` in a range `a..b`, because the range is built as an array in memory. */
const maxRangeLength = 1e6

function applyToNumbers(operator: string, a: number, b: number): ExpressionValue {
  switch (operator) {
    case '<':
      return a < b
    case '>':
      return a > b
    case '<=':
      return a <= b
    case '>=':
      return a >= b
    case '+':
      return a + b
    case '-':
      return a - b
    case '*':
      return a * b
    case '/':
      return a / b
    case '%':
      if (b === 0) throw new Error('integer divide by zero')
      return a % b
    case '**':
    case '^':
      return a ** b
    case '..':
      if (b - a > maxRangeLength) throw new Error('memory budget exceeded')
      return Array.from({ length: Math.max(0, b - a + 1) }, (_, i) => a + i)
    default:
      throw new Error(`invalid operation: ${operator} (mismatched types int and int)`)
  }
}

/** Compares lists item by item, and maps regardless of key order. Unlike in `deepEqual`, 0 equals -0. */
function isEqual(a: ExpressionValue, b: ExpressionValue): boolean {
  if (Array.isArray(a) && Array.isArray(b)) return a.length === b.length && a.every((item, i) => isEqual(item, b[i]))
  if (!isMap(a) || !isMap(b)) return a === b
  const entries = Object.entries(a)
  return (
    entries.length === Object.keys(b).length &&
    entries.every(([key, item]) => Object.hasOwn(b, key) && isEqual(item, b[key] ?? null))
  )
}

/** Evaluates `object[key]` or `object.key`. `isOptional` is true for `object?.key`. */
function memberOf(object: ExpressionValue, key: ExpressionValue, isOptional: boolean): ExpressionValue {
  if (Array.isArray(object) && typeof key === 'number') {
    const item = object.at(key)
    if (item === undefined) throw new Error(`index out of range: ${key} (array length is ${object.length})`)
    return item
  }
  if (isMap(object)) return Object.hasOwn(object, String(key)) ? (object[String(key)] ?? null) : null
  if (isOptional && object === null) return null
  throw new Error(`cannot fetch ${String(key)}`)
}

function sliceOf(
  object: ExpressionValue,
  from: ExpressionValue | undefined,
  to: ExpressionValue | undefined,
): ExpressionValue {
  const ends = [from, to].map((end) => (typeof end === 'number' ? end : undefined))
  if (typeof object === 'string' || Array.isArray(object)) return object.slice(...ends)
  throw new Error('cannot slice')
}
