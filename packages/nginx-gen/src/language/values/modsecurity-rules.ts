// ModSecurity rules as annotations and the ConfigMap hold them.

import { lexStatement } from '../syntax/lex.ts'

/** Whether the rules make ModSecurity block requests instead of only logging them. */
export function enforcesRules(rules: string): boolean {
  return /^[ \t]*SecRuleEngine[ \t]+"?On\b/im.test(rules)
}

/** COMPAT: ingress-nginx writes the text between single quotes, and nginx reads its escapes; `null` if the quotes end early. */
export function quotedText(text: string): string | null {
  const { words, next, kind } = lexStatement(`'${text}';`, 0)
  return kind === 'simple' && words.length === 1 && next === text.length + 3 ? (words[0] ?? '') : null
}
