import { expect, it } from 'vitest'
import { planCorefile } from '../config/plan-corefile.ts'
import { chooseClientOptions, connectToApiServer } from './connect-access.ts'
import { connectPlugins } from './connect-plugins.ts'

const pod = { KUBERNETES_SERVICE_HOST: 'api.invalid', KUBERNETES_SERVICE_PORT: '443' }
const tls = { cert: 'c', key: 'k', ca: 'a' }

it.each([
  [{}, {}],
  [
    { kubeconfig: { file: 'f', context: 'c' }, endpoint: 'https://a' },
    { kubeconfig: 'f', context: 'c' },
  ],
  [{ kubeconfig: { file: 'f' } }, { kubeconfig: 'f', context: '' }],
  [
    { endpoint: 'https://a', tls },
    { server: 'https://a', tlsFiles: tls },
  ],
  [
    { endpoint: 'a:6443', tls },
    { server: 'https://a:6443', tlsFiles: tls },
  ],
  [{ endpoint: 'a:8080' }, { server: 'http://a:8080', tlsFiles: {} }],
])('in a Pod, turns the access settings %j into the client options %j', (access, expected) =>
  expect(chooseClientOptions(access, pod)).toEqual(expected),
)

it.each(Object.keys(pod))("throws instead of using the user's kubeconfig when %s is unset", (name) => {
  expect(() => chooseClientOptions({}, { ...pod, [name]: undefined })).toThrow('in-cluster configuration')
})

it("rejects a missing kubeconfig file with CoreDNS's error message", async () => {
  await expect(connectToApiServer({ kubeconfig: { file: '/does/not/exist' } })).rejects.toThrow('stat /does/not/exist')
})

const using = (plugin, file) => `${plugin} {\nkubeconfig ${file}\n}\n`
const plansOf = (blocks) =>
  planCorefile(
    { text: blocks.map((lines, at) => `z${at} {\nerrors\n${lines}\n}\n`).join(''), fileName: 'Corefile' },
    53,
  ).value

it.each([
  ['the service account when no kubeconfig is given', ['k8s_gateway'], undefined],
  ['its own kubeconfig', [using('kubernetes', '/a') + using('k8s_gateway', '/b')], '/b'],
  ["the kubeconfig of another block's kubernetes plugin", [using('kubernetes', '/a'), 'k8s_gateway'], '/a'],
  [
    "the kubeconfig of its own block's kubernetes plugin rather than another block's",
    [`${using('kubernetes', '/a')}k8s_gateway`, `${using('kubernetes', '/b')}k8s_gateway`],
    '/b',
  ],
])('k8s_gateway connects with %s', async (_name, blocks, file) => {
  const [plans, connected] = [plansOf(blocks), []]
  const ports = await connectPlugins(plans, {
    connect: async (access) => connected.push(access),
    watchObjects: (access) => access,
  })
  const access = ports.watchObjects({}, {}, { name: 'k8s_gateway', block: plans.at(-1).facts })
  expect([access.kubeconfig?.file, access.maxInflight, connected.includes(access)]).toEqual([file, 0, true])
})

it('connects only plugins that read the cluster, and names the plugin in a connection error', async () => {
  const clusters = { connect: () => Promise.reject(new Error('no token')) }
  await connectPlugins(plansOf(['whoami']), clusters)
  await expect(connectPlugins(plansOf(['kubernetes']), clusters)).rejects.toThrow('plugin/kubernetes: no token')
})
