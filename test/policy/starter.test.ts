// `kubewire init --ci` in a fresh repository, and then the steps of its workflow as GitHub runs them.

import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isInstalled } from '@kubewire/manifests/internal'
import { expect, it, onTestFinished } from 'vitest'
import { parse, stringify } from 'yaml'
import { bundleDaemon } from '../harness/daemon.ts'
import { app, manifest } from './gate/manifests.ts'

const sso = { 'nginx.ingress.kubernetes.io/auth-url': 'https://sso.test/' }
const office = { 'nginx.ingress.kubernetes.io/allowlist-source-range': '198.51.100.0/24' }

function ingress(name: string, path: string, service: string, annotations?: object) {
  const paths = [{ path, pathType: 'Prefix', backend: { service: { name: service, port: { number: 80 } } } }]
  const spec = { ingressClassName: 'nginx', rules: [{ host: 'shop.test', http: { paths } }] }
  return manifest('networking.k8s.io/v1 Ingress', name, spec, annotations)
}

const manifests = ({ login = sso, ranges = office, backend = 'web' } = {}): string =>
  [
    ...app('web'),
    ...app('admin'),
    ingress('a', '/', backend),
    ingress('b', '/admin', 'admin', login),
    ingress('c', '/office', 'admin', ranges),
  ]
    .map((one) => stringify(one))
    .join('---\n')

it.skipIf(!isInstalled('git'))(
  'the workflow passes, and fails once a login is removed',
  { timeout: 300_000 },
  async () => {
    const root = mkdtempSync(join(tmpdir(), 'kwtest starter-'))
    onTestFinished(() => rmSync(root, { recursive: true }))
    const env = {
      ...process.env,
      MAIN: await bundleDaemon('kubewire'),
      GITHUB_STEP_SUMMARY: join(root, '.git/summary'),
    }
    const shell = (line: string) =>
      spawnSync('bash', ['-eo', 'pipefail', '-c', `kubewire() { node "$MAIN" "$@"; }; ${line}`], {
        cwd: root,
        env,
        encoding: 'utf8',
      })
    const read = (path: string): string => readFileSync(join(root, path), 'utf8')
    const commit = (changes?: object): void => {
      writeFileSync(join(root, 'k8s/all.yaml'), manifests(changes))
      expect(
        shell(
          'git init -q; git add .; git -c user.name=a -c user.email=a@example.org -c commit.gpgsign=false commit -qm a',
        ).status,
      ).toBe(0)
    }
    mkdirSync(join(root, 'k8s'))
    commit()
    expect(shell('kubewire init --ci')).toMatchObject({ status: 0 })
    commit()
    const { steps } = parse(read('.github/workflows/kubewire.yml')).jobs.kubewire
    const runSteps = () => steps.filter(({ run }) => run?.startsWith('kubewire ')).map(({ run }) => shell(run).status)
    expect(runSteps()).toEqual([0, 0, 0])

    commit({ login: {} })
    expect(shell('kubewire init --ci').stderr.match(/^kept /gm)).toHaveLength(3)
    expect(runSteps()).toEqual([0, 1, 1])
    expect(read('.git/summary')).toContain('Protection lost')

    commit({ ranges: {}, backend: 'admin' })
    const { probes } = JSON.parse(shell('kubewire test -o json').stdout).files[0]
    expect(probes.filter(({ outcome }) => outcome === 'failed').map(({ probe }) => probe.replace(/^\S+ /, ''))).toEqual(
      ['outside → http://shop.test/', '192.0.2.99 → http://shop.test/office'],
    )
  },
)
