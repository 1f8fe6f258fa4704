// Type-checks an expression such as `incidr(client_ip(), '10.0.0.0/8')` when the Corefile is loaded. The language is
// expr-lang, the Go library that CoreDNS uses, so error messages name Go types. An unknown type (`any`) is compatible
// with every type. The rules follow the expr-lang 1.17 checker, and the signatures CoreDNS 1.15 plugin/pkg/expression.

import { closures } from './builtins.ts'
import type { Expression } from './parse-expression.ts'

/** A static type. `any` means unknown, and `list T` is a list with elements of type T. */
export type ValueType = 'string' | 'int' | 'float' | 'bool' | 'nil' | 'map' | 'any' | `list ${string}`

/** The types of the variables that an expression may use. */
export type NameTypes = ReadonlyMap<string, ValueType>

/** The type of an expression, or a type error with the message of expr-lang. */
export type TypedExpression = { readonly type: ValueType } | { readonly error: string }

/** A type error. `typeOfExpression` catches it. */
class TypeCheckError extends Error {}

/** Returns the type of an expression, or its first type error. */
export function typeOfExpression(expression: Expression, names: NameTypes = new Map()): TypedExpression {
  try {
    return { type: typeOf(expression, { names, element: 'any' }) }
  } catch (cause) {
    if (cause instanceof TypeCheckError) return { error: cause.message }
    throw cause
  }
}

interface Scope {
  readonly names: NameTypes
  /** The type of `#`, which is the current list element in a call such as `any(list, # > 1)`. */
  readonly element: ValueType
}

function typeOf(expression: Expression, scope: Scope): ValueType {
  switch (expression.kind) {
    case 'value':
      return typeOfValue(expression.value)
    case 'element':
      return scope.element
    case 'name':
      return scope.names.get(expression.name) ?? 'any'
    case 'list':
      return `list ${commonType(expression.items.map((item) => typeOf(item, scope)))}`
    case 'map':
      // The values are visited only to find type errors in them.
      for (const [, value] of expression.entries) typeOf(value, scope)
      return 'map'
    case 'unary':
      return unaryType(expression.operator, typeOf(expression.operand, scope))
    case 'binary':
      return binaryType(expression.operator, typeOf(expression.left, scope), typeOf(expression.right, scope))
    case 'choice': {
      const test = typeOf(expression.test, scope)
      if (!isAssignable(test, 'bool')) throw new TypeCheckError(`non-bool expression (type ${test}) used as condition`)
      return commonType([typeOf(expression.yes, scope), typeOf(expression.no, scope)])
    }
    case 'member':
      return memberType(expression, scope)
    case 'slice':
      return typeOf(expression.object, scope)
    case 'call':
      return callType(expression.name, expression.args, scope)
  }
}

function typeOfValue(value: string | number | boolean | null): ValueType {
  if (value === null) return 'nil'
  if (typeof value === 'number') return Number.isInteger(value) ? 'int' : 'float'
  return typeof value === 'boolean' ? 'bool' : 'string'
}

function commonType(types: readonly ValueType[]): ValueType {
  const [first = 'any'] = types
  return types.every((type) => type === first) ? first : 'any'
}

function elementOf(type: ValueType): ValueType {
  return type.startsWith('list ') ? (type.slice('list '.length) as ValueType) : 'any'
}

function isAssignable(type: ValueType, ...wanted: readonly ValueType[]): boolean {
  return type === 'any' || wanted.includes('any') || wanted.includes(type)
}

function isNumber(type: ValueType): boolean {
  return isAssignable(type, 'int', 'float')
}

function unaryType(operator: string, operand: ValueType): ValueType {
  const isValid = operator === 'not' ? isAssignable(operand, 'bool') : isNumber(operand)
  if (!isValid) throw new TypeCheckError(`invalid operation: ${operator} (mismatched type ${goTypeName(operand)})`)
  return operand
}

function binaryType(operator: string, left: ValueType, right: ValueType): ValueType {
  const result = resultOf(operator, left, right)
  if (result !== undefined) return result
  throw new TypeCheckError(
    `invalid operation: ${operator} (mismatched types ${goTypeName(left)} and ${goTypeName(right)})`,
  )
}

/** Returns the result type of a binary operator, or `undefined` if it does not accept these operand types. */
function resultOf(operator: string, left: ValueType, right: ValueType): ValueType | undefined {
  const bothAre = (...wanted: readonly ValueType[]): boolean =>
    isAssignable(left, ...wanted) && isAssignable(right, ...wanted)
  switch (operator) {
    case '==':
    case '!=':
      return areComparable(left, right) ? 'bool' : undefined
    case 'or':
    case '||':
    case 'and':
    case '&&':
      return bothAre('bool') ? 'bool' : undefined
    case '<':
    case '>':
    case '<=':
    case '>=':
      return bothAre('int', 'float') || bothAre('string') ? 'bool' : undefined
    case '+':
      // If both types are `any`, this may be an addition too, so it is not known to give a string.
      if (bothAre('string') && (left === 'string' || right === 'string')) return 'string'
      return bothAre('int', 'float') ? arithmeticType(left, right) : undefined
    case '-':
    case '*':
      return bothAre('int', 'float') ? arithmeticType(left, right) : undefined
    case '/':
    case '**':
    case '^':
      return bothAre('int', 'float') ? 'float' : undefined
    case '%':
      return bothAre('int') ? 'int' : undefined
    case '..':
      return bothAre('int') ? 'list int' : undefined
    case 'matches':
    case 'contains':
    case 'startsWith':
    case 'endsWith':
      return bothAre('string') ? 'bool' : undefined
    case 'in':
      return inType(left, right)
    // The only other operator is `??`.
    default:
      return 'any'
  }
}

