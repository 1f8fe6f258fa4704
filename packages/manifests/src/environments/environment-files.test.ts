// The shortcut of `diff` against rendering: an environment whose digest stays renders the same.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { withTempRepository } from '../fixtures/repository.ts'
import { loadManifests } from '../load-manifests.ts'
import { isInstalled } from '../workspace.ts'
import { chooseEnvironment, readConfigAt } from './config.ts'
import { createFileIndex } from './environment-files.ts'

const hasRenderers = isInstalled('helm') && isInstalled('kubectl')
const service = (name) => `apiVersion: v1\nkind: Service\nmetadata: {name: ${name}}\nspec: {ports: [{port: 80}]}\n`
const chart = (name, more = '') => `apiVersion: v2\nname: ${name}\nversion: 1.0.0\n${more}`
const flux = (spec) =>
  `apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\nmetadata: {name: k}\nspec: ${spec}\n`
const argo = (source) =>
  `apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: a}\nspec: {source: ${source}}\n`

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
