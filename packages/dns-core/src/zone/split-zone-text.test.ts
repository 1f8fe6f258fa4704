import { expect, it, onTestFinished, vi } from 'vitest'
import { parseRecord } from './parse-record.ts'
import { printRecord } from './print-record.ts'
import { decodeZoneText } from './split-zone-text.ts'
import { readZoneRecords } from './zone-records.ts'

const read = (text) =>
  readZoneRecords(text, 'db', 'a.test.', () => undefined)
    .records.map((record) => printRecord(record))
    .join()
const bytesOf = (text) => Uint8Array.from(text, (character) => character.charCodeAt(0))

it.each([
  ['Latin-1', '@ 60 TXT "h\xe9"', '"h\\233"'],
  ['Latin-1 after a backslash', '@ 60 TXT "\\\xe9\\\\\xe9"', '"\\233\\\\\\233"'],
  ['UTF-8', '@ 60 TXT "h\xc3\xa9"', '"h\\195\\169"'],
  ['Latin-1 after a byte order mark', '\xef\xbb\xbf@ 60 TXT "h\xe9"', '"h\\233"'],
])('keeps the bytes of a zone file in %s', (_name, file, data) => {
  expect(read(decodeZoneText(bytesOf(file))).split('TXT ')[1]).toBe(data)
})

it('skips a byte order mark before the first record', () => {
  expect(read('\ufeff@ 60 A 192.0.2.1')).toBe(read('@ 60 A 192.0.2.1'))
})

it.each(['CAA 0 issue "ca.test"', 'SSHFP 1 1 0123456789ABCDEF0123456789ABCDEF01234567', 'HTTPS 1 . alpn="h2"'])(
  'reads and prints %s without a global Buffer, as in a browser',
  (record) => {
    const inNode = read(`@ 60 ${record}`)
    onTestFinished(() => void vi.unstubAllGlobals())
    vi.stubGlobal('Buffer', undefined)
    const inBrowser = read(`@ 60 ${record}`)
    vi.unstubAllGlobals()
    expect(inBrowser).toBe(inNode)
  },
)

it.each([
  ['a 60 TXT "x" )\nb 60 A 192.0.2.2', 'extra closing brace', '1:14'],
  ['a 60 TXT ) x (\nb 60 A 192.0.2.2', 'extra closing brace', '1:10'],
  [')\nb 60 A 192.0.2.2', 'extra closing brace', '1:1'],
  ['a 60 TXT ( "x"\nb 60 A 192.0.2.2', 'unbalanced brace', '1:10'],
])('rejects %j as a zone file and as a record: %s at %s', (text, message, place) => {
  const error = `${message}: "${message}"`
  expect(readZoneRecords(text, 'db', 'a.test.', () => undefined)).toEqual({
    error: `db: dns: ${error} at line: ${place}`,
  })
  expect(parseRecord(text)).toEqual({ error, place })
})

it('accepts nested parentheses, and unbalanced ones that are quoted, escaped or in a comment', () => {
  expect(read('a 60 TXT (( ")" ; )\n\\( ))\nb 60 A 192.0.2.2')).toBe(read('a 60 TXT ")" "("\nb 60 A 192.0.2.2'))
})
