// `undefined` means absent, and a near miss of an option's name is a warning.

import { createResolver } from '@kubewire/dns-core'
import { generateRules, proxyOptions } from '@kubewire/iptables-gen'
import { snapshotOf } from '@kubewire/kube-model'
import { ingress } from '@kubewire/kube-model/testing'
import { generateNginx, renderConfig, translateIngresses } from '@kubewire/nginx-gen'
import { loadCluster } from '@kubewire/testing'
import { describe, expect, it } from 'vitest'
import { seeded } from '../differential/seeded.ts'
import { protectedSite } from './protected-clusters.ts'

const { others, protecting } = protectedSite(seeded(7))
const objects = [...others, ...protecting]
const snapshot = snapshotOf(objects)
const model = translateIngresses(snapshot).value
const flags = Object.keys(model.options).join(' ')
const proxy =
  'zone nodeIp masqueradeBit masqueradeAll detector nodePortAddresses localhostNodePorts dropsInvalid nfacct allowsExternalIps largeClusterEndpoints digest'

async function resolve(options) {
  const { answer, problems } = createResolver(objects, options)
  return { problems, response: await answer({ questions: [{ type: 'A', name: 'web.shop.svc.cluster.local' }] }) }
}

const shown = (cluster) => [cluster.nginxConfig(), cluster.rules(), cluster.zone()]

describe.each([
  ['createResolver', resolve, 'corefile isPreview log random previous files env plugins localAddresses'],
  [
    'generateRules',
    (options) => generateRules(objects, options),
    `${proxy} family nodeName mode isPreview clusterCidr installed previous`,
  ],
  [
    'generateNginx',
    (options) => generateNginx(objects, options),
    `${flags} allowedLocalPorts nginxVersion keyMatches isPreview resolvers previous`,
  ],
  ['proxyOptions', (options) => proxyOptions({ family: 4, nodeName: 'a', ...options }), proxy],
  ['translateIngresses', (options) => translateIngresses(snapshot, options), flags],
  [
    'renderConfig',
    (paths) => renderConfig(model, paths),
    'filesDir tempDir pidFile accessLog errorLog defaultCertificate resolvers luaDir modulesDir mimeTypes',
  ],
  [
    'loadCluster',
    (options) => shown(loadCluster(objects, options)),
    'env namespace exclude values set release allowsDownloads variables isComplete node podCidr corefile ingress',
  ],
  ["loadCluster's ingress", (ingress) => loadCluster(objects, { ingress }).nginxConfig(), flags],
])('%s', (_, call, names) => {
  it('takes undefined for an absent option', async () => {
    const wanted = await call({})
    for (const name of names.split(' ')) expect(await call({ [name]: undefined }), name).toEqual(wanted)
  })
})

it.each([
  ['clusterCIDR', 'clusterCidr', generateRules],
  ['masquerade-all', 'masqueradeAll', generateRules],
  ['coreFile', 'corefile', createResolver],
  ['previos', 'previous', createResolver],
  ['ingressClassName', 'ingressClass', generateNginx],
  ['configMapName', 'configMap', generateNginx],
  ['nginxversion', 'nginxVersion', generateNginx],
])('warns of %s, but not of a name that is the caller’s own', (name, meant, call) => {
  expect(call([], { [name]: 'a', colour: 'red' }).problems).toMatchObject([
    { severity: 'warning', object: { kind: 'Option', name }, message: `unknown option, did you mean ${meant}?` },
  ])
})

it('generateNginx advises its own option for a redirect with a variable, and that option works', () => {
  const site = ingress('shop/old', {
    ingressClassName: 'nginx',
    rules: [
      {
        host: 'old.test',
        http: {
          paths: [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } }],
        },
      },
    ],
  })
  const annotations = { 'nginx.ingress.kubernetes.io/permanent-redirect': 'https://new.test$request_uri' }
  const input = [...others, { ...site, metadata: { ...site.metadata, annotations } }]
  expect(
    generateNginx(input)
      .problems.map(({ message }) => message)
      .join(),
  ).toContain('validatesAnnotations: false')
  expect(generateNginx(input, { validatesAnnotations: false }).files.at(-1).content).toContain('https://new.test')
})
