// The shortcut of `diff` against rendering: an environment whose digest stays renders the same.
import { renameSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { withTempRepository } from '../fixtures/repository.ts'
import { loadManifests } from '../load-manifests.ts'
import { UnstableFields } from '../unstable/unstable-fields.ts'
import { isInstalled } from '../workspace.ts'
import { chooseEnvironment, readConfigAt } from './config.ts'
import { createFileIndex } from './environment-files.ts'
import { loadEnvironment } from './load-environment.ts'

const hasRenderers = isInstalled('helm') && isInstalled('kubectl')
const service = (name) => `apiVersion: v1\nkind: Service\nmetadata: {name: ${name}}\nspec: {ports: [{port: 80}]}\n`
const chart = (name, more = '') => `apiVersion: v2\nname: ${name}\nversion: 1.0.0\n${more}`
const flux = (spec) =>
  `apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\nmetadata: {name: k}\nspec: ${spec}\n`
const argo = (source) =>
  `apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: a}\nspec: {source: ${source}}\n`

const ksops = 'apiVersion: viaduct.ai/v1\nkind: ksops\nmetadata: {name: a}\n'

// Each of these files gives one Service its name.
const named = {
  'base/s.yaml': service('base'),
  'extra/s.yaml': service('extra'),
  'plain/s.yaml': service('plain'),
  'lib/templates/s.yaml': service('lib'),
  'shared/s.yaml': service('linked'),
  'envs/v.yaml': 'name: valued',
  'unused/s.yaml': service('unused'),
}
const files = {
  ...named,
  'base/kustomization.yaml': 'resources: [s.yaml]',
  'extra/kustomization.yaml': 'apiVersion: kustomize.config.k8s.io/v1alpha1\nkind: Component\nresources: [s.yaml]',
  'lib/Chart.yaml': chart('lib'),
  'web/Chart.yaml': chart('web', 'dependencies: [{name: lib, version: 1.0.0, repository: "file://../lib"}]'),
  'web/templates/s.yaml': service('"{{ .Values.name }}"'),
  'web/templates/l.yaml': { linkTo: '../../shared/s.yaml' },
}

it.skipIf(!hasRenderers).each(
  [
    ['an overlay', 'kustomization: top', { 'top/kustomization.yaml': 'resources: [../base]' }],
    ['a chart', 'chart: web, values: [envs/v.yaml]', {}],
    ['a Flux component', 'directory: top', { 'top/k.yaml': flux('{path: ./base, components: [../extra]}') }],
    [
      'a patched Flux path',
      'directory: top',
      {
        'top/k.yaml': flux('{path: ./none}'),
        'top/kustomization.yaml':
          'resources: [k.yaml]\npatches: [{target: {name: k}, patch: "- {op: replace, path: /spec/path, value: ./plain}"}]',
      },
    ],
    ['an Argo CD chart', 'file: top.yaml', { 'top.yaml': argo('{path: web, helm: {valueFiles: [../envs/v.yaml]}}') }],
    ['a path with a variable', 'directory: top', { 'top/k.yaml': flux(`{path: "./\${DIRECTORY}"}`) }, 'every file'],
  ].map(([title, source, more, isComputed]) => ({ title, source, more, hasDynamicPath: isComputed })),
)('the digest of $title follows the files that it renders', ({ source, more, hasDynamicPath: isComputed }) => {
  withTempRepository(
    {
      ...files,
      ...more,
      'kubewire.yaml': `environments: {a: {sources: [{${source}}], variables: {DIRECTORY: plain}}}`,
    },
    (root) => {
      const config = readConfigAt(root)
      const digest = () => createFileIndex(config).environmentDigestOf(chooseEnvironment(config))
      const rendered = [...loadManifests(root).snapshot.services].map(({ metadata }) => metadata.name)
      expect(rendered).not.toEqual([])
      for (const [file, text] of Object.entries(named)) {
        const before = digest()
        writeFileSync(join(root, file), text.replace('name: ', 'name: x'))
        expect(digest() !== before, file).toBe(Boolean(isComputed) || rendered.includes(/name: (\w+)/.exec(text)[1]))
      }
    },
  )
})

const digestAt = (root) => {
  const config = readConfigAt(root)
  return createFileIndex(config).environmentDigestOf(chooseEnvironment(config))
}
const deploying = (source) => ({ 'kubewire.yaml': `environments: {a: {sources: [{${source}}]}}\nexclude: [data]` })
/** Gives a file more bytes than a string can hold. The file is sparse. */
const enlarge = (file) => truncateSync(file, 600 * 2 ** 20)

it('an excluded file of 600 MiB is no input, and is refused without the exclusion', () => {
  withTempRepository({ ...deploying('directory: top'), 'top/s.yaml': service('a'), 'top/data/x.json': '' }, (root) => {
    const before = digestAt(root)
    enlarge(join(root, 'top/data/x.json'))
    expect([digestAt(root), loadManifests(root).objects.length]).toEqual([before, 1])
    renameSync(join(root, 'top/data/x.json'), join(root, 'top/x.json'))
    expect(() => loadManifests(root)).toThrow('larger than the limit')
  })
})

it("an excluded file is an input if a kustomization's generator uses it", () => {
  const kustomization = 'configMapGenerator: [{name: a, files: [data/a.txt]}]'
  withTempRepository(
    { ...deploying('directory: top'), 'top/a/kustomization.yaml': kustomization, 'top/a/data/a.txt': 'a' },
    (root) => {
      const before = digestAt(root)
      writeFileSync(join(root, 'top/a/data/a.txt'), 'b')
      expect(digestAt(root)).not.toBe(before)
    },
  )
})

it.skipIf(!hasRenderers).each([
  ['Argo CD', argo('{path: app, plugin: {}}'), {}],
  ['kustomize', argo('{path: app}'), { 'app/kustomization.yaml': 'generators: [g.yaml]', 'app/g.yaml': ksops }],
])('an excluded file of any size is an input of a plugin of %s', (_, application, files) => {
  const deployed = { ...deploying('file: top.yaml'), 'top.yaml': application, ...files, 'app/data/x.json': '' }
  withTempRepository(deployed, (root) => {
    const before = digestAt(root)
    enlarge(join(root, 'app/data/x.json'))
    expect(digestAt(root)).not.toBe(before)
    expect(loadManifests(root).skipped).toMatchObject([{ reason: 'release' }])
  })
})

it('a Jsonnet file is compared if an excluded library generates its Ingress', () => {
  const sources = { 'top/s.yaml': service('a'), 'top/main.jsonnet': '{}', 'top/data/lib.libsonnet': 'ingress' }
  withTempRepository({ ...deploying('directory: top'), ...sources }, (root) => {
    expect(loadManifests(root).skipped.map(({ id }) => id)).toEqual(['main.jsonnet'])
  })
})

it.skipIf(!hasRenderers).each([
  ['renders', service('a'), 1],
  ['fails', '{{ fail "no" }}', 0],
])('a chart that %s is compared beside a file of 600 MiB in .helmignore', (_, template, serviceCount) => {
  const web = { 'web/Chart.yaml': chart('web'), 'web/templates/s.yaml': template, 'web/.helmignore': 'x.json' }
  withTempRepository(
    { ...deploying('file: top.yaml'), 'top.yaml': argo('{path: web}'), ...web, 'web/x.json': '' },
    (root) => {
      enlarge(join(root, 'web/x.json'))
      const environment = chooseEnvironment(readConfigAt(root))
      const { objects } = loadEnvironment(environment, {}, { unstableFields: new UnstableFields() })
      expect(objects.filter(({ kind }) => kind === 'Service')).toHaveLength(serviceCount)
      expect(createFileIndex(environment.config).findInputFiles(environment)).toContain(join(root, 'web/x.json'))
    },
  )
})

it.each(['.sourceignore', 'plain/.sourceignore', 'plain/deep/.sourceignore'])(
  'the digest of a Flux Kustomization follows %s',
  (file) => {
    const deployed = { 'top/k.yaml': flux('{path: ./plain/deep}'), 'plain/deep/s.yaml': service('a') }
    withTempRepository({ ...deploying('directory: top'), ...deployed }, (root) => {
      const before = digestAt(root)
      writeFileSync(join(root, file), 's.yaml')
      expect(digestAt(root)).not.toBe(before)
    })
  },
)
