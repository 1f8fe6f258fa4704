// The manifests in `deploy/`: they parse, kustomizations list what is there, images copy what the build makes, and the
// rights are those of the resources that each daemon names in its sources.

import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseManifests } from '@kubewire/kube-model/manifest'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'

const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))))

/** Resource as the informer package names it → as RBAC does. */
const resourceNames: Readonly<Record<string, string>> = {
  Services: 'services',
  EndpointSlices: 'endpointslices',
  Namespaces: 'namespaces',
  Pods: 'pods',
  Nodes: 'nodes',
  Secrets: 'secrets',
  ConfigMaps: 'configmaps',
  Ingresses: 'ingresses',
  IngressClasses: 'ingressclasses',
  ServiceImports: 'serviceimports',
  ServiceCidrs: 'servicecidrs',
}

/** The program of each original's image: what Deployments that are already there name. */
const originalNames: Readonly<Record<string, string>> = {
  'coredns-ts': '/coredns',
  'kube-proxy-ts': '/usr/local/bin/kube-proxy',
  'ingress-ts': '/nginx-ingress-controller',
}

/** What only some want, and what says so itself. */
const chosenByHand: ReadonlySet<string> = new Set(['rbac-named-secrets.yaml'])

interface Role {
  readonly kind: string
  readonly rules?: readonly { readonly resources: readonly string[]; readonly verbs: readonly string[] }[]
}

describe.each(['coredns-ts', 'kube-proxy-ts', 'ingress-ts'])('deploy/%s', (daemon) => {
  const dir = join(root, 'deploy', daemon)
  const read = (file: string): string => readFileSync(join(dir, file), 'utf8')
  const { resources } = parse(read('kustomization.yaml')) as { resources: string[] }

  it('the kustomization lists every manifest, and all of them parse', () => {
    const manifests = readdirSync(dir).filter((file) => file.endsWith('.yaml') && file !== 'kustomization.yaml')
    expect([...resources].sort()).toEqual(manifests.filter((file) => !chosenByHand.has(file)).sort())
    for (const file of resources) expect(parseManifests(read(file), file).problems, file).toEqual([])
  })

  it('the root file system is read-only', () => {
    const { spec } = parse(read(daemon === 'kube-proxy-ts' ? 'daemonset.yaml' : 'deployment.yaml'))
    expect(spec.template.spec.containers).toMatchObject([{ securityContext: { readOnlyRootFilesystem: true } }])
  })

  it('troubleshooting has an entry for each alert, and for no other', () => {
    const page = readFileSync(join(root, 'docs/troubleshooting.md'), 'utf8')
    const section = page.split(/^## /m).find((text) => text.startsWith(`${daemon} alerts`)) ?? ''
    const alerts = read('chart/files/alerts.yaml').match(/(?<=- alert: ).*/g) ?? []
    expect(section.match(/(?<=^### ).*/gm)?.sort()).toEqual(alerts.sort())
  })

  it('the image holds the bundle, and starts it under the name of the original', () => {
    const text = read('Dockerfile')
    expect(text).toContain(`COPY --from=build /out/ /opt/${daemon}/\n`)
    expect(text).toMatch(new RegExp(`ln -s /opt/${daemon}/(main.js|launch) /?${originalNames[daemon].slice(1)} `))
    expect(text.match(/^(?:ENTRYPOINT|CMD) .*/gm)?.at(-1)).toContain(`["${originalNames[daemon]}"]`)
  })

  it('it may list exactly the resources that its sources name', () => {
    const watched = new Set<string>()
    for (const path of readdirSync(join(root, 'apps', daemon, 'src'), { recursive: true, encoding: 'utf8' })) {
      if (!path.endsWith('.ts') || path.endsWith('.test.ts')) continue
      const text = readFileSync(join(root, 'apps', daemon, 'src', path), 'utf8')
      const imports = [...text.matchAll(/import \{([^}]*)\} from '@kubewire\/informer\/resources'/g)]
      for (const [, names = ''] of imports)
        for (const name of names.split(',')) watched.add(resourceNames[name.trim()] ?? '')
    }
    watched.delete('')
    const roles: Role[] = []
    for (const text of read('rbac.yaml').split(/^---$/m)) roles.push(parse(text) as Role)
    const granted = roles
      .filter(({ kind }) => kind === 'ClusterRole')
      .flatMap(({ rules }) => rules ?? [])
      .filter(({ verbs }) => verbs.includes('list'))
      .flatMap((rule) => rule.resources)
    expect(granted.sort()).toEqual([...watched].sort())
  })
})

describe('the Dockerfiles', () => {
  const read = (daemon: string): string => readFileSync(join(root, 'deploy', daemon, 'Dockerfile'), 'utf8')

  it.each([
    ['coredns-ts', ['/usr/local/libexec/sh', '/usr/local/libexec/setpriv']],
    ['ingress-ts', ['/usr/bin/dumb-init', '/usr/local/libexec/sh', '/usr/local/libexec/setpriv']],
  ])('%s keeps NET_BIND_SERVICE in every program that runs before Node', (daemon, programs) => {
    const lastStage = read(daemon)
      .split(/^FROM /m)
      .at(-1)
    for (const program of programs) expect(lastStage).toContain(`cap_net_bind_service=+p ${program}`)
  })

  it.each(['coredns-ts', 'kube-proxy-ts', 'ingress-ts'])('%s upgrades the packages of its base image', (daemon) => {
    expect(read(daemon)).toMatch(/apt-get update && apt-get upgrade -y /)
  })

  it.each(['iptables', 'nftables', 'conntrack', 'nfacct'])('kube-proxy-ts installs %s', (name) => {
    expect(/apt-get install .*/.exec(read('kube-proxy-ts'))?.[0].split(' ')).toContain(name)
  })
})
