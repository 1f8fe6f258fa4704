// `kubewire explain` on the live cluster, against real requests from the same Pod.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Diagnosis, Verdict } from '@kubewire/analysis'
import { gatewayApiDefinitions } from '@kubewire/mini-apiserver'
import { say } from '../../results.ts'
import { eventually } from '../../wait.ts'
import type { Workstation } from '../../workstation.ts'
import type { Scenario } from '../scenario.ts'
import { installIngressChart, listOf } from '../steps.ts'
import { commonObjects, namespace, type Path, paths } from './faults.ts'

const probe = readFileSync(join(import.meta.dirname, 'request-child.ts'), 'utf8')

export const explainFaults: Scenario = {
  name: 'explain: verdicts and causes agree with real requests',
  addons: 'kubewire',
  async run(shell) {
    try {
      await compare(shell, await inject(shell))
    } finally {
      await shell.sh(`kubectl delete referencegrants,gateways --all -A
        kubectl -n ${namespace} delete deployments,pods --all
        kubectl delete namespace ${namespace} --ignore-not-found
        helm uninstall ingress-ts -n ingress-ts --ignore-not-found`)
      await shell.sh('kubectl delete -f -', listOf(gatewayApiDefinitions()))
    }
  },
}

/** Resolves to the paths with their addresses filled in. */
async function inject(shell: Workstation): Promise<readonly Path[]> {
  const { nodes } = shell.cluster
  await shell.sh(
    'kubectl apply -f - && kubectl wait --for condition=Established crd --all',
    listOf(gatewayApiDefinitions()),
  )
  await shell.sh(`kubectl create namespace ${namespace}`)
  await eventually(() => shell.sh(`kubectl -n ${namespace} get serviceaccount default`))
  // Before the controller, whose webhook would reject some of them.
  await shell.sh(
    'kubectl apply -f -',
    listOf([...commonObjects(nodes), ...paths.flatMap(({ objects = [] }) => objects)]),
  )
  await installIngressChart(shell, 'ingress-ts', { gatewayAPI: { enabled: true, serviceType: 'ClusterIP' } })
  const clients = new Set(paths.map(({ from = 'client' }) => from))
  await shell.sh(`kubectl -n ${namespace} wait --for condition=Ready --timeout 2m pod api ${[...clients].join(' ')}
    kubectl -n ${namespace} wait --for condition=Programmed --timeout 2m gateway edge`)
  const gateway = await shell.sh(`kubectl -n ${namespace} get gateway edge -o jsonpath='{.status.addresses[0].value}'`)
  const [node = ''] = await shell.nodeAddresses(nodes[0] ?? '')
  return paths.map((path) => ({ ...path, to: path.to.replace('GATEWAY', gateway).replace('NODE', node) }))
}

async function compare(shell: Workstation, all: readonly Path[]): Promise<void> {
  const healthy = all.filter(({ cause }) => cause === undefined)
  const faulty = all.filter(({ cause }) => cause !== undefined)
  // Once the healthy paths work, a failure is not just a daemon that has yet to catch up.
  for (const path of healthy)
    await eventually(async () => assert.deepEqual(await request(shell, path), ['ok'], path.name), 60)
  const queue = [...healthy, ...faulty]
  const disagreements: string[] = []
  const work = async (): Promise<void> => {
    for (let path = queue.shift(); path !== undefined; path = queue.shift())
      disagreements.push(...(await disagreement(shell, path)))
  }
  await Promise.all([work(), work()])
  assert.equal(disagreements.length, 0, disagreements.join('\n'))
  say(`  ${healthy.length} healthy paths and ${faulty.length} faults`)
}

async function disagreement(shell: Workstation, path: Path): Promise<readonly string[]> {
  const { name, cause, outcome = cause === undefined ? 'reaches' : 'fails', isHidden } = path
  const [results, diagnosis] = await Promise.all([request(shell, path), explain(shell, path)])
  const real: Verdict = !results.includes('ok') ? 'fails' : results.length > 1 ? 'partly' : 'reaches'
  const object = diagnosis.cause?.object
  const named = object && `${object.kind} ${object.name}`
  const agrees =
    real === outcome &&
    diagnosis.verdict === (isHidden ? 'unknown' : real) &&
    named === cause &&
    (object?.namespace ?? namespace) === namespace
  return agrees
    ? []
    : [
        `${name}: expected ${outcome} (${cause}); requests gave ${results.join(', ')}; explain says ${diagnosis.verdict} (${named}): ${diagnosis.summary}`,
      ]
}

async function request(shell: Workstation, { from = 'client', to, host = '' }: Path): Promise<readonly string[]> {
  const node = `node --no-warnings --input-type=module-typescript - '${to}' '${host}'`
  return JSON.parse(await shell.sh(`kubectl -n ${namespace} exec -i ${from} -- ${node}`, probe)) as string[]
}

async function explain(shell: Workstation, { from = 'client', to, host }: Path): Promise<Diagnosis> {
  const header = host === undefined ? '' : `-H 'Host: ${host}'`
  const line = `node kubewire/main.js explain '${to}' --from pod/${namespace}/${from} ${header} -o json`
  return JSON.parse(await shell.sh(`${line} || [ $? = 1 ]`)) as Diagnosis
}
