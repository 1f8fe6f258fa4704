// Generates a string that a regex probably matches, with text in each group, for use in sample requests and queries.
// Callers simulate the sample, so a string that does not match is harmless.

/**
 * Returns an example string for `pattern`. Where there are alternatives, it takes the one at index `choice`, wrapping
 * around.
 */
export function regexExample(pattern: string, choice = 0): string {
  const tokens =
    pattern
      .replaceAll(/\(\?[a-z]+\)/g, '')
      .match(/\\.|\[\^?\]?(?:\\.|[^\]\\])*\]|\((?:\?(?:[a-z]*:|<?[=!]|P?<\w+>))?|\{\d+(?:,\d*)?\}|./gs) ?? []
  let at = 0
  const group = (): string => {
    const alternatives: string[] = []
    let parts: string[] = []
    for (let token = tokens[at++]; token !== undefined && token !== ')'; token = tokens[at++]) {
      if (token === '|') {
        alternatives.push(parts.join(''))
        parts = []
      } else if (token.startsWith('(')) {
        const inner = group()
        parts.push(/[=!]$/.test(token) ? '' : inner)
      } else if (/^\{\d/.test(token))
        parts.push((parts.pop() ?? '').repeat(Math.min(Number.parseInt(token.slice(1), 10), 64)).slice(0, 256))
      else if (!'^$*+?'.includes(token)) parts.push(characterOf(token))
    }
    alternatives.push(parts.join(''))
    return alternatives[choice % alternatives.length] ?? ''
  }
  return group()
}

function characterOf(token: string): string {
  if (token.length === 1) return token === '.' ? 'x' : token
  try {
    const set = new RegExp(token)
    return [...`x7aA-/${token}`].find((character) => set.test(character)) ?? ''
  } catch {
    return 'x'
  }
}
