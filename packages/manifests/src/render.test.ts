// The command lines of kubectl and helm, and what their failures become.
import { resolve } from 'node:path'
import { InputError } from '@kubewire/analysis'
import { expect, it } from 'vitest'
import { startHelmTemplate, startKustomize } from './render.ts'

/** A workspace whose programs all end like this. */
function workspaceOf(exit = { stdout: 'output', stderr: '' }, hasHelm = true) {
  const workspace = {
    isInstalled: (program) => hasHelm && program === 'helm',
    writeTempFile: (name, text, mode) => {
      workspace.script = { text, mode }
      return `/scratch/${name}`
    },
    start: (program, args, env) => {
      Object.assign(workspace, { line: [program, ...args].join(' '), env })
      return () => exit
    },
  }
  return workspace
}

const strict = { usesHelm: false, allowsAnyPath: false, allowsDownloads: false }

it.each([
  [{}, true, ''],
  [{ allowsAnyPath: true }, true, '--load-restrictor=LoadRestrictionsNone '],
  [{ usesHelm: true }, true, '--enable-helm --helm-command=/scratch/helm '],
  [{ usesHelm: true }, false, '--enable-helm '],
])('with %j and helm installed %s, kubectl gets the flags "%s"', (options, hasHelm, flags) => {
  const workspace = workspaceOf(undefined, hasHelm)
  expect(startKustomize(workspace, 'app', '/copy/app', { ...strict, ...options })()).toBe('output')
  expect([workspace.line, workspace.env]).toEqual([
    `kubectl kustomize ${flags}/copy/app`,
    { GIT_ALLOW_PROTOCOL: 'none' },
  ])
})

it.each([
  [{}, undefined, `--namespace=default -- release-name ${resolve('chart')}`],
  [
    { values: ['a.yaml', 'b.yaml'], set: ['a=1'], setString: ['b=2'], release: '--own', namespace: 'shop' },
    { chart: '/copy/chart' },
    '--values=a.yaml --values=b.yaml --set=a=1 --set-string=b=2 --namespace=shop -- --own /copy/chart',
  ],
  [{ release: '', namespace: '' }, { chart: '/web.tgz' }, '--namespace=default -- release-name /web.tgz'],
])('with %j from %j, helm gets %s', (values, source, line) => {
  const workspace = workspaceOf()
  startHelmTemplate(workspace, 'chart', values, source)
  expect(workspace.line).toContain(' --api-versions=networking.k8s.io/v1/Ingress ')
  expect(workspace.line.replaceAll(/ --api-versions=\S+/g, '')).toBe(
    `helm template --skip-tests --kube-version=1.37.0 ${line}`,
  )
})

it.each([
  ['ENOENT', '', /chart: helm is not on PATH/],
  [
    1,
    '# Warning: old\nError: in line 1\n   # Warning is no value\n',
    /^helm template .* chart: Error: in line 1 # Warning is no value$/,
  ],
  [null, '# Warning: old\n', /chart: killed$/],
  [1, 'E0109 15:54:39.417689   19543 run.go:72] "command failed"\n', /chart: "command failed"$/],
])('the failure %s with the output %j is told in one line', (code, stderr, message) => {
  const rendering = startHelmTemplate(
    workspaceOf({ stdout: 'half', stderr, failure: { code, message: 'killed' } }),
    'chart',
    {},
  )
  expect(rendering).toThrow(InputError)
  expect(rendering).toThrow(message)
})
