// The checks of `kubewire up --once` that modify the running examples/shop cluster, and verify that each change takes
// effect without a restart. Commands run in the network namespace of a Pod (`client`) or of an external client
// (`outside`). 10.96.10.1 is the cluster IP of the Service `tea`, and curl repeats a URL that has a range like
// `[1-40]`. Each mock Pod replies `NAME at ADDRESS …`, and `replyAddressesOf` lists the distinct addresses that
// replied.

import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { writeAtomic } from '@kubewire/daemon-kit'
import type { DemoContext } from '../context.ts'
import { demoNetwork } from '../plan.ts'
import { type DemoCheck, pollWithElapsedTime, replyAddressesOf } from './check.ts'
import { curlViaIngress } from './ingress.ts'

const slicePath = '/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices/tea-a'
/** The file of examples/shop that a check edits. */
export const editedFile = '40-data.yaml'

const ingressesPath = '/apis/networking.k8s.io/v1/namespaces/shop/ingresses'
const addedAddress = '10.244.1.13'

/**
 * The order matters, because a check may depend on the changes that earlier ones made. The ` after ` in `expected`
 * matches the elapsed time that `pollWithElapsedTime` appends to a result, as in `404 after 120 ms`.
 */
export const changeChecks: readonly DemoCheck[] = [
  {
    name: 'a new endpoint gets connections',
    expected: /10\.244\.1\.13[\s\S]* after /,
    describeAction: () => `PATCH endpointslice tea-a with ${addedAddress}; [client] curl http://10.96.10.1/`,
    perform: async (context) => {
      await addEndpoint(context)
      const command = ['curl', '-sS', '--max-time', '5', '-H', 'Connection: close', 'http://10.96.10.1/[1-40]'] as const
      return pollWithElapsedTime(
        async () => replyAddressesOf((await context.run('client', command)).stdout),
        hasAddedEndpoint,
      )
    },
  },
  {
    name: 'a new endpoint gets HTTP requests without an nginx reload',
    needsIngress: true,
    expected: /10\.244\.1\.13[\s\S]* after .*; same workers$/,
    describeAction: () => '[outside] curl https://shop.example.org/',
    perform: async (context) => {
      const before = await readNginxWorkerPids(context)
      const command = curlViaIngress('https://shop.example.org/[1-30]', '-k')
      const output = await pollWithElapsedTime(
        async () => replyAddressesOf((await context.run('outside', command)).stdout),
        hasAddedEndpoint,
      )
      const after = await readNginxWorkerPids(context)
      return `${output}; ${before !== '' && before === after ? 'same workers' : `workers ${before} became ${after}`}`
    },
  },
  {
    name: 'scaling a Deployment updates its endpoints',
    // The demo gives the Pods that it creates the first free addresses from 10.244.1.100.
    expected: /^10\.244\.1\.100:8080\n10\.244\.1\.101:8080\n10\.244\.1\.102:8080\n10\.244\.1\.103:8080 after /,
    describeAction: () => 'scale deployment milk to 4; [client] curl http://milk/',
    perform: async (context) => {
      await context.cluster.request({
        method: 'PATCH',
        path: '/apis/apps/v1/namespaces/shop/deployments/milk/scale',
        contentType: 'application/merge-patch+json',
        body: { spec: { replicas: 4 } },
      })
      const command = ['curl', '-sS', '--max-time', '5', '-H', 'Connection: close', 'http://milk/[1-60]'] as const
      const listEndpoints = async (): Promise<string> => replyAddressesOf((await context.run('client', command)).stdout)
      return pollWithElapsedTime(listEndpoints, (output) => output.split('\n').length === 4)
    },
  },
  {
    name: 'editing a manifest updates DNS',
    // 10.244.1.92 is the address of the endpoint db-2.
    expected: /^10\.244\.1\.92 after /,
    describeAction: () => 'edit 40-data.yaml: db-2 is ready; [client] dig db-2.db.data.svc.cluster.local',
    perform: async (context) => {
      const path = join(context.input.path, editedFile)
      const text = await readFile(path, 'utf8')
      await writeAtomic(path, text.replace(/(hostname: db-2, .*)ready: false/, '$1ready: true'))
      const command = ['dig', '+short', `@${demoNetwork.dnsServiceIp}`, 'db-2.db.data.svc.cluster.local'] as const
      return pollWithElapsedTime(
        async () => (await context.run('client', command)).stdout.trim(),
        (output) => output !== '',
      )
    },
  },
  {
    // "Quarantined" means that the controller leaves the Ingress out of nginx.conf. Its path is an invalid regex.
    name: 'an invalid Ingress is quarantined, and a valid one created later works',
    needsIngress: true,
    expected: /^tea at .* after /,
    describeAction: () =>
      'POST ingress broken (path /a(b), POST ingress fresh; [outside] curl http://fresh.example.org/',
    perform: async (context) => {
      await createIngress(context, 'broken', 'broken.example.org', '/a(b')
      await createIngress(context, 'fresh', 'fresh.example.org', '/')
      const command = curlViaIngress('http://fresh.example.org/')
      return pollWithElapsedTime(
        async () => (await context.run('outside', command)).stdout.trim(),
        (output) => output.startsWith('tea'),
      )
    },
  },
  {
    name: 'other Ingresses are unaffected',
    needsIngress: true,
    expected: /^orders at /,
    describeAction: () => '[outside] curl http://api.example.org/v1/ping',
    perform: async (context) =>
      (await context.run('outside', curlViaIngress('http://api.example.org/v1/ping'))).stdout.trim(),
  },
  {
    name: 'a deleted Ingress is no longer served',
    needsIngress: true,
    expected: /^404 after /,
    describeAction: () => 'DELETE ingress fresh; [outside] curl http://fresh.example.org/',
    perform: async (context) => {
      for (const name of ['broken', 'fresh']) {
        await context.cluster.request({ method: 'DELETE', path: `${ingressesPath}/${name}` })
      }
      const command = curlViaIngress('http://fresh.example.org/', '-o', '/dev/null', '-w', '%{http_code}')
      return pollWithElapsedTime(
        async () => (await context.run('outside', command)).stdout.trim(),
        (output) => output === '404',
      )
    },
  },
]

