// Each library in a user's bundle: it runs as ESM and as CommonJS, with no setting but the one in its README, and does not
// grow unnoticed.

import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { build } from 'esbuild'
import { afterAll, describe, expect, it } from 'vitest'

const scratch = mkdtempSync(join(tmpdir(), 'kwtest-bundles-'))
afterAll(() => rmSync(scratch, { recursive: true, force: true }))

const web = `{ kind: 'Service', metadata: { name: 'web' }, spec: { clusterIP: '10.96.4.4', ports: [{ port: 80 }] } }`
const kubeconfig = JSON.stringify({
  'current-context': 'a',
  contexts: [{ name: 'a', context: { cluster: 'a', user: 'a' } }],
  clusters: [{ name: 'a', cluster: { server: 'https://cluster.invalid' } }],
  users: [{ name: 'a', user: { token: 'a' } }],
})

/** `sizeKb` is that of the minified bundle in 0.2.0; for iptables-gen, with the validation of Services added. */
const programs = [
  {
    library: 'iptables-gen',
    sizeKb: 230,
    prints: 'iptables-restore',
    contents: `import { generateRules } from '@kubewire/iptables-gen'
      console.log(generateRules(${web}).command[0])`,
  },
  {
    library: 'nginx-gen',
    sizeKb: 454,
    prints: 'nginx.conf',
    contents: `import { generateNginx } from '@kubewire/nginx-gen'
      console.log(generateNginx(${web}).files[0].name)`,
  },
  {
    library: 'dns-core',
    sizeKb: 546,
    prints: '10.96.4.4',
    contents: `import { createResolver } from '@kubewire/dns-core'
      createResolver(${web})
        .answer({ questions: [{ type: 'A', name: 'web.default.svc.cluster.local' }] })
        .then(({ answers }) => console.log(answers[0].data))`,
  },
  {
    library: 'informer',
    sizeKb: 1088,
    prints: 'false',
    contents: `import { createInformer } from '@kubewire/informer'
      import { connectCluster } from '@kubewire/informer/connect'
      import { Services } from '@kubewire/informer/resources'
      connectCluster({ text: '${kubeconfig}' })
        .then((cluster) => console.log(createInformer(cluster.source(Services)).hasSynced))`,
  },
  {
    library: 'informer',
    entry: '/typed',
    sizeKb: 3523,
    prints: 'deployments',
    contents: `import { V1Deployment } from '@kubernetes/client-node'
      import { typedResource } from '@kubewire/informer/typed'
      console.log(typedResource(V1Deployment, 'apps/v1').plural)`,
  },
]

describe.each(['esm', 'cjs'])('as %s', (format) => {
  it.each(programs.map((one) => [one.library + (one.entry ?? ''), one]))('%s', async (_, program) => {
    const { library, contents, prints, sizeKb } = program
    const readme = readFileSync(join(import.meta.dirname, '../../packages', library, 'README.md'), 'utf8')
    const banner = format === 'esm' ? /--banner:js="(.*)"/.exec(readme)?.[1] : undefined
    const outfile = join(scratch, format === 'esm' ? 'main.mjs' : 'main.cjs')
    await build({
      stdin: { contents, resolveDir: import.meta.dirname },
      bundle: true,
      minify: true,
      platform: 'node',
      banner: { js: banner ?? '' },
      format,
      outfile,
    })
    expect(execFileSync(process.execPath, [outfile], { cwd: scratch, encoding: 'utf8' })).toBe(`${prints}\n`)
    expect(statSync(outfile).size / 1000).toBeLessThanOrEqual(sizeKb * 1.1)
  })
})
