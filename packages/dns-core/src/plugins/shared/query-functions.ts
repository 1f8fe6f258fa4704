// Compiles and evaluates the expressions of the `view` and `template` plugins, such as
// `incidr(client_ip(), '10.0.0.0/8')`, and provides the functions through which they read the DNS query. The function
// names are those of CoreDNS (plugin/pkg/expression).

import { contains, parseCidr, parseIp } from '@kubewire/kube-model'
import type { MetadataLabels } from '../../chain/plugin.ts'
import type { ExpressionValue } from '../../go/expression/builtins.ts'
import { type ExpressionScope, evaluate, unknownName } from '../../go/expression/evaluate.ts'
import { type Expression, parseExpression } from '../../go/expression/parse-expression.ts'
import { type NameTypes, typeOfExpression, type ValueType } from '../../go/expression/type-of-expression.ts'
import { foldName } from '../../message/name.ts'
import { type Query, replyLimit } from '../../message/query.ts'
import { className, typeName } from '../../message/record-types.ts'

/** Returns the functions that an expression can call, bound to one query. */
export function queryFunctions(query: Query, metadata: MetadataLabels): ExpressionScope['functions'] {
  return {
    incidr: inCidr,
    // Other plugins publish metadata labels, such as `kubernetes/client-namespace`, as functions that return the value.
    metadata: (label = '') => metadata.get(String(label))?.() ?? '',
    type: () => typeName(query.type),
    name: () => foldName(query.name),
    class: () => className(query.class),
    proto: () => (query.transport === 'udp' ? 'udp' : 'tcp'),
    size: () => query.sizeBytes,
    client_ip: () => query.client.address,
    port: () => String(query.client.port),
    id: () => query.id,
    opcode: () => query.opcode,
    // The DNSSEC OK (DO) bit.
    do: () => query.edns?.dnssecOk ?? false,
    bufsize: () => replyLimit(query),
    server_ip: () => query.local.address,
    server_port: () => String(query.local.port),
  }
}

// biome-ignore format: a list of words
/** The names of the functions that `queryFunctions` returns. */
export const queryFunctionNames: ReadonlySet<string> = new Set([
  'incidr', 'metadata', 'type', 'name', 'class', 'proto', 'size', 'client_ip', 'port', 'id', 'opcode', 'do', 'bufsize',
  'server_ip', 'server_port',
])

/**
 * Parses and type-checks an expression. `extraNames` declares further names that it may use, besides the query
 * functions.
 */
export function compileExpression(
  text: string,
  extraNames: NameTypes = new Map(),
): { readonly expression: Expression; readonly type: ValueType } | { readonly error: string } {
  const parsed = parseExpression(text)
  if ('error' in parsed) return parsed
  const undefinedName = unknownName(parsed.expression, (name) => queryFunctionNames.has(name) || extraNames.has(name))
  if (undefinedName !== undefined) {
    // The position is `(LINE:COLUMN)`. The expression is treated as one line, and the first occurrence is reported.
    const column = text.search(new RegExp(`\\b${undefinedName}\\b`)) + 1
    return { error: `unknown name ${undefinedName} (1:${column})` }
  }
  const typed = typeOfExpression(parsed.expression, extraNames)
  return 'error' in typed ? typed : { ...parsed, type: typed.type }
}

/** Reports whether an expression evaluates to `true`. A runtime error counts as false. */
export function evaluatesToTrue(expression: Expression, scope: ExpressionScope): boolean {
  try {
    return evaluate(expression, scope) === true
  } catch {
    return false
  }
}

function inCidr(address: ExpressionValue = '', prefix: ExpressionValue = ''): boolean {
  const ip = parseIp(String(address))
  if (ip === undefined) throw new Error('first argument is not an IP address')
  const cidr = parseCidr(String(prefix))
  if (cidr === undefined) throw new Error(`invalid CIDR address: ${String(prefix)}`)
  return contains(cidr, ip)
}
