// `helm upgrade --reuse-values` renders today's templates with the defaults of the installed release.

import { spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { hasHelm, root } from './render-chart.ts'

const releases = ['cafb2d5', '4d7ba9f', 'ab71c910', 'a6ea4c83', 'a60a79a9', '5ae877ea']
const git = (...args) => spawnSync('git', args, { cwd: root, encoding: 'utf8' })
const hasHistory = releases.every((commit) => git('cat-file', '-e', commit).status === 0)

describe.runIf(hasHelm && hasHistory).each(['coredns-ts', 'kube-proxy-ts', 'ingress-ts'])('the chart of %s', (name) => {
  it.each(releases)('renders with the defaults of release %s', (commit) => {
    const chart = mkdtempSync(join(tmpdir(), 'kwtest-chart-'))
    onTestFinished(() => rmSync(chart, { recursive: true }))
    cpSync(join(root, 'deploy', name, 'chart'), chart, { recursive: true, dereference: true })
    writeFileSync(join(chart, 'values.yaml'), git('show', `${commit}:deploy/${name}/chart/values.yaml`).stdout)
    const run = spawnSync('helm', ['template', 'demo', chart, '--kube-version', '1.37.0'], { encoding: 'utf8' })
    expect(run.stderr).not.toContain('Error')
    expect(run.stdout).toMatch(/^kind: (Deployment|DaemonSet)$/m)
  })
})
