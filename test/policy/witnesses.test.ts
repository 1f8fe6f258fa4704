// Every witness command of `diff`, run on both sides, says what its entry says.

import { execFileSync } from 'node:child_process'
import { diff, type Witness } from '@kubewire/analysis'
import { expect, it } from 'vitest'
import { runCli } from '../../apps/kubewire/src/run-cli.ts'
import type { Seeded } from '../differential/seeded.ts'
import { configMap } from '../ingress/lab/objects.ts'
import { forSeeds } from './for-seeds.ts'
import { type Cluster, objectsOf, seededCluster, seededEdit } from './gate/edits.ts'
import { app, manifest } from './gate/manifests.ts'

/** What the referee with real nginx cannot vary. */
function seededSurroundings(random: Seeded) {
  const balancer = { type: 'LoadBalancer', allocateLoadBalancerNodePorts: false }
  return {
    ingressClassName: random.pick(['nginx', 'nginx', 'nginx-internal']),
    database: random.pick([
      {},
      { type: 'NodePort' },
      balancer,
      { ...balancer, loadBalancerClass: 'x.test/internal' },
      { ...balancer, loadBalancerSourceRanges: ['198.51.100.0/24'] },
    ]),
    policies: random.some(
      [manifest('networking.k8s.io/v1 NetworkPolicy', 'p', { podSelector: { matchLabels: { app: 'cache' } } })],
      0.5,
    ),
  }
}

function filesOf(cluster: Cluster, { ingressClassName, database, policies }): string {
  const additions = { Ingress: { ingressClassName }, HTTPRoute: { parentRefs: [{ name: 'edge' }] } }
  return [
    ...['gate-web', 'gate-admin', 'gate-next', 'gate-nothing', 'cache'].flatMap((name) => app(name)),
    ...app('db', database),
    ...policies,
    manifest('gateway.networking.k8s.io/v1 Gateway', 'edge', {
      gatewayClassName: 'kubewire',
      listeners: [{ name: 'http', protocol: 'HTTP', port: 80 }],
    }),
    configMap('ingress-nginx', 'ingress-nginx-controller', cluster.settings),
    ...objectsOf(cluster).map((one) => (one.spec ? { ...one, spec: { ...one.spec, ...additions[one.kind] } } : one)),
  ]
    .map((one) => `---\n${JSON.stringify(one)}\n`)
    .join('')
}

async function run(command: string, files: string) {
  const words = execFileSync('sh', ['-c', `printf '%s\\n' ${command}`], { encoding: 'utf8' })
    .trimEnd()
    .split('\n')
  const chunks: string[] = []
  await runCli([...words.slice(1), '-f', '-', '-o', 'json'], {
    writeStdout: (text) => chunks.push(text),
    writeStderr: () => {},
    readStdin: async () => files,
    hasColour: false,
  })
  return JSON.parse(chunks.join(''))
}

/** Whether `explain` was certain. */
async function expectAgreement(witness: Witness, said: string, files: string): Promise<boolean> {
  const { verdict, summary, hops, backends } = await run(witness.command, files)
  const context = `${JSON.stringify(witness)}: ${summary}`
  if (verdict === 'unknown') return false
  if (/^answers 30/.test(said))
    expect(hops.find(({ stage }) => stage === 'route')?.what, context).toContain(said.slice(0, 11))
  else expect(verdict, context).toBe(/^(?:goes to|passes|allowed|reaches)/.test(said) ? 'reaches' : 'fails')
  for (const [, name] of said.matchAll(/goes to victim\/([\w-]+)/g))
    expect(
      backends.map((one) => one.service.name),
      context,
    ).toContain(name)
  return true
}

it('explain agrees with each witness on both sides', {
  timeout: 300_000 + 1000 * Number(process.env['KUBEWIRE_FUZZ_SECONDS'] ?? 0),
}, async () => {
  const certain: boolean[] = []
  await forSeeds(async (random) => {
    for (let round = 0; round < 8; round++) {
      const cluster = seededCluster(random)
      const edited = seededEdit(random, seededEdit(random, cluster).cluster).cluster
      const [before, after] = [cluster, edited].map((one) => filesOf(one, seededSurroundings(random)))
      const { exposed, lostProtections, cut, opened } = diff(before, after)
      for (const { witness } of [...exposed, ...lostProtections, ...cut, ...opened])
        if (witness.command)
          certain.push(
            await expectAgreement(witness, witness.before, before),
            await expectAgreement(witness, witness.after, after),
          )
    }
  })
  // `explain` does not claim to know about a host that no file names, or about an Ingress with a stand-in.
  expect(certain.filter(Boolean).length / certain.length).toBeGreaterThan(0.85)
})
