import { describe, expect, it } from 'vitest'
import { controllerSettings, summarizeChanges } from '../fixtures/changes.ts'
import {
  app,
  configMap,
  gateway,
  ingress,
  manifestText,
  object,
  policy,
  route,
  routeRuleTo,
  service,
} from '../fixtures/objects.ts'
import { readManifests } from '../input/read-manifests.ts'
import { toInput } from '../input/to-input.ts'
import { diffDns, diffProxy } from './diff.ts'
import { diffIngress } from './diff-ingress.ts'

describe('diffIngress', () => {
  const sides = ['tea', 'milk'].map((name) => [
    ingress('front', [`/ Prefix ${name}`], {}, { ingressClassName: 'edge' }),
  ])

  it('compares another class by its model if it is named', () => {
    expect(diffIngress(...sides, { ingressClass: 'edge' })).toMatchObject({
      changes: { 0: { subject: 'host shop.test' } },
      notCompared: [],
    })
  })

  it('compares it as written if no class is named, and says that its behaviour is not compared', () => {
    expect(diffIngress(...sides)).toMatchObject({
      changes: [{ before: 'tea', after: 'milk' }],
      notCompared: [expect.stringMatching(/^the behaviour of Ingresses .*default\/front/)],
    })
  })

  it('leaves it out if another class is named, and says so', () => {
    expect(diffIngress(...sides, { ingressClass: 'nginx' })).toMatchObject({
      changes: [],
      notCompared: [expect.stringMatching(/^Ingresses .*default\/front/)],
    })
  })

  const other = configMap('other', {})

  it.each([
    ['no ConfigMap at all', [], [], {}, false],
    ['only other ConfigMaps', [other], [other], {}, true],
    ['none of the name that is given', [], [], { configMap: 'a/b' }, true],
    ['it among others', [other, controllerSettings({})], [other, controllerSettings({})], {}, false],
    ['it on one side', [controllerSettings({})], [other], {}, false],
  ])("says whether it misses the controller's ConfigMap with %s", (_, before, after, options, isMissed) => {
    expect(diffIngress(before, after, options).notCompared).toEqual(
      isMissed ? [expect.stringContaining('--configmap')] : [],
    )
  })

  it('tells the changes of routes and of Ingresses that stay, and what it left out of both', () => {
    const both = (name) => [
      gateway('edge', { gatewayClassName: 'kubewire' }),
      route('a', [routeRuleTo(name)], { hostnames: ['route.test', 'shop.test'] }),
      ingress('b', [`/ Prefix ${name}`]),
    ]
    const { changes, notCompared } = diffIngress(both('tea'), both('milk'))
    expect(new Set(changes.map(({ subject }) => subject))).toEqual(
      new Set(['host route.test', 'HTTPRoute default/a', 'host shop.test']),
    )
    expect(notCompared).toEqual([expect.stringContaining('shop.test')])
  })
})

it('diffProxy rejects a node that neither side has', () => {
  const [a, b] = ['a', 'b'].map((name) => [object('v1 Node', name)])
  expect(() => diffProxy(a, b, { node: 'c' })).toThrow('--node')
  expect(() => diffProxy(a, b, { node: 'b' })).not.toThrow()
})

it('diffDns tells the records of a new Service', () => {
  expect(
    summarizeChanges(diffDns([service('a')], [service('a'), service('tea', { clusterIP: '10.96.4.4' })]).changes),
  ).toContain('tea.default.svc.cluster.local. | A | – → 10.96.4.4')
})

describe('what each area leaves out', () => {
  const skipping = (reason) => ({ ...toInput([]), skipped: [{ name: 'a.yaml', reason }] })
  const calico = object('projectcalico.org/v3 NetworkPolicy', 'p', {})

  it.each([
    ['nothing', app('web'), [], false],
    ['a policy', [policy('p', '')], [/kubewire diff.*NetworkPolicy default\/p \(added\)/], false],
    ['a policy of another API', [calico], [/other APIs.*NetworkPolicy default\/p \(added\)/], true],
    [
      'a second definition',
      manifestText([...app('web'), service('web')]),
      [/last definition.*Service default\/web/],
      false,
    ],
    ['a Service without Pods', [service('web')], [/endpoints.*Service default\/web/], false],
    ['a template', skipping('template'), [/template.*a\.yaml/], false],
    ['a file that is no manifest', skipping('not-manifest'), [], false],
    ['a file that is not deployed', skipping('unlisted'), [], false],
  ])('names %s as not compared', (_, after, lines, hasUncomparedChanges) => {
    expect(diffProxy([], after)).toMatchObject({
      notCompared: lines.map((line) => expect.stringMatching(line)),
      hasUncomparedChanges,
      problems: [],
    })
  })

  it('reports a document that does not parse, on either side', () => {
    const broken = readManifests([{ name: 'a.yaml', text: 'a: [' }])
    for (const result of [diffDns(broken, []), diffIngress([], broken)])
      expect(result).toMatchObject({
        problems: [{ code: 'MODEL_YAML' }],
        notCompared: [expect.stringMatching(/parse.*a\.yaml/)],
      })
  })
})
