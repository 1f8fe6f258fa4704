import { expect, it } from 'vitest'
import { service } from '../kinds/service.ts'
import { decodeBody } from './decode-body.ts'

const decode = (text) => decodeBody(Buffer.from(text), 'application/json', service, 'Strict')

it('rejects a body with an unquoted key as an API error, not with a SyntaxError', () => {
  expect(() => decode('{a:1}')).toThrow('json parse error')
})

it('reports a duplicate field of a valid JSON body', () => {
  expect(() => decode('{"metadata":{"name":"a","name":"b"}}')).toThrow('duplicate field "metadata.name"')
})