function hasAddedEndpoint(output: string): boolean {
  return output.split('\n').includes(`${addedAddress}:8080`)
}

async function addEndpoint(context: DemoContext): Promise<void> {
  const slice = await context.cluster.request<{ endpoints: object[] }>({ method: 'GET', path: slicePath })
  const endpoint = { addresses: [addedAddress], nodeName: demoNetwork.nodeName, conditions: { ready: true } }
  await context.cluster.request({
    method: 'PATCH',
    path: slicePath,
    contentType: 'application/merge-patch+json',
    body: { endpoints: [...slice.endpoints, endpoint] },
  })
}

async function createIngress(context: DemoContext, name: string, host: string, path: string): Promise<void> {
  const backend = { service: { name: 'tea', port: { name: 'http' } } }
  await context.cluster.request({
    method: 'POST',
    path: ingressesPath,
    body: {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata: { name, namespace: 'shop', annotations: { 'nginx.ingress.kubernetes.io/use-regex': 'true' } },
      spec: {
        ingressClassName: 'nginx',
        rules: [{ host, http: { paths: [{ path, pathType: 'ImplementationSpecific', backend }] } }],
      },
    },
  })
}

/** Returns the PIDs of the current nginx workers. They change with every reload. */
async function readNginxWorkerPids(context: DemoContext): Promise<string> {
  // nginx runs in the network namespace `addons`.
  const { stdout } = await context.runOnHost(['ip', 'netns', 'pids', context.layout.networkNamespaces.addons])
  const workers: string[] = []
  for (const pid of stdout.split('\n').filter((line) => line !== '')) {
    const title = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')
    // Exclude `nginx: worker process is shutting down`, which is left over from before a reload.
    if (/nginx: worker process\0*$/.test(title)) workers.push(pid)
  }
  return workers.sort().join(' ')
}
