// Checks that traffic, probes and metrics work in each IP family of the cluster.

import assert from 'node:assert/strict'
import type { V1PodList, V1Service } from '@kubernetes/client-node'
import { dnsAddon } from '../addons.ts'
import { familyOf, urlHost } from '../cluster/addresses.ts'
import { eventually } from '../wait.ts'
import type { Workstation } from '../workstation.ts'
import { requestWeb } from './steps.ts'

/** The A or AAAA record, ClusterIP and NodePort of a new Service, and the HTTP endpoints of the proxy and DNS. */
export async function expectServicesInEveryFamily(shell: Workstation): Promise<void> {
  await withNodePortService(shell, 'default', 'deployment/web', 8080, async ({ metadata, spec }) => {
    assert.deepEqual(spec?.clusterIPs?.map(familyOf), shell.cluster.families)
    for (const clusterIp of spec?.clusterIPs ?? []) {
      const script = `dns.promises.lookup('${metadata?.name}', ${familyOf(clusterIp).at(-1)}).then(({ address }) => console.log(address))
        .then(() => fetch('http://${urlHost(clusterIp)}')).then((response) => response.text()).then(console.log)`
      for (const pod of (await shell.sh('kubectl get pods -l app=client -o name')).split('\n')) {
        const output = await eventually(() => shell.sh(`kubectl exec ${pod} -- node -e "${script}"`))
        assert.match(output, new RegExp(`^${clusterIp}\n.*"pod":"web-`))
      }
    }
    await expectWebOnEveryAddress(shell, spec?.ports?.[0]?.nodePort)
  })
  for (const address of await nodeAddresses(shell))
    for (const path of ['healthz', 'livez']) await shell.sh(`curl -fsS 'http://${urlHost(address)}:10256/${path}'`)
  for (const { status } of (await shell.get<V1PodList>(`pods ${dnsAddon.pods}`)).items)
    for (const { ip = '' } of status?.podIPs ?? [])
      for (const path of ['8080/health', '8181/ready', '9153/metrics'])
        await shell.onNode(shell.cluster.nodes[0] ?? '', `curl -fsS 'http://${urlHost(ip)}:${path}'`)
}

/** The Ingress `web` through the controller of this namespace. */
export function expectIngressInEveryFamily(shell: Workstation, namespace: string): Promise<void> {
  return withNodePortService(shell, namespace, `deployment/${namespace}-controller`, 80, ({ spec }) =>
    expectWebOnEveryAddress(shell, spec?.ports?.[0]?.nodePort),
  )
}

async function expectWebOnEveryAddress(shell: Workstation, port: number | undefined): Promise<void> {
  for (const address of await nodeAddresses(shell))
    assert.match(await eventually(() => requestWeb(shell, `http://${urlHost(address)}:${port}`)), /"pod":"web-/)
}

async function nodeAddresses(shell: Workstation): Promise<readonly string[]> {
  const all = (await Promise.all(shell.cluster.nodes.map((node) => shell.nodeAddresses(node)))).flat()
  assert.equal(all.length, shell.cluster.nodes.length * shell.cluster.families.length)
  return all
}

/** The Service is new, so that no rule left by another proxy can serve it. */
async function withNodePortService(
  shell: Workstation,
  namespace: string,
  workload: string,
  targetPort: number,
  use: (service: V1Service) => Promise<void>,
): Promise<void> {
  const name = `new-${Date.now()}`
  await shell.sh(`kubectl -n ${namespace} expose ${workload} --name ${name} --type NodePort --port 80 --target-port ${targetPort} \
    --overrides '{"spec": {"ipFamilyPolicy": "PreferDualStack"}}'`)
  try {
    await use(await shell.get<V1Service>(`-n ${namespace} service ${name}`))
  } finally {
    await shell.sh(`kubectl -n ${namespace} delete service ${name}`)
  }
}
