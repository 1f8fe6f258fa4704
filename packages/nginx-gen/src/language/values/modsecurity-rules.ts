// Helpers for reading the ModSecurity rules in `modsecurity-snippet`, both as an annotation and as a ConfigMap key.

import { lexStatement } from '../syntax/lex.ts'

/** Reports whether the rules make ModSecurity block requests instead of only logging them. */
export function enablesBlockingMode(rules: string): boolean {
  return /^[ \t]*SecRuleEngine[ \t]+"?On\b/im.test(rules)
}

/**
 * Returns the text as nginx would read it between single quotes, or `null` if an unescaped quote would end it early.
 *
 * COMPAT: ingress-nginx writes the rules between single quotes, so users write nginx's escapes in them.
 */
export function readAsSingleQuoted(text: string): string | null {
  const statement = `'${text}';`
  const { tokens, nextOffset, kind } = lexStatement(statement, 0)
  const isOneStatement = kind === 'simple' && nextOffset === statement.length
  return isOneStatement && tokens.length === 1 ? (tokens[0] ?? '') : null
}
