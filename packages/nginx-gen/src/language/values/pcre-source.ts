// Translates PCRE2 patterns into the syntax of JavaScript's `RegExp`, so that nginx's regexes can be validated
// (compiles.ts) and evaluated (native-pattern.ts). Source: pcre2pattern(3).

/** A pattern and its flags in JavaScript syntax. */
export interface TranslatedPcre {
  readonly source: string
  readonly flags: string
  /** False if the pattern uses a feature that JavaScript lacks. `source` is then good only for checking the syntax. */
  readonly isExact: boolean
}

const posixClasses: ReadonlyMap<string, string> = new Map(
  Object.entries({
    alnum: 'A-Za-z0-9',
    alpha: 'A-Za-z',
    ascii: '\\0-\\x7f',
    blank: ' \\t',
    cntrl: '\\0-\\x1f\\x7f',
    digit: '0-9',
    graph: '!-~',
    lower: 'a-z',
    print: ' -~',
    punct: '!-/:-@\\[-`{-~',
    space: ' \\t-\\r',
    upper: 'A-Z',
    word: '\\w',
    xdigit: '0-9A-Fa-f',
  }),
)

/** The JavaScript equivalents of PCRE2 escapes outside a character class. */
const escapes: { readonly [text: string]: string } = {
  '\\A': '^',
  '\\z': '$',
  '\\Z': '(?=\\n?$)',
  '\\h': '[ \\t]',
  '\\H': '[^ \\t]',
  '\\e': '\\x1b',
  '\\a': '\\x07',
  '\\N': '.',
}

// Matches the tokens that may need rewriting. Its alternatives are, in order:
// - quoted text: `\Q…\E`
// - an escape with braces, such as `\p{L}`, and then any other escape
// - a character class, such as `[^[:alpha:]_]`
// - `(?i)`, `(?i:`, `(?P<`, `(?>`, `(?'name'` or `(?#comment)`
// - a possessive quantifier, such as `*+`
const tokenPattern =
  /\\Q.*?(?:\\E|$)|\\[pPx]\{[^}]{0,40}\}|\\.|\[\^?\]?(?:\[:\^?[a-z]+:\]|\\.|[^\]\\])*\]?|\(\?(?:[imsxJU-]+[):]|P<|>|'\w+'|#[^)]*\))|[*+?}]\+/gs

/**
 * Translates a PCRE2 pattern. Returns `undefined` for known syntax that JavaScript would accept, but that PCRE2 rejects
 * or that has no translation, such as `\g` and `\p{Greek}`.
 */
export function translatePcre(pattern: string): TranslatedPcre | undefined {
  let flags = ''
  let isExact = true
  let isValid = true
  // Returns a substitute with valid syntax for a feature that JavaScript lacks, and marks the result as inexact.
  const approximate = (text: string): string => {
    isExact = false
    return text
  }
  const rewriteEscape = (text: string): string => {
    if (text.startsWith('\\Q')) return text.slice(2).replace(/\\E$/, '').replaceAll(/\W/g, '\\$&')
    // Reject `\C`, `\g`, the other listed letters (which are not PCRE2 escapes), and Unicode properties other than
    // general categories such as `\p{Lu}`.
    if (/^\\[FIJLMOTUYijlmquyCg]|^\\[pP]\{(?!\^?[CLMNPSZ][a-z]?\})/.test(text)) isValid = false
    const isPcreOnly = /^\\(?:[pPKRXGvVE]|x\{)/.test(text)
    return isPcreOnly ? approximate('.') : (escapes[text] ?? text)
  }
  const rewriteClass = (text: string): string => {
    // PCRE2 rejects a POSIX name outside a class (`[:alpha:]`), a collating element (`[[.a.]]` or `[[=a=]]`), and the
    // unterminated classes `[]` and `[^]`.
    if (/^\[([:.=]).*\1\]$|\[([.=])[^\]]*\2\]|^\[\^?\]$/s.test(text)) isValid = false
    return (
      text
        // PCRE2 takes a `]` at the start of a class literally, but JavaScript needs it escaped.
        .replace(/^(\[\^?)\]/, '$1\\]')
        // Expand POSIX names such as `[:digit:]`. Escapes are kept, but some mean something else in JavaScript.
        .replaceAll(/\\.|\[:(\^?)([a-z]+):\]/gs, (part, negation?: string, name?: string) => {
          if (name === undefined) return /[pPhHvVQEea]/.test(part) ? approximate(part) : part
          const members = posixClasses.get(name)
          if (members === undefined) isValid = false
          return negation === '' ? (members ?? '') : complementOf(members ?? '')
        })
    )
  }
  const rewriteGroup = (text: string, offset: number): string => {
    if (text === '(?P<') return '(?<'
    if (text.startsWith("(?'")) return `(?<${text.slice(3, -1)}>`
    if (text.startsWith('(?#')) return ''
    // An atomic group, or a group with its own flags.
    if (!text.endsWith(')')) return approximate('(?:')
    // An inline flag such as `(?i)` applies from its position onwards, but JavaScript's flags apply to the whole
    // pattern. So only `i`, `m` and `s` translate exactly, and only if nothing but `^`, `/` or other flags precedes
    // them. A leading `^` or `/` is accepted because path patterns begin that way, and `/` has no case.
    const isSupportedFlag = /^\(\?[ims]+\)$/.test(text)
    const isAtStart = /^(?:[\^/]|\(\?[ims]+\))*$/.test(pattern.slice(0, offset))
    if (!isSupportedFlag || !isAtStart) return approximate('')
    flags += text.slice(2, -1)
    return ''
  }
  const source = pattern.replaceAll(tokenPattern, (text, offset: number) => {
    if (text[0] === '\\') return rewriteEscape(text)
    if (text[0] === '[') return rewriteClass(text)
    // A token that does not start with `(` is a possessive quantifier, such as `*+`, which loses its `+`.
    return text[0] === '(' ? rewriteGroup(text, offset) : approximate(text.slice(0, -1))
  })
  return isValid ? { source, flags, isExact } : undefined
}

/** Returns the contents of a character class that matches everything except `members`, which must be ASCII. */
function complementOf(members: string): string {
  const inside = new RegExp(`[${members}]`)
  const codes = Array.from({ length: 128 }, (_, code) => code).filter((code) => !inside.test(String.fromCharCode(code)))
  return `${codes.map((code) => `\\x${code.toString(16).padStart(2, '0')}`).join('')}\\x80-\\uffff`
}
