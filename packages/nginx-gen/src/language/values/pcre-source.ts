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

/** What the rewriting functions below find out about the whole pattern. Each of them may update it. */
interface Findings {
  /** The JavaScript flags that replace inline flags such as `(?i)`. */
  flags: string
  isExact: boolean
  isValid: boolean
}

/**
 * Translates a PCRE2 pattern. Returns `undefined` for known syntax that JavaScript would accept, but that PCRE2 rejects
 * or that has no translation, such as `\g` and `\p{Greek}`.
 */
export function translatePcre(pattern: string): TranslatedPcre | undefined {
  const findings: Findings = { flags: '', isExact: true, isValid: true }
  const source = pattern.replaceAll(tokenPattern, (token, offset: number) => {
    if (token[0] === '\\') return rewriteEscape(token, findings)
    if (token[0] === '[') return rewriteClass(token, findings)
    if (token[0] === '(') return rewriteGroup(token, pattern.slice(0, offset), findings)
    // A possessive quantifier, such as `*+`, loses its `+`.
    return approximate(token.slice(0, -1), findings)
  })
  const { flags, isExact, isValid } = findings
  return isValid ? { source, flags, isExact } : undefined
}

/** Marks the result as inexact, and returns `substitute`: valid syntax in place of a feature that JavaScript lacks. */
function approximate(substitute: string, findings: Findings): string {
  findings.isExact = false
  return substitute
}

/**
 * Matches `\C`, `\g`, the other listed letters (which are not PCRE2 escapes), and Unicode properties other than general
 * categories such as `\p{Lu}`.
 */
const rejectedEscape = /^\\[FIJLMOTUYijlmquyCg]|^\\[pP]\{(?!\^?[CLMNPSZ][a-z]?\})/

/** Matches the escapes that JavaScript lacks or reads differently, such as `\K`, `\p{Lu}` and `\x{41}`. */
const pcreOnlyEscape = /^\\(?:[pPKRXGvVE]|x\{)/

/** Rewrites an escape outside a character class, or text that is quoted with `\Q…\E`. */
function rewriteEscape(token: string, findings: Findings): string {
  if (token.startsWith('\\Q')) {
    const quotedText = token.slice(2).replace(/\\E$/, '')
    return quotedText.replaceAll(/\W/g, '\\$&')
  }
  if (rejectedEscape.test(token)) findings.isValid = false
  return pcreOnlyEscape.test(token) ? approximate('.', findings) : (escapes[token] ?? token)
}

/**
 * Matches the classes that PCRE2 rejects: a POSIX name outside a class (`[:alpha:]`), a collating element (`[[.a.]]` or
 * `[[=a=]]`), and the unterminated classes `[]` and `[^]`.
 */
const rejectedClass = /^\[([:.=]).*\1\]$|\[([.=])[^\]]*\2\]|^\[\^?\]$/s

/** Matches an escape, or a POSIX name such as `[:digit:]` or `[:^digit:]`. Captures the `^` and the name. */
const escapeOrPosixName = /\\.|\[:(\^?)([a-z]+):\]/gs

/** Matches the letters of the escapes that mean something else inside a JavaScript character class. */
const pcreOnlyLetterInClass = /[pPhHvVQEea]/

/** Rewrites a character class, and expands the POSIX names in it: `[[:digit:]_]` gives `[0-9_]`. */
function rewriteClass(token: string, findings: Findings): string {
  if (rejectedClass.test(token)) findings.isValid = false
  // PCRE2 takes a `]` at the start of a class literally, but JavaScript needs it escaped.
  const withEscapedBracket = token.replace(/^(\[\^?)\]/, '$1\\]')
  return withEscapedBracket.replaceAll(escapeOrPosixName, (part, negation?: string, name?: string) => {
    if (name === undefined) return pcreOnlyLetterInClass.test(part) ? approximate(part, findings) : part
    const members = posixClasses.get(name)
    if (members === undefined) findings.isValid = false
    return negation === '' ? (members ?? '') : complementOf(members ?? '')
  })
}

/** Rewrites a token that starts with `(?`. `textBefore` is the part of the pattern that precedes the token. */
function rewriteGroup(token: string, textBefore: string, findings: Findings): string {
  if (token === '(?P<') return '(?<'
  if (token.startsWith("(?'")) return `(?<${token.slice(3, -1)}>`
  if (token.startsWith('(?#')) return ''
  // An atomic group, or a group with its own flags.
  if (!token.endsWith(')')) return approximate('(?:', findings)
  // An inline flag such as `(?i)` applies from its position onwards, but JavaScript's flags apply to the whole
  // pattern. So only `i`, `m` and `s` translate exactly, and only if nothing but `^`, `/` or other flags precedes
  // them. A leading `^` or `/` is accepted because path patterns begin that way, and `/` has no case.
  const isSupportedFlag = /^\(\?[ims]+\)$/.test(token)
  const isAtStart = /^(?:[\^/]|\(\?[ims]+\))*$/.test(textBefore)
  if (!isSupportedFlag || !isAtStart) return approximate('', findings)
  findings.flags += token.slice(2, -1)
  return ''
}

/** Returns the contents of a character class that matches everything except `members`, which must be ASCII. */
function complementOf(members: string): string {
  const inside = new RegExp(`[${members}]`)
  const codes = Array.from({ length: 128 }, (_, code) => code).filter((code) => !inside.test(String.fromCharCode(code)))
  return `${codes.map((code) => `\\x${code.toString(16).padStart(2, '0')}`).join('')}\\x80-\\uffff`
}
