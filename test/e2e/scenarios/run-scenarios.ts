// Runs scenarios one after the other, and resets the cluster before each.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import type { V1PodList } from '@kubernetes/client-node'
import { run } from '../../../tools/image/run.ts'
import { useAddons } from '../addons.ts'
import { addresses, type IpFamily, primaryAddresses } from '../cluster/addresses.ts'
import { daemonImage, daemons, imageOf, testImage, toolboxImage } from '../images/sources.ts'
import { repository } from '../programs.ts'
import { type Outcome, say } from '../results.ts'
import type { Workstation } from '../workstation.ts'
import { compare } from './compare.ts'
import { dnsHostnames } from './dns-hostnames.ts'
import { explainFaults } from './explain/explain.ts'
import { imageSwap } from './image-swap.ts'
import { ingressChart } from './ingress-chart.ts'
import { installation } from './installation.ts'
import { migrateCoreDns } from './migrate-coredns.ts'
import { migrateFromIpvs } from './migrate-from-ipvs.ts'
import { migrateIngressNginx } from './migrate-ingress-nginx.ts'
import { migrateKubeProxy } from './migrate-kube-proxy.ts'
import { nodePrograms } from './node-programs.ts'
import { probeFaults } from './probe/probe.ts'
import { proxyRollout } from './proxy-rollout.ts'
import type { Scenario } from './scenario.ts'
import { sessionsAndTraces } from './sessions-and-traces.ts'
import { upgrades } from './upgrade.ts'

// Grouped by the add-ons that they start with, which saves rollouts.
const scenarios = [
  compare,
  ...migrateKubeProxy,
  migrateFromIpvs,
  proxyRollout,
  ...migrateCoreDns,
  ...upgrades,
  installation,
  ...imageSwap,
  ...nodePrograms,
  ...ingressChart,
  dnsHostnames,
  explainFaults,
  probeFaults,
  sessionsAndTraces,
  ...migrateIngressNginx,
]

export function selectScenarios(focus: RegExp, families: readonly IpFamily[]): readonly Scenario[] {
  const possible = scenarios.filter(({ isForEveryFamily }) => isForEveryFamily || !families.includes('IPv6'))
  const selected = possible.filter(({ name }) => focus.test(name))
  if (selected.length > 0) return selected
  throw new Error(
    `No scenario matches --focus ${focus.source}. The scenarios are:\n${possible.map(({ name }) => name).join('\n')}`,
  )
}

export async function* runScenarios(shell: Workstation, selected: readonly Scenario[]): AsyncGenerator<Outcome> {
  say('building and loading the images')
  for (const daemon of daemons)
    await shell.cluster.loadImage(daemonImage(daemon), [imageOf(daemon), imageOf(daemon, 'next')])
  await shell.cluster.loadImage(testImage('toolbox'), [toolboxImage])
  await run([
    process.execPath,
    join(repository, 'tools/bundle.mjs'),
    'kubewire',
    '--out',
    join(shell.directory, 'kubewire'),
  ])

  for (const scenario of selected) {
    say(scenario.name)
    try {
      await reset(shell, scenario)
      await scenario.run(shell)
      assert.deepEqual(await restartedPods(shell), [])
      say('  passed')
      yield 'passed'
    } catch (error) {
      say(`  FAILED: ${error instanceof Error ? error.stack : error}\n${await describeCluster(shell)}`)
      yield 'failed'
    }
  }
}

async function reset(shell: Workstation, { addons }: Scenario): Promise<void> {
  for (const pod of await restartedPods(shell)) await shell.sh(`kubectl delete pod ${pod}`)
  await shell.sh(`for release in kube-system/kube-proxy-ts kube-system/coredns-ts ingress-ts/ingress-ts ingress-nginx/ingress-nginx; do
      helm uninstall -n "$(dirname $release)" "$(basename $release)" --ignore-not-found
    done
    kubectl -n ingress-nginx delete -f manifests/ingress-nginx.yaml --ignore-not-found
    kubectl -n kube-system delete pods -l k8s-app=kube-proxy-ts --ignore-not-found
    kubectl delete ingresses --all
    kubectl label nodes --all kubewire-
    sed 's/${addresses.IPv4.web}/"${primaryAddresses(shell.cluster.families).web}"/' manifests/shop.yaml | kubectl apply -f -`)
  await useAddons(shell, { images: addons, mode: 'iptables' })
  // The namespace controller would wait for half of a remaining Pod's grace period before it looks again.
  await shell.sh(`for namespace in ingress-ts ingress-nginx; do kubectl -n $namespace delete pods --all --timeout 2m; done
    kubectl delete namespaces ingress-ts ingress-nginx --ignore-not-found
    kubectl rollout status deployment/web daemonset/client`)
}

/** The daemons' Pods that have crashed or were killed, as arguments for kubectl. */
async function restartedPods(shell: Workstation): Promise<readonly string[]> {
  const { items } = await shell.get<V1PodList>('pods -A')
  return items
    .filter(
      ({ metadata, status }) =>
        /^(kube-proxy|coredns|ingress)-/.test(metadata?.name ?? '') && status?.containerStatuses?.[0]?.restartCount,
    )
    .map(({ metadata }) => `-n ${metadata?.namespace} ${metadata?.name}`)
}

function describeCluster(shell: Workstation): Promise<string> {
  const script = `date -u; kubectl get pods -A -o wide
    kubectl get events -A --field-selector type=Warning --sort-by lastTimestamp | tail
    for namespace in kube-system ingress-ts ingress-nginx; do kubectl -n $namespace logs -l '!none' --prefix --tail 8 --ignore-errors || true; done`
  return shell.sh(script).catch((error: Error) => error.message)
}
