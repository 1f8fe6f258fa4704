import { snapshotOf } from '@kubewire/kube-model'
import { ingress } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { renderConfig } from '../generate/nginx-conf/render.ts'
import { translateCluster } from '../generate/translate-cluster.ts'
import { printConfig } from '../language/syntax/print.ts'
import { createExtension, type ExtensionKit } from './extension.ts'
import { defineFamily } from './model/annotation.ts'

const named = (name: string) =>
  defineFamily({ name, annotations: [], resolve: () => undefined }) as ReturnType<typeof defineFamily>

const withFamily = (more) => () => ({ families: [{ ...named('team'), ...more }] })
const withAnnotation = (more) => withFamily({ annotations: [{ names: ['team'], ...more }] })

describe('An extension', () => {
  it.each([
    { name: 'that is not a function', made: {}, error: 'expected a function of the kit' },
    { name: 'that returns nothing', made: () => undefined, error: 'expected an object' },
    { name: 'whose families are not a list', made: () => ({ families: 1 }), error: 'expected a list of families' },
    { name: 'with an empty family', made: () => ({ families: [{}] }), error: 'expected families with name' },
    {
      name: 'whose transform is not a function',
      made: () => ({ transform: 1 }),
      error: 'expected a function as transform',
    },
    {
      name: 'that reuses the name of a built-in family',
      made: () => ({ families: [named('cors')] }),
      error: 'cors exists already',
    },
    {
      name: 'with two families of the same name',
      made: () => ({ families: [named('team'), named('team')] }),
      error: 'team exists already',
    },
    { name: 'that is async', made: () => Promise.reject(new Error('no list')), error: 'returns a promise' },
    { name: 'with an async family', made: () => ({ families: [Promise.reject(1)] }), error: 'returns a promise' },
    { name: 'that returns a list', made: () => [named('team')], error: 'expected an object' },
    { name: 'that returns a family', made: () => named('team'), error: 'unknown member resolve' },
    { name: 'with a misspelt transform', made: () => ({ transfrom() {} }), error: 'unknown member transfrom' },
    { name: 'with one family as family', made: () => ({ family: named('team') }), error: 'unknown member family' },
    { name: 'with misspelt families', made: () => ({ familes: [named('team')] }), error: 'unknown member familes' },
    { name: 'with promised familes', made: () => ({ familes: Promise.resolve([]) }), error: 'unknown member familes' },
    { name: 'with a misspelt render', made: withFamily({ rendre() {} }), error: 'unknown member rendre' },
    { name: 'with a misspelt protective', made: withAnnotation({ protected: true }), error: 'member protected' },
    { name: 'with a nested protective', made: withAnnotation({ flags: { protective: true } }), error: 'member flags' },
    {
      name: 'with a protective family',
      made: withFamily({ render() {}, protective: true }),
      error: 'member protective',
    },
    {
      name: 'with transform in a family',
      made: withFamily({ render() {}, transform() {} }),
      error: 'member transform',
    },
    {
      name: 'with a family beside families and transform',
      made: () => ({ families: [], transform() {}, family: named('team') }),
      error: 'unknown member family',
    },
    { name: 'with an unknown risk', made: withAnnotation({ risk: 'critical' }), error: 'expected one of Low' },
    { name: 'with a prefixed name', made: withAnnotation({ names: ['example.org/a'] }), error: 'without a prefix' },
    { name: 'with no annotation name', made: withAnnotation({ names: [] }), error: 'without a prefix' },
  ])('$name is rejected', ({ made, error }) => expect(() => createExtension(made)).toThrow(error))

  it('may have members of its own that are text, numbers, or lists and objects of those', () => {
    const annotated = withAnnotation({ risk: 'Critical', owner: 'tea', default: 5, examples: ['a'] })
    const made = () => ({ ...annotated(), version: 2, meta: { team: 'tea' } })
    expect(createExtension(made).families).toHaveLength(1)
  })

  it('may have a method of its own in a family that has render', () => {
    expect(createExtension(withFamily({ render() {}, header() {} })).families).toHaveLength(1)
  })

  it('may be an instance of a class, whose transform survives a copy', () => {
    class Own {
      nodes = []
      transform() {
        return this.nodes
      }
    }
    expect({ ...createExtension(() => new Own()) }.transform()).toEqual([])
  })

  it('adds an annotation whose value is escaped in nginx.conf', () => {
    const { families = [] } = createExtension(
      ({ at, defineAnnotation, defineFamily, directive, literal, values }: ExtensionKit) => {
        const team = defineAnnotation({
          ...{ names: ['team'], group: 'other', scope: 'location', risk: 'Low', invalid: 'ignore', tier: 3 },
          ...{ value: values.textOf(/^.*$/, 'a name'), fallback: 'no header', summary: 'Names the team.' },
        } as Parameters<typeof defineAnnotation<string>>[0])
        const family = defineFamily({
          name: 'team',
          annotations: [team],
          resolve: (read) => read(team),
          render: (value) => [at('response', directive('more_set_headers', literal(`X-Team: ${value ?? 'none'}`)))],
        })
        return { families: [family] }
      },
    )
    const rules = [{ host: 'a.example.org', http: { paths: [] } }]
    const annotations = { 'nginx.ingress.kubernetes.io/team': '"; evil on; #' }
    const options = { watchWithoutClass: true, extraFamilies: families }
    const { value } = translateCluster(snapshotOf([ingress('shop/a', { rules } as never, annotations)]), options)
    expect(printConfig(renderConfig(value))).toContain(String.raw`more_set_headers "X-Team: \"; evil on; #";`)
  })
})
