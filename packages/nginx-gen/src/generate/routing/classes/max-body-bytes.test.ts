import { expect, it } from 'vitest'
import { directive, raw } from '../../../language/syntax/node.ts'
import { maxBodyBytes } from './max-body-bytes.ts'

const size = (text: string) => directive('client_max_body_size', text)

const rows = [
  ['defaults to 1 MiB without a directive', [], 1048576],
  ['reads 8k as 8192 bytes', [size('8k')], 8192],
  ['accepts an upper-case unit', [size('2G')], 2 * 1024 ** 3],
  ['uses the last of several directives', [size('1m'), size('10')], 10],
  ['reads the directive from a snippet', [size('1m'), raw('more_set_headers "X: y";\nclient_max_body_size 3k;')], 3072],
  ['returns 0 for no limit', [size('0')], 0],
] as const
it.each(rows)('%s', (_, nodes, bytes) => {
  expect(maxBodyBytes(nodes)).toBe(bytes)
})
