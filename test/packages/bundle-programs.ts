// A small program for each library, bundled as a user would: with no setting but the one in the library's README.

import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'esbuild'

export interface LibraryProgram {
  /** The library, with its subpath if any. */
  readonly entry: string
  readonly contents: string
  readonly prints: string
}

/** Has the size of each program's bundle in the latest release, in kB. */
export const sizesPath: string = join(import.meta.dirname, 'bundle-sizes.json')

const web = `{ kind: 'Service', metadata: { name: 'web' }, spec: { clusterIP: '10.96.4.4', ports: [{ port: 80 }] } }`
const kubeconfig = JSON.stringify({
  'current-context': 'a',
  contexts: [{ name: 'a', context: { cluster: 'a', user: 'a' } }],
  clusters: [{ name: 'a', cluster: { server: 'https://cluster.invalid' } }],
  users: [{ name: 'a', user: { token: 'a' } }],
})

export const programs: readonly LibraryProgram[] = [
  {
    entry: 'iptables-gen',
    prints: 'iptables-restore',
    contents: `import { generateRules } from '@kubewire/iptables-gen'
      console.log(generateRules(${web}).command[0])`,
  },
  {
    entry: 'nginx-gen',
    prints: 'nginx.conf',
    contents: `import { generateNginx } from '@kubewire/nginx-gen'
      console.log(generateNginx(${web}).files[0].name)`,
  },
  {
    entry: 'dns-core',
    prints: '10.96.4.4',
    contents: `import { createResolver } from '@kubewire/dns-core'
      createResolver(${web})
        .answer({ questions: [{ type: 'A', name: 'web.default.svc.cluster.local' }] })
        .then(({ answers }) => console.log(answers[0].data))`,
  },
  {
    entry: 'informer',
    prints: 'false',
    contents: `import { createInformer } from '@kubewire/informer'
      import { connectCluster } from '@kubewire/informer/connect'
      import { Services } from '@kubewire/informer/resources'
      connectCluster({ text: '${kubeconfig}' })
        .then((cluster) => console.log(createInformer(cluster.source(Services)).hasSynced))`,
  },
  {
    entry: 'informer/typed',
    prints: 'deployments',
    contents: `import { V1Deployment } from '@kubernetes/client-node'
      import { typedResource } from '@kubewire/informer/typed'
      console.log(typedResource(V1Deployment, 'apps/v1').plural)`,
  },
]

/** Writes the minified bundle, and returns its size in kB. Needs the built libraries. */
export async function bundleProgram(
  { entry, contents }: LibraryProgram,
  format: 'esm' | 'cjs',
  outfile: string,
): Promise<number> {
  const [library = ''] = entry.split('/')
  const reference = readFileSync(join(import.meta.dirname, `../../docs/reference/${library}.md`), 'utf8')
  const banner = format === 'esm' ? /--banner:js="(.*)"/.exec(reference)?.[1] : undefined
  await build({
    stdin: { contents, resolveDir: import.meta.dirname },
    bundle: true,
    minify: true,
    platform: 'node',
    banner: { js: banner ?? '' },
    format,
    outfile,
  })
  return Math.round(statSync(outfile).size / 1000)
}
