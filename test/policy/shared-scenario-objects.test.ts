// `kubewire test` shares loaded manifests between scenario files. Each file must get the results that it gets alone.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { runCli } from '../../apps/kubewire/src/run-cli.ts'
import { forSeeds } from './for-seeds.ts'
import { writeFiles } from './workflow/generated-workflow.ts'

const metadata = { name: 'web', namespace: 'shop' }
const service = (port) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata,
  spec: { selector: { app: 'web' }, ports: [{ port, targetPort: 8080 }] },
})
const pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { ...metadata, labels: { app: 'web' } },
  spec: { containers: [{ name: 'web', image: 'web', ports: [{ containerPort: 8080 }] }] },
}
const manifests = (port) => [service(port), pod].map((one) => JSON.stringify(one)).join('\n---\n')
const sources = [{ environment: 'a' }, { environment: 'b' }, { manifests: ['../a.yaml'] }, { manifests: ['../b.yaml'] }]
const connections = [80, 81, 82].map((port) => ({
  from: 'pod/shop/web',
  to: `web.shop:${port}`,
  expect: { verdict: 'reaches' },
}))

async function outcomesOf(path) {
  let text = ''
  const writeStdout = (more) => {
    text += more
  }
  await runCli(['test', path], { writeStdout, writeStderr: () => {}, readStdin: async () => '', hasColour: false })
  return text.match(/^(?:not )?ok \d+.*/gm).map((line) => line.replace(/ \d+/, ''))
}

it("no scenario's objects or settings reach another file", () =>
  forSeeds(async (random) => {
    const root = mkdtempSync(join(tmpdir(), 'kwtest-shared-'))
    const scenarios = Array.from({ length: 16 }, (_, i) => [
      `tests/${10 + i}.yaml`,
      JSON.stringify({
        ...random.pick(sources),
        ...(random.chance(0.4) && { cluster: [service(random.pick([80, 82]))] }),
        ...(random.chance(0.3) && { complete: true }),
        connections,
      }),
    ])
    writeFiles(root, {
      'a.yaml': manifests(80),
      'b.yaml': manifests(81),
      'kubewire.yaml': 'environments: {a: {sources: [{file: a.yaml}]}, b: {sources: [{file: b.yaml}]}}',
      '.git/HEAD': '',
      ...Object.fromEntries(scenarios),
    })
    try {
      const alone = []
      for (const [path] of scenarios) alone.push(...(await outcomesOf(join(root, path))))
      expect(alone.filter((line) => line.startsWith('ok'))).toHaveLength(scenarios.length)
      expect(await outcomesOf(join(root, 'tests'))).toEqual(alone)
    } finally {
      rmSync(root, { recursive: true })
    }
  }))
