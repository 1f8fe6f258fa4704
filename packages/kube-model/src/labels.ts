// Parses, prints and evaluates Kubernetes label selectors, in both the string form (apimachinery's `labels.Parse`) and
// the `LabelSelector` form. Also validates label keys and values.

/** One requirement of a selector. A selector matches if all its requirements do. */
export interface Requirement {
  readonly key: string
  /** `a=b` and `a!=b` become `in` and `notin` with one value. `absent` is `!a`, and `gt` and `lt` compare integers. */
  readonly operator: 'in' | 'notin' | 'exists' | 'absent' | 'gt' | 'lt'
  readonly values: readonly string[]
}

/** A parsed label selector. The empty selector matches everything. */
export type Selector = readonly Requirement[]

/** An object's labels, by key. */
export type Labels = { readonly [key: string]: string }

/** A selector as it appears in API objects (`metav1.LabelSelector`). Convert it with `selectorOf`. */
export interface LabelSelector {
  readonly matchLabels?: Labels
  readonly matchExpressions?: readonly {
    readonly key: string
    readonly operator: string
    readonly values?: readonly string[]
  }[]
}

// In the label key `example.com/tier`, the prefix is `example.com` (at most 253 characters) and the name is `tier` (at
// most 63).
const namePattern = /^[A-Za-z0-9](?:[A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$/
const prefixPattern = /^[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?$/

/** Reports whether text is a valid label key (`[prefix/]name`). */
export function isLabelKey(text: string): boolean {
  const slash = text.indexOf('/')
  if (slash < 0) return namePattern.test(text)
  return prefixPattern.test(text.slice(0, slash)) && namePattern.test(text.slice(slash + 1))
}

/** Reports whether text is a valid label value, which may be empty. */
export function isLabelValue(text: string): boolean {
  return text === '' || namePattern.test(text)
}

/**
 * Parses a selector such as `app=web,tier in (a,b),!canary`. Returns `undefined` if it is invalid.
 *
 * @see apimachinery `pkg/labels/selector.go`, grammar in its doc comment
 */
export function parseSelector(text: string): Selector | undefined {
  const requirements: Requirement[] = []
  for (const part of splitTopLevel(text)) {
    const requirement = parseRequirement(part.trim())
    if (!requirement || !isValidRequirement(requirement)) return undefined
    requirements.push(requirement)
  }
  return requirements
}

const selectorOperators = new Map<string, Requirement['operator']>([
  ['In', 'in'],
  ['NotIn', 'notin'],
  ['Exists', 'exists'],
  ['DoesNotExist', 'absent'],
])

const nodeOperators = new Map<string, Requirement['operator']>([...selectorOperators, ['Gt', 'gt'], ['Lt', 'lt']])

/** Converts a `LabelSelector` object. Returns `undefined` if an operator, key or value is invalid. */
export function selectorOf(selector: LabelSelector): Selector | undefined {
  const requirements: Requirement[] = Object.entries(selector.matchLabels ?? {}).map(([key, value]) => ({
    key,
    operator: 'in',
    values: [value],
  }))
  for (const { key, operator, values = [] } of selector.matchExpressions ?? []) {
    const parsedOperator = selectorOperators.get(operator)
    const needsValues = parsedOperator === 'in' || parsedOperator === 'notin'
    const hasValues = values.length > 0
    if (parsedOperator === undefined || needsValues !== hasValues) return undefined
    requirements.push({ key, operator: parsedOperator, values })
  }
  return requirements.every(isValidRequirement) ? requirements : undefined
}

function isValidRequirement({ key, values }: Requirement): boolean {
  return isLabelKey(key) && values.every(isLabelValue)
}

/** Prints a selector in the form `parseSelector` reads. */
export function printSelector(selector: Selector): string {
  return selector.map(printRequirement).join(',')
}

/** Reports whether the labels meet every requirement of the selector. */
export function matchesSelector(selector: Selector, labels: Labels | undefined): boolean {
  return selector.every((requirement) => meetsRequirement(requirement, labelValue(labels, requirement.key)))
}

// Ignores inherited properties, so that a key such as `constructor` is not found on every object.
function labelValue(labels: Labels | undefined, key: string): string | undefined {
  return labels !== undefined && Object.hasOwn(labels, key) ? labels[key] : undefined
}

/** Source: the field documentation of NodeSelectorRequirement. An unknown operator matches nothing. */
export function meetsNodeRequirement(operator: string, values: readonly string[], value: string | undefined): boolean {
  const known = nodeOperators.get(operator)
  return known !== undefined && meetsRequirement({ operator: known, values }, value)
}

function meetsRequirement({ operator, values }: Omit<Requirement, 'key'>, value: string | undefined): boolean {
  switch (operator) {
    case 'in':
      return value !== undefined && values.includes(value)
    case 'notin':
      return value === undefined || !values.includes(value)
    case 'exists':
      return value !== undefined
    case 'absent':
      return value === undefined
    case 'gt':
    case 'lt':
      if (![value, values[0]].every((text) => /^[+-]?[0-9]+$/.test(text ?? ''))) return false
      return operator === 'gt' ? Number(value) > Number(values[0]) : Number(value) < Number(values[0])
  }
}

// Tries these forms in turn: `a in (b,c)` or `a notin (b,c)`, a comparison such as `a=b` or `a>1`, `!a`, and `a`.
function parseRequirement(text: string): Requirement | undefined {
  const set = /^(\S+)\s+(in|notin)\s*\(([^()]*)\)$/.exec(text)
  if (set)
    return {
      key: set[1] ?? '',
      operator: set[2] as 'in' | 'notin',
      values: (set[3] ?? '').split(',').map((v) => v.trim()),
    }
  const compared = /^([^\s=!<>()]+)\s*(==|=|!=|>|<)\s*([^\s=!<>()]*)$/.exec(text)
  if (compared) {
    const [, key = '', sign = '', value = ''] = compared
    if (sign === '>' || sign === '<') {
      if (!/^-?[0-9]+$/.test(value)) return undefined
      return { key, operator: sign === '>' ? 'gt' : 'lt', values: [value] }
    }
    return { key, operator: sign === '!=' ? 'notin' : 'in', values: [value] }
  }
  const absent = /^!\s*([^\s=!<>()]+)$/.exec(text)
  if (absent) return { key: absent[1] ?? '', operator: 'absent', values: [] }
  return /^[^\s=!<>()]+$/.test(text) ? { key: text, operator: 'exists', values: [] } : undefined
}

function printRequirement({ key, operator, values }: Requirement): string {
  switch (operator) {
    case 'exists':
      return key
    case 'absent':
      return `!${key}`
    case 'gt':
    case 'lt':
      return `${key}${operator === 'gt' ? '>' : '<'}${values[0] ?? ''}`
    case 'in':
      return values.length === 1 ? `${key}=${values[0]}` : `${key} in (${[...values].sort().join(',')})`
    case 'notin':
      return values.length === 1 ? `${key}!=${values[0]}` : `${key} notin (${[...values].sort().join(',')})`
  }
}

/** Splits text at the commas that are outside parentheses. */
function splitTopLevel(text: string): string[] {
  if (text.trim() === '') return []
  const parts: string[] = []
  let depth = 0
  let start = 0
  for (let i = 0; i < text.length; i++) {
    if (text[i] === '(') depth++
    else if (text[i] === ')') depth--
    else if (text[i] === ',' && depth === 0) {
      parts.push(text.slice(start, i))
      start = i + 1
    }
  }
  return [...parts, text.slice(start)]
}
