// A text that a regex probably matches, with something in each group. Callers simulate it, so a miss is harmless.

/** The example that takes alternative number `choice` wherever there are several. */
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
