// The directive is validated but has no effect.

import { describe, expect, it } from 'vitest'
import { problemsOf } from '../fixtures/ask-corefile.ts'

describe('multisocket', () => {
  it.each([
    ['accepts no argument', 'multisocket', []],
    ['accepts 4 sockets', 'multisocket 4', []],
    ['rejects 0 sockets', 'multisocket 0', ['plugin/multisocket: num sockets can not be zero or negative: 0']],
    [
      'rejects more than 1024 sockets',
      'multisocket 2000',
      ['plugin/multisocket: num sockets exceeds maximum (1024): 2000'],
    ],
    [
      'rejects a non-numeric argument',
      'multisocket x',
      ['plugin/multisocket: invalid num sockets: strconv.Atoi: parsing "x": invalid syntax'],
    ],
  ])('%s', (_name, line, problems) => {
    expect(problemsOf(`.:53 {\n${line}\n}`)).toEqual(problems)
  })
})
