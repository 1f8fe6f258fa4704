import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { createComparisonReporter } from '../compare/compare-command.ts'
import { runCli } from '../run-cli.ts'

/** FILE is a kube-proxy ConfigMap as on EKS. */
async function run(line) {
  const directory = mkdtempSync(join(tmpdir(), 'kubewire-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const file = join(directory, 'input.yaml')
  writeFileSync(
    file,
    'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: kube-proxy }\ndata: { kubeconfig: "kind: Config" }\n',
  )
  const printed = []
  const print = (text) => printed.push(text)
  return [
    await runCli(line.replaceAll('FILE', file).split(' '), { writeStdout: print, writeStderr: print }),
    printed.join(''),
  ]
}

it.each([
  ['proxy compare --node one --rules FILE --config FILE -f FILE', 3, 'holds no KubeProxyConfiguration'],
  ['ingress compare --config FILE -f FILE --publish-service=edge/main', 3, 'nginx.conf'],
  ['ingress compare --config FILE -f FILE --publish-servise=edge/main', 2, 'unknown flag'],
  ['audit -f FILE --election-id=leader --running-version 1.11.8', 0, '--enable-metrics=true'],
  ['audit -f FILE --running-version latest', 2, 'expected --running-version'],
])('%s exits with %i', async (line, code, text) => {
  expect(await run(line)).toEqual([code, expect.stringContaining(text)])
})

it.each([
  [{ setting: 'strict-validate-path-type' }, 1],
  [{}, 0],
])('exits with 1 only while a change needs a setting: %j', (change, code) => {
  const report = createComparisonReporter('json', { writeStdout() {}, writeStderr() {} })
  expect(report({ counts: { same: 1, different: 0, notCompared: 0 }, different: [], changes: [change] }, [])).toBe(code)
})

it.each([
  [[{ isCorrection: true }], 0],
  [[{ isCorrection: true }, { intended: 'link' }], 1],
])('with the differences %j exits with %i', (different, code) => {
  const report = createComparisonReporter('json', { writeStdout() {}, writeStderr() {} })
  expect(report({ counts: { same: 0, different: 1, notCompared: 0 }, different, changes: [] }, [])).toBe(code)
})
