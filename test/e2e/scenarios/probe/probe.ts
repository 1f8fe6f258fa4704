// `kubewire explain --probe` on the live cluster: it names each fault, and changes nothing unasked.

import assert from 'node:assert/strict'
import { testImage } from '../../images/sources.ts'
import { say } from '../../results.ts'
import { eventually } from '../../wait.ts'
import type { Workstation } from '../../workstation.ts'
import type { Scenario } from '../scenario.ts'
import { installIngressChart, listOf } from '../steps.ts'
import {
  type Case,
  clientImages,
  droppedPort,
  faults,
  healthy,
  imageNamed,
  namespace,
  objectsOf,
  withEphemeralContainer,
  withoutServiceRules,
} from './faults.ts'

export const probeFaults: Scenario = {
  name: 'probe: real connections name the faults that no object shows',
  addons: 'kubewire',
  async run(shell) {
    try {
      const ingress = await inject(shell)
      const check = (one: Case): Promise<void> => expectCase(shell, ingress, one)
      for (const one of healthy) await eventually(() => check(one), 60)
      const address = (words: string, field: string): Promise<string> =>
        shell.sh(`kubectl -n ${namespace} get ${words} -o jsonpath='{${field}}'`)
      const [near = '', far = ''] = shell.cluster.nodes
      await dropping(
        shell,
        far,
        `-d ${await address('pod api-1', '.status.podIP')} -p tcp --dport ${droppedPort}`,
        async () => {
          await checkAll(faults, check)
          assert.equal(await address('pods', '.items[*].spec.ephemeralContainers'), '')
          await check(withEphemeralContainer)
        },
      )
      await dropping(shell, near, `-d ${await address('service api', '.spec.clusterIP')}`, () =>
        check(withoutServiceRules),
      )
      const script = await shell.sh(`${explain} http://api --from pod/curl --dry-run`)
      assert.match(await shell.sh(script), /^0 < HTTP\/1.1 200/m)
      say(`  ${healthy.length} healthy paths and ${faults.length + 2} faults`)
    } finally {
      await shell.sh(`kubectl -n ${namespace} delete pods --all
        kubectl delete namespace ${namespace} --ignore-not-found
        helm uninstall ingress-ts -n ingress-ts --ignore-not-found`)
    }
  },
}

const explain = `node kubewire/main.js explain --probe -n ${namespace}`

/** Resolves to the URL of the controller's node port. */
async function inject(shell: Workstation): Promise<string> {
  for (const name of clientImages) await shell.cluster.loadImage(testImage(name), [imageNamed(name)])
  await shell.sh(`kubectl create namespace ${namespace}
    openssl req -x509 -newkey rsa:2048 -nodes -keyout key -out cert -subj /CN=tls -addext subjectAltName=DNS:tls`)
  await eventually(() => shell.sh(`kubectl -n ${namespace} get serviceaccount default`))
  const objects = objectsOf(shell.cluster.nodes, await shell.sh('cat key'), await shell.sh('cat cert'))
  await shell.sh('kubectl apply -f -', listOf(objects))
  const url = await installIngressChart(shell, 'ingress-ts', {})
  await shell.sh(`kubectl -n ${namespace} wait --for condition=Ready --timeout 2m pods --all
    token=$(kubectl -n ${namespace} create token viewer)
    kubectl config view --minify --flatten > viewer.conf
    export KUBECONFIG=viewer.conf
    kubectl config set-credentials viewer --token "$token"
    kubectl config set-context --current --user viewer`)
  return url
}

/** Runs a step while a node drops some packets, before any NAT. */
async function dropping(shell: Workstation, node: string, match: string, step: () => Promise<void>): Promise<void> {
  await shell.onNode(node, `iptables -t raw -I PREROUTING ${match} -j DROP`)
  try {
    await step()
  } finally {
    await shell.onNode(node, `iptables -t raw -D PREROUTING ${match} -j DROP`)
  }
}

/** Two at a time, and reports every case that fails. */
async function checkAll(cases: readonly Case[], check: (one: Case) => Promise<void>): Promise<void> {
  const queue = [...cases]
  const failures: string[] = []
  const work = async (): Promise<void> => {
    for (let one = queue.shift(); one !== undefined; one = queue.shift())
      await check(one).catch((error: Error) => failures.push(error.message))
  }
  await Promise.all([work(), work()])
  assert.equal(failures.length, 0, failures.join('\n\n'))
}

async function expectCase(shell: Workstation, ingress: string, [line, verdict, says]: Case): Promise<void> {
  const output = await shell.sh(`${explain} ${line.replace('INGRESS', ingress)} && echo exit 0 || echo exit $?`)
  const isRight =
    output.startsWith(`${verdict}:`) &&
    says.test(output) &&
    output.endsWith(verdict === 'reaches' ? 'exit 0' : 'exit 1')
  assert.ok(isRight, `${line}: expected ${verdict} and ${says}, found:\n${output}`)
}
