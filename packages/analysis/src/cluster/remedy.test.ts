import { expect, it } from 'vitest'
import { missingSetting } from './doubt-reason.ts'
import { printRemedy } from './remedy.ts'

const entry = `Tunnel/shop/\${APP}`

it.each([
  ['scenario', `set reviewed: [auth-method, '${entry}']`],
  ['command', `pass --reviewed auth-method --reviewed '${entry}'`],
])('quotes only the entry with a placeholder for a %s', (syntax, expected) => {
  const reason = missingSetting({ name: 'reviewed', entries: ['auth-method', entry] })
  expect(printRemedy(undefined, reason, syntax)).toContain(expected)
})
