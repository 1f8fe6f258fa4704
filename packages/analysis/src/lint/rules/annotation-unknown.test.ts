import { expect, it } from 'vitest'
import { controllerSettings } from '../../fixtures/changes.ts'
import { ingress } from '../../fixtures/objects.ts'
import { lint } from '../lint.ts'

const annotated = (name, annotations) => ingress(name, ['/ Prefix tea'], annotations, { host: `${name}.example` })
const reported = (...objects) =>
  lint(objects.flat(), { only: ['annotation-unknown'] }).findings.map(({ object }) => object.name)

it('reports a misspelled annotation although another Ingress is rejected for a blocked word in it', () => {
  expect(
    reported(
      controllerSettings({ 'annotation-value-word-blocklist': 'lua' }),
      annotated('a', { 'whitelist-source-ranges': 'lua' }),
      annotated('b', { 'whitelist-source-ranges': '203.0.113.0/24' }),
    ),
  ).toEqual(['b'])
})

it('does not report an annotation that ingress-nginx has removed, on any Ingress that has it', () => {
  expect(reported(['a', 'b'].map((name) => annotated(name, { 'enable-influxdb': 'true' })))).toEqual([])
})
