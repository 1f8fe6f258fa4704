import { expect, it } from 'vitest'
import { printFlowYaml, withField } from './edit.ts'

it('changes one field of a copy', () => {
  const written = () => ({ kind: 'Service', spec: { ports: [{ port: 80 }, { name: 'b', port: 81 }] } })
  const original = written()
  expect(withField(original, 'spec.ports[1].port', 82)).toEqual({
    kind: 'Service',
    spec: { ports: [{ port: 80 }, { name: 'b', port: 82 }] },
  })
  expect(original).toEqual(written())
})

it('adds the parents of a field', () => {
  expect(withField({}, 'spec.selector', { app: 'web' })).toEqual({ spec: { selector: { app: 'web' } } })
})

it.each([
  [{ ports: [{ port: 80, protocol: 'TCP' }, {}] }, '{ports: [{port: 80, protocol: TCP}, {}]}'],
  [{ 'app.kubernetes.io/name': 'my-web' }, '{app.kubernetes.io/name: my-web}'],
  [{ on: 'Yes' }, '{"on": "Yes"}'],
  [['online', 'canon'], '[online, canon]'],
  [['1.10', '1e3', ''], '["1.10", "1e3", ""]'],
  ['a: b', '"a: b"'],
  [null, 'null'],
])('prints %j as the YAML %s', (value, text) => {
  expect(printFlowYaml(value)).toBe(text)
})
