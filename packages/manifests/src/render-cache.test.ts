import { createHash } from 'node:crypto'
import { expect, it } from 'vitest'
import { loadEnvironment } from './environments/load-environment.ts'
import { chartFiles, fluxKustomization, service } from './fixtures/objects.ts'
import { withTempRepository } from './fixtures/repository.ts'
import { startCached } from './render-cache.ts'
import { UnstableFields } from './unstable/unstable-fields.ts'
import { createWorkspace, isInstalled } from './workspace.ts'

it('starts a program once for equal inputs, but again after a failure', () => {
  const workspace = createWorkspace(new UnstableFields())
  const render = (input, output) =>
    startCached(
      workspace,
      () => [input],
      () => output,
    )()
  expect(() => render('a', () => JSON.parse('{'))).toThrow()
  expect([render('a', () => '1'), render('a', () => '2'), render('b', () => '3')]).toEqual(['1', '1', '3'])
})

const parts = ['template', 'defaults', 'values', 'set', 'release', 'base', 'patch', 'overlay', 'edits', 'plugin']

/** Renders a repository in which every part shows in a name, and one part may be changed. */
function render(changed, word, unstableFields) {
  const text = (part) => (part === changed ? word : part)
  const files = {
    ...chartFiles(
      'chart',
      service(`${text('template')}-{{ .Values.a }}-{{ .Values.b }}-{{ .Values.c }}-{{ .Release.Name }}`),
    ),
    'chart/values.yaml': { a: text('defaults') },
    'values.yaml': { b: text('values') },
    'base/kustomization.yaml': { resources: ['a.yaml'] },
    'base/a.yaml': service(text('base')),
    'apps/kustomization.yaml': {
      resources: ['../base'],
      nameSuffix: text('overlay'),
      patches: [{ path: 'patch.json', target: { kind: 'Service' } }],
    },
    'apps/patch.json': JSON.stringify([{ op: 'add', path: '/spec/selector', value: { app: text('patch') } }]),
    'flux.yaml': fluxKustomization({ namePrefix: text('edits') }),
    'plugin/kustomization.yaml': { generators: ['generator.yaml'] },
    'plugin/generator.yaml': {
      apiVersion: 'builtin',
      kind: 'ConfigMapGenerator',
      metadata: { name: 'a' },
      files: ['a.txt'],
    },
    'plugin/a.txt': text('plugin'),
  }
  const chart = { chart: 'chart', values: ['values.yaml'], set: { c: text('set') }, release: text('release') }
  const sources = [chart, { file: 'flux.yaml' }, { kustomization: 'plugin' }]
  return withTempRepository(files, (root) => {
    const config = { directory: root, root, settings: { environments: {} } }
    return loadEnvironment({ name: 'prod', config, sources }, {}, { unstableFields }).objects
  })
}

it.runIf(['helm', 'kubectl'].every(isInstalled))(
  'an edit shows if a kustomization renders its own directory as a chart',
  () => {
    const unstableFields = new UnstableFields()
    const kustomization = { helmGlobals: { chartHome: '..' }, helmCharts: [{ name: 'web', releaseName: 'web' }] }
    const namesFor = (name) =>
      withTempRepository(
        { ...chartFiles('web', service(name)), 'web/values.yaml': {}, 'web/kustomization.yaml': kustomization },
        (root) => {
          const config = { directory: root, root, settings: { environments: {} } }
          const { objects } = loadEnvironment(
            { name: 'prod', config, sources: [{ kustomization: 'web' }] },
            {},
            { unstableFields },
          )
          return objects.map(({ metadata }) => metadata.name)
        },
      )
    expect(['old', 'new'].flatMap(namesFor)).toEqual(['old', 'new'])
  },
)

it.runIf(['helm', 'kubectl'].every(isInstalled))('a comparison renders each edit as a fresh run does', () => {
  const seed = process.env['KUBEWIRE_SEED'] ?? '1'
  const rankOf = (part) => createHash('sha256').update(`${seed} ${part}`).digest().readUInt16BE()
  const comparison = new UnstableFields()
  const unchanged = render('', '', comparison)
  for (const part of parts.toSorted((a, b) => rankOf(a) - rankOf(b))) {
    const word = `x${rankOf(part) % 3}`
    const objects = render(part, word, comparison)
    expect(objects, part).not.toEqual(unchanged)
    expect(objects, part).toEqual(render(part, word))
  }
})
