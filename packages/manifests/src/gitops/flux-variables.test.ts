// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are Flux variables
import { parseYamlOrKeepText } from '@kubewire/analysis/internal'
import { expect, it } from 'vitest'
import { substituteVariables } from './flux-variables.ts'

const variables = { PORT: '8080', ON: 'true', RANGES: 'a,\nb\n', Q: '"', WILDCARD: '*.example.org', LIST: '[a, b]' }

it.each([
  ['a: "${PORT}"', 8080],
  ["a: '${ON}'", true],
  ['{"a":"${PORT}"}', 8080],
  ['a: "${ABSENT:=80}"', 80],
  ['a: "8080"\nb: ${PORT}', '8080'],
  ['a: ${Q}${PORT}${Q}', '8080'],
  ['a: "${LIST}"', ['a', 'b']],
  ['a: ${RANGES}', 'a,b'],
  ['a: ["${RANGES}", "${PORT}", "${ABSENT}"]', ['a,b', 8080, '${ABSENT}']],
  ['a: "*.${PORT}"', '*.8080'],
  ['a: "port: ${PORT}"', 'port: 8080'],
  ['a: ${ABSENT:-${PORT}}.org', '8080.org'],
  ['a: ${ON:-${PORT}}.org', 'true.org'],
  ['a: ${A:-x${B:=y${PORT}}z}', 'xy8080z'],
  ['a: ${A:-${ABSENT}}', '${ABSENT}'],
  ['a: /$$2 $1 $$$$', '/$2 $1 $$'],
  ['a: $${PORT} $$${PORT} $${A:-${PORT}}', '${PORT} $8080 ${A:-8080}'],
  ['a: x${A ${B\nb: ${PORT}', 'x${A ${B'],
  ['a: |\n  port: "${PORT}"\nb: "${PORT}"\n', 'port: "8080"\n'],
])('Flux turns the field a of %j into %j', (text, value) => {
  expect(parseYamlOrKeepText(substituteVariables(text, variables)).a).toEqual(value)
})

it('keeps the lines of a document whose quotes are dropped', () => {
  expect(substituteVariables('# note\n\na: "${PORT}"\n---\nb: 1\n', variables)).toBe('# note\n\na: 8080\n---\nb: 1\n')
})

it('gives invalid YAML for a value that needs the dropped quotes', () => {
  expect(substituteVariables('a: "${WILDCARD}"', variables)).toBe('a: *.example.org')
})

it("keeps the quotes around the user's variables where Flux does not substitute", () => {
  expect(substituteVariables('a: "${PORT}"', undefined, variables)).toBe('a: "8080"')
})

it('keeps the escape where Flux does not substitute', () => {
  expect(substituteVariables('a: $$1 $${PORT}', undefined, variables)).toBe('a: $$1 $${PORT}')
})
