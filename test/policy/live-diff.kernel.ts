// `kubewire diff --live` against kube-apiserver, which adds defaults to what was applied. Needs `pnpm originals`.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { originalBinary, startRealApiServer, whyNoOriginals } from '../harness/api-server.ts'
import { bundleDaemon } from '../harness/daemon.ts'
import { createNetns, whyNoNetns } from '../harness/netns.ts'

const reason = whyNoNetns() ?? whyNoOriginals('server', 'kube-apiserver', 'kubectl')

const pods = (app) => `
    metadata: {labels: {app: ${app}, example.org/team: sales}, annotations: {example.org/agent: 'on'}}
    spec:
      serviceAccountName: web
      hostAliases: [{ip: 192.0.2.1, hostnames: [legacy]}]
      dnsConfig: {searches: [example.org]}
      containers: [{name: main, image: main, ports: [{name: http, containerPort: 8080}]}]`
const manifests = `
apiVersion: v1
kind: Namespace
metadata: {name: shop, labels: {team: sales, example.org/tier: gold}}
${['Deployment', 'StatefulSet', 'DaemonSet']
  .map(
    (kind) => `---
apiVersion: apps/v1
kind: ${kind}
metadata: {name: web, namespace: shop}
spec:
  selector: {matchLabels: {app: web}}
  template:${pods('web')}`,
  )
  .join('\n')}
---
apiVersion: batch/v1
kind: Job
metadata: {name: report, namespace: shop}
spec:
  template:${pods('report')}
      restartPolicy: Never
${[
  'name: web, namespace: shop}\nspec: {',
  'name: peers, namespace: shop}\nspec: {clusterIP: None, publishNotReadyAddresses: true, ',
  'name: dual, namespace: shop}\nspec: {ipFamilyPolicy: PreferDualStack, sessionAffinity: ClientIP, ',
  'name: public, namespace: shop}\nspec: {type: LoadBalancer, externalTrafficPolicy: Local, loadBalancerIP: 192.0.2.7, ',
]
  .map(
    (start) =>
      `---\napiVersion: v1\nkind: Service\nmetadata: {${start}selector: {app: web}, ports: [{port: 80, targetPort: http}]}`,
  )
  .join('\n')}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: legacy, namespace: shop, labels: {kubernetes.io/service-name: legacy}}
addressType: IPv4
endpoints: [{addresses: [192.0.2.4]}]
ports: [{port: 80}]
---
apiVersion: v1
kind: Secret
metadata: {name: oauth2-proxy, namespace: shop}
stringData: {EMAIL_DOMAINS: example.org}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web, namespace: shop}
spec:
  ingressClassName: nginx
  tls: [{hosts: [shop.example.org], secretName: site}]
  rules: [{host: shop.example.org, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: reports, namespace: shop}
spec:
  podSelector: {matchLabels: {app: web}}
  ingress: [{from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: shop}}}], ports: [{port: 8080}]}]
`

it.skipIf(reason !== undefined).each([
  ['client-side apply', ['apply']],
  ['server-side apply', ['apply', '--server-side', '--field-manager=deployer']],
  ['create, as Helm 3 does', ['create']],
])('after %s, passes the same files, and names an edited or omitted field', async (_, verb) => {
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-live-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const netns = await createNetns('live')
  onTestFinished(() => netns.close())
  const { kubeconfig, close } = await startRealApiServer(netns)
  onTestFinished(close)
  const file = join(directory, 'all.yaml')
  writeFileSync(file, manifests)
  const kubectl = (...args) =>
    netns.run(originalBinary('kubectl'), ['--kubeconfig', kubeconfig, '--cache-dir', directory, ...args])
  // The Service IP allocator may become available after /readyz.
  const probe = ['create', 'service', 'clusterip', 'probe', '--tcp=80']
  await expect.poll(() => kubectl(...probe), { timeout: 60_000 }).toMatchObject({ exitCode: 0 })
  expect(await kubectl(...verb, '-f', file)).toMatchObject({ exitCode: 0 })
  // Another controller's field, which it sets by server-side apply too. After a client-side apply, kubectl would
  // instead hand all fields over to that manager.
  const other = join(directory, 'other.yaml')
  writeFileSync(
    other,
    'apiVersion: v1\nkind: Service\nmetadata: {name: web, namespace: shop, labels: {example.org/pool: a}}',
  )
  if (verb.join() !== 'apply')
    expect(await kubectl('apply', '--server-side', '--field-manager=other', '-f', other)).toMatchObject({ exitCode: 0 })
  const marked = await kubectl('label', '-f', file, 'example.org/owner=deployer')
  expect(marked.exitCode).toBe(0)
  const kubewire = await bundleDaemon('kubewire')
  const diffOf = async (text) => {
    writeFileSync(file, text)
    const failOn = ['--fail-on', 'exposed,lostProtections,cut,opened,notCompared']
    const args = [kubewire, 'diff', '--live', file, '--kubeconfig', kubeconfig, '-o', 'json', ...failOn]
    const { exitCode, stdout } = await netns.run(process.execPath, args)
    return [exitCode, ...(JSON.parse(stdout).uncomparedChanges ?? [])].join(' ')
  }

  expect(await diffOf(manifests)).toBe('0')
  expect(await diffOf(manifests.replace('192.0.2.7', '192.0.2.8'))).toMatch(/^1 .*shop\/public .*spec\.loadBalancerIP/)
  expect(await diffOf(manifests.replace('secretName: site', 'secretName: stie'))).toMatch(/^1 .*secretName/)
  const omitted = manifests
    .replace('loadBalancerIP: 192.0.2.7, ', '')
    .replace(', example.org/tier: gold', '')
    .replace(/ +hostAliases: .*\n/, '')
    .replace('EMAIL_DOMAINS: example.org', "EMAIL_DOMAINS: '*'")
  const report = await diffOf(omitted)
  expect(report).toMatch(/^1 .*shop\/public \(changed\) \[spec\.loadBalancerIP\]/)
  expect(report).toContain('Namespace shop (changed) [metadata.labels["example.org/tier"]]')
  expect(report).toContain('Deployment shop/web (changed) [spec.template.spec.hostAliases[*]')
  expect(report).toContain('Secret shop/oauth2-proxy (changed)')
})
