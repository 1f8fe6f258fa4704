// Expands the following placeholders in the strings of a test scenario, for run-ingress-case.ts. A placeholder without
// a supplied value, and any other text in double braces, is left unchanged.
// - `{{cert:NAME}}`, `{{key:NAME}}`: the PEM certificate or key of that name, in base64
// - `{{n}}`: the number of the current repetition of a request
// - `{{repeat:TEXT:COUNT}}`: TEXT, repeated COUNT times
// - `{{list:TEXT:COUNT}}`: COUNT copies of TEXT joined by commas, with `%d` replaced by 1, 2, …

/** The values that `fillPlaceholders` substitutes. */
export interface PlaceholderValues {
  /** PEM key pairs by name, for `{{cert:NAME}}` and `{{key:NAME}}`. */
  readonly certificates: ReadonlyMap<string, { readonly cert: string; readonly key: string }>
  /** The value of `{{n}}`: the number of the current repetition of a request. */
  readonly n?: number
}

/** Returns a deep copy of `value` with the placeholders expanded in all strings and object keys. */
export function fillPlaceholders<T>(value: T, values: PlaceholderValues): T {
  if (typeof value === 'string') return fillText(value, values) as T
  if (Array.isArray(value)) return value.map((item) => fillPlaceholders(item, values)) as T
  if (value === null || typeof value !== 'object') return value
  return Object.fromEntries(
    Object.entries(value).map(([key, inner]) => [fillText(key, values), fillPlaceholders(inner, values)]),
  ) as T
}

function fillText(text: string, { certificates, n }: PlaceholderValues): string {
  if (!text.includes('{{')) return text
  return text
    .replaceAll(/\{\{(cert|key):([^}]+)\}\}/g, (whole, part: 'cert' | 'key', name: string) => {
      const pair = certificates.get(name)
      return pair === undefined ? whole : btoa(pair[part])
    })
    .replaceAll(/\{\{repeat:(.*?):(\d+)\}\}/gs, (_, repeated: string, count: string) => repeated.repeat(Number(count)))
    .replaceAll(/\{\{list:(.*?):(\d+)\}\}/gs, (_, repeated: string, count: string) =>
      Array.from({ length: Number(count) }, (__, index) => repeated.replaceAll('%d', String(index + 1))).join(','),
    )
    .replaceAll('{{n}}', n === undefined ? '{{n}}' : String(n))
}
