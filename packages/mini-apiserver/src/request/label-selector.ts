// Parses the label selectors of lists and watches. `parseSelector` does not say why a selector is invalid, so this file
// guesses the reason and words it as kube-apiserver does.

import { isLabelKey, isLabelValue, parseSelector, type Selector } from '@kubewire/kube-model'
import { badRequest } from '../api-status.ts'

/** Parses a label selector, or throws a 400 error. */
export function parseLabelSelector(text: string): Selector {
  const selector = parseSelector(text)
  if (selector) return selector
  throw badRequest(`unable to parse requirement: ${explainSyntaxError(text)}`)
}

const invalidValueMessage =
  "a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character (e.g. 'MyValue',  or 'my_value',  or '12345', regex used for validation is '(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?')"

/** Approximates kube-apiserver's message for a selector that is known to be invalid. */
function explainSyntaxError(text: string): string {
  // An extra `=`, as in `a===b` or `a!==b`.
  if (/={3}|!=\s*=/.test(text)) return "found '=', expected: identifier"
  // A leading, doubled or trailing comma.
  if (/^\s*,|,\s*,|,\s*$/.test(text)) return "found ',', expected: !, identifier, or 'end of string'"
  // Only the first requirement is examined, and only if it is a key, an operator and a value, such as `app!=web`.
  const comparison = /^([^\s=!<>(),]+)\s*(==|=|!=|>|<)\s*([^\s=!<>(),]*)/.exec(text)
  if (!comparison) return `found '${text}', expected: in, notin, =, ==, !=, gt, lt`
  const [, key = '', operator = '', value = ''] = comparison
  if (!isLabelKey(key))
    return `key: Invalid value: ${JSON.stringify(key)}: name part must consist of alphanumeric characters`
  const prefix = `values[0][${key}]: Invalid value: ${JSON.stringify(value)}`
  if (operator === '>' || operator === '<') return `${prefix}: for 'Gt', 'Lt' operators, the value must be an integer`
  return isLabelValue(value) ? `found '${text}', expected: ',' or 'end of string'` : `${prefix}: ${invalidValueMessage}`
}
