// Parses and fills in templates: texts, such as a redirect target, that contain nginx variables and regex capture
// groups. The controller parses them in advance, so that nginx's Lua code only joins the parts for each request.
// Source: nginx ngx_http_script_compile (`$name`, `${name}`, `$1`).

/** A constant text, a reference to a variable, or a reference to a capture group of the route's regex. */
export type TemplatePart = string | { readonly variable: string } | { readonly group: number }

/** Splits a text into its parts: `/$1?h=$host` gives `/`, group 1, `?h=` and the variable `host`. */
export function parseTemplate(text: string): readonly TemplatePart[] {
  const parts: TemplatePart[] = []
  let offset = 0
  for (const match of text.matchAll(/\$(?:([1-9])|\{(\w+)\}|([A-Za-z_]\w*))/g)) {
    if (match.index > offset) parts.push(text.slice(offset, match.index))
    offset = match.index + match[0].length
    const [, digit, braced, bare] = match
    const name = braced ?? bare ?? ''
    // `${1}` refers to a capture group, like `$1`.
    if (digit !== undefined || /^[1-9]$/.test(name)) parts.push({ group: Number(digit ?? name) })
    else parts.push({ variable: name })
  }
  if (offset < text.length) parts.push(text.slice(offset))
  return parts
}

/** Concatenates the parts, and looks up variables and capture groups with the given functions. */
export function fillTemplate(
  parts: readonly TemplatePart[],
  variable: (name: string) => string,
  group: (number: number) => string,
): string {
  return parts
    .map((part) => {
      if (typeof part === 'string') return part
      return 'variable' in part ? variable(part.variable) : group(part.group)
    })
    .join('')
}
