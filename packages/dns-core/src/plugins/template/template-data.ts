// Builds the data that the Go templates of the `template` plugin can read, such as `{{ .Name }}` or `{{ .Group.a }}`.
// template.ts calls it for each query that matches a rule. The capitalized field names are those of CoreDNS.

import type { Context } from '../../chain/plugin.ts'
import type { TemplateObject } from '../../go/template/go-template-values.ts'
import { foldName, type Name } from '../../message/name.ts'
import type { Query } from '../../message/query.ts'
import { className, rrClass, rrType, typeName } from '../../message/record-types.ts'
import type { Pattern, TemplateRule } from './template-config.ts'

/** The `match` pattern that matched the query name, and the text of its capture groups by number. */
export interface Match {
  readonly pattern: Pattern
  readonly groups: readonly string[]
}

/** Returns the value of `.` in templates. `isStructure` marks a Go struct, in which a missing field is an error. */
export function buildTemplateData(
  rule: TemplateRule,
  query: Query,
  zone: Name,
  match: Match,
  context: Context,
): TemplateObject {
  const { groups, pattern } = match
  const numbered = Object.fromEntries(groups.map((text, i) => [String(i), text]))
  const named = Object.fromEntries(
    Object.entries(pattern.compiled.namedGroups).map(([key, i]) => [key, groups[i] ?? '']),
  )
  const question = { isStructure: true, Name: query.name, Qtype: query.type, Qclass: query.class }
  return {
    isStructure: true,
    Name: foldName(query.name),
    Zone: zone,
    Type: mnemonicOrEmpty(typeName(query.type === rrType.ANY ? rule.type : query.type)),
    Class: mnemonicOrEmpty(className(query.class === rrClass.ANY ? rule.class : query.class)),
    Match: groups,
    Group: { ...numbered, ...named },
    Remote: query.client.address,
    Question: question,
    Regex: match.pattern.text,
    Message: messageData(query, question),
    Meta: (label) => context.metadata.get(String(label))?.() ?? '',
  }
}

/** COMPAT: a type or class without a name is rendered as an empty string. */
function mnemonicOrEmpty(name: string): string {
  return /^(?:TYPE|CLASS)[0-9]/.test(name) ? '' : name
}

/** Returns the value of `.Message`: the fields of the query message that templates are likely to use. */
function messageData(query: Query, question: TemplateObject): TemplateObject {
  return {
    isStructure: true,
    Id: query.id,
    Response: false,
    Opcode: query.opcode,
    Authoritative: false,
    Truncated: false,
    RecursionDesired: query.recursionDesired,
    RecursionAvailable: false,
    Zero: false,
    AuthenticatedData: query.authenticData,
    CheckingDisabled: query.checkingDisabled,
    Rcode: 0,
    Question: [question],
    Answer: [],
    Ns: [],
  }
}