/** Returns the type of `left in right`, or `undefined` for invalid operands. Throws if a list cannot contain `left`. */
function inType(left: ValueType, right: ValueType): ValueType | undefined {
  if (right === 'any' || right === 'map') return 'bool'
  if (left === 'any' && right === 'string') return 'bool'
  if (!right.startsWith('list ')) return undefined
  const element = elementOf(right)
  if (areComparable(left, element)) return 'bool'
  throw new TypeCheckError(`cannot use ${goTypeName(left)} as type ${goTypeName(element)} in array`)
}

function arithmeticType(left: ValueType, right: ValueType): ValueType {
  if (left === 'any' || right === 'any') return 'any'
  return left === 'int' && right === 'int' ? 'int' : 'float'
}

function areComparable(left: ValueType, right: ValueType): boolean {
  if (left === right) return true
  if (left === 'any' || right === 'any') return true
  if (left === 'nil' || right === 'nil') return true
  if (left.startsWith('list ') && right.startsWith('list ')) return true
  return isNumber(left) && isNumber(right)
}

/** Returns the type of `object[key]` or `object.key`. */
function memberType({ object, key }: Expression & { readonly kind: 'member' }, scope: Scope): ValueType {
  const objectType = typeOf(object, scope)
  const keyType = typeOf(key, scope)
  if (objectType === 'any' || objectType === 'map' || objectType === 'nil') return 'any'
  if (objectType.startsWith('list ')) {
    if (isAssignable(keyType, 'int')) return elementOf(objectType)
    throw new TypeCheckError(`array elements can only be selected using an integer (got ${goTypeName(keyType)})`)
  }
  throw new TypeCheckError(`type ${objectType}[${goTypeName(keyType)}] is undefined`)
}

interface Signature {
  /** The parameter types. If absent, any arguments are accepted. */
  readonly parameters?: readonly ValueType[]
  readonly returns: ValueType
}

/** The function signatures. A function that is not listed accepts any arguments and returns `any`. */
const signatures: ReadonlyMap<string, Signature> = new Map<string, Signature>([
  ['incidr', { parameters: ['string', 'string'], returns: 'bool' }],
  ['metadata', { parameters: ['string'], returns: 'string' }],
  ['group', { parameters: ['any'], returns: 'string' }],
  ['do', { parameters: [], returns: 'bool' }],
  ...withSignature(['type', 'name', 'class', 'proto', 'client_ip', 'port', 'server_ip', 'server_port'], {
    parameters: [],
    returns: 'string',
  }),
  ...withSignature(['size', 'id', 'opcode', 'bufsize'], { parameters: [], returns: 'int' }),
  ...withSignature(['lower', 'upper', 'trim', 'trimPrefix', 'trimSuffix', 'replace', 'repeat', 'join', 'string'], {
    returns: 'string',
  }),
  ...withSignature(['len', 'indexOf', 'lastIndexOf', 'int', 'count', 'findIndex'], { returns: 'int' }),
  ...withSignature(['hasPrefix', 'hasSuffix', 'all', 'any', 'none', 'one'], { returns: 'bool' }),
  ...withSignature(['split', 'splitAfter'], { returns: 'list string' }),
  ['float', { returns: 'float' }],
])

function withSignature(names: readonly string[], signature: Signature): (readonly [string, Signature])[] {
  return names.map((name) => [name, signature] as const)
}

function callType(name: string, args: readonly Expression[], scope: Scope): ValueType {
  const types = argumentTypes(name, args, scope)
  const { parameters, returns }: Signature = signatures.get(name) ?? { returns: 'any' }
  if (parameters !== undefined) checkArguments(name, types, parameters)
  return returns
}

function argumentTypes(name: string, [first, ...others]: readonly Expression[], scope: Scope): ValueType[] {
  if (first === undefined) return []
  const firstType = typeOf(first, scope)
  // `closures` names the functions that evaluate an argument for each element of a list, as in `any(list, # > 1)`.
  // There, `#` has the element type of the first argument.
  const othersScope = closures.has(name) ? { ...scope, element: elementOf(firstType) } : scope
  return [firstType, ...others.map((arg) => typeOf(arg, othersScope))]
}

function checkArguments(name: string, types: readonly ValueType[], parameters: readonly ValueType[]): void {
  if (types.length < parameters.length) throw new TypeCheckError(`not enough arguments to call ${name}`)
  if (types.length > parameters.length) throw new TypeCheckError(`too many arguments to call ${name}`)
  for (const [index, type] of types.entries()) {
    const parameter = parameters[index] as ValueType
    if (isAssignable(type, parameter)) continue
    // The trailing space is part of expr-lang's message.
    throw new TypeCheckError(`cannot use ${goTypeName(type)} as argument (type ${parameter}) to call ${name} `)
  }
}

/** Formats a type as Go prints it, for error messages. */
function goTypeName(type: ValueType): string {
  if (type.startsWith('list ')) return `[]${elementOf(type) === 'any' ? 'interface {}' : elementOf(type)}`
  if (type === 'map') return 'map[string]interface {}'
  return type === 'float' ? 'float64' : type
}
