import { expect, test } from 'vitest'
import { compileTemplate } from './go-template.ts'

// The results are those of Go's text/template.
test.each([
  ['{{$x := 1}}{{if true}}{{$x = 2}}{{end}}{{$x}}', '2'],
  ['{{$x := 1}}{{if false}}{{else}}{{$x = 2}}{{end}}{{$x}}', '2'],
  ['{{$x := 1}}{{with .List}}{{$x = len .}}{{end}}{{$x}}', '2'],
  ['{{$x := ""}}{{range .List}}{{$x = print $x .}}{{end}}{{$x}}', 'ab'],
  ['{{$x := 1}}{{if $x = 2}}{{end}}{{$x}}', '2'],
  ['{{$i := 9}}{{$x := 9}}{{range $i, $x = .List}}{{end}}{{$i}}{{$x}}', '1b'],
  ['{{$x := 1}}{{if true}}{{$x := 2}}{{$x = 3}}{{$x}}{{end}}{{$x}}', '31'],
  ['{{$x := 1}}{{range $x := .List}}{{$x}}{{end}}{{$x}}', 'ab1'],
  ['{{printf "%05d" -5}}', '-0005'],
  ['{{printf "%+05d" 5}}', '+0005'],
  ['{{printf "%05x" -26}}', '-001a'],
  ['{{printf "%05v" -5}}', '-0005'],
  ['{{printf "%05d" 5}}', '00005'],
  ['{{printf "%5d" -5}}', '   -5'],
  ['{{printf "%05v" "-5"}}', '000-5'],
  ['{{parseInt "0x1f" 0 8}}', '31'],
  ['{{parseInt "ff" 16 8}}', '255'],
  ['{{parseInt "9007199254740992" 10 64}}', '9007199254740992'],
])('%s renders as %s', (text, expected) => {
  expect(compileTemplate(text)({ List: ['a', 'b'] })).toBe(expected)
})

test.each([
  ['{{parseInt "100" 16 8}}', 'value out of range'],
  ['{{parseInt "9007199254740993" 10 64}}', 'too large to represent exactly'],
])('%s fails with %j', (text, message) => {
  expect(() => compileTemplate(text)({})).toThrow(message)
})
