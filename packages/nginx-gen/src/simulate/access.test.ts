import { expect, it } from 'vitest'
import { parseConfig } from '../language/syntax/parse.ts'
import { simulateRequest } from './run.ts'

const steps = (directives: string): readonly string[] => {
  const { value } = parseConfig(
    `http { server { listen 80; location / { ${directives} proxy_pass http://192.0.2.1; } } }`,
    'nginx.conf',
  )
  const trace = simulateRequest(value, { host: 'a.example.org', path: '/', clientAddress: '192.0.2.99' })
  return trace.steps.filter(({ phase }) => phase === 'access').map(({ what }) => what)
}

it.each<[string, string, readonly string[]]>([
  [
    'a denial by deny all lists the allowed ranges that the client is not in',
    'allow 10.0.0.0/8; allow 192.168.0.0/16; deny all;',
    ['refused: 192.0.2.99 is in none of 10.0.0.0/8, 192.168.0.0/16'],
  ],
  ['a denial by a range names that range', 'deny 192.0.2.0/24; allow all;', ['refused: 192.0.2.99 is in 192.0.2.0/24']],
  ['deny all without allowed ranges denies the client', 'deny all;', ['refused: 192.0.2.99 is in all']],
  ['auth_request does not run after a denial', 'deny all; auth_request /auth;', ['refused: 192.0.2.99 is in all']],
  [
    'with satisfy any, auth_request still runs after a denial',
    'satisfy any; deny all; auth_request /auth;',
    ['refused: 192.0.2.99 is in all', 'unknown: the answer to /auth decides; the simulation continues'],
  ],
])('%s', (_, directives, expected) => {
  expect(steps(directives)).toEqual(expected)
})
