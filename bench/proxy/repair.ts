// The proxy's idle CPU in iptables mode, and the time that it takes to repair a foreign change, at the default
// `syncPeriod`. The cases mostly wait, so they overlap, each in a namespace of its own.

import { setTimeout as delay } from 'node:timers/promises'
import { clusterOf, sliceAt } from './objects.ts'
import { type ProxyScene, startProxyScene, until } from './scene.ts'

type Variant = 'nft' | 'legacy'

const periodMs = 30_000
const idleMs = 4 * periodMs
const endpoints = 3
const sizes = [
  { services: 5000, limitSeconds: 300 },
  { services: 1000, limitSeconds: (2 * periodMs) / 1000 },
]

/** The rules of other programs and of an old kubelet. None may cause a resync. */
const foreignRules = [
  '-t nat -A PREROUTING -d 203.0.113.1 -j RETURN',
  '-I FORWARD -s 203.0.113.1 -j ACCEPT',
  '-A KUBE-FIREWALL -m mark --mark 0x8000/0x8000 -j DROP',
]

/** Prints a row for each size and variant. Exits with 1 if one misses its limit, or resyncs without a cause. */
export async function measureRepairs(): Promise<void> {
  const scenes: ProxyScene[] = []
  const measurements: Promise<object>[] = []
  try {
    for (const { services, limitSeconds } of sizes)
      for (const variant of ['nft', 'legacy'] as const) {
        // The kubelet's hint selects the variant.
        const hint = `iptables-${variant} -w -t mangle -N KUBE-IPTABLES-HINT`
        const scene = await startProxyScene(
          'kube-proxy-ts',
          ['--proxy-mode=iptables'],
          clusterOf(services, endpoints),
          hint,
        )
        scenes.push(scene)
        await until(async () => (await scene.syncs()).count > 0)
        const measurement = measure(scene, variant, limitSeconds).then((row) => ({ services, variant, ...row }))
        // A failure is thrown below, where the namespaces are removed.
        measurement.catch(() => {})
        measurements.push(measurement)
      }
    console.table(await Promise.all(measurements))
  } finally {
    for (const scene of scenes) await scene.close()
  }
}

async function measure(scene: ProxyScene, variant: Variant, limitSeconds: number): Promise<object> {
  const iptables = (line: string) => scene.netns.mustRun(`iptables-${variant}`, ['-w', ...line.split(' ')])
  const resyncs = (): number => scene.proxy.output().match(/; resyncing/g)?.length ?? 0
  const secondsToRepair = async (chain: string): Promise<number> => {
    const rules = async () => (await iptables(`-t nat -S ${chain}`)).split('\n').sort().join('\n')
    const [rulesBefore, resyncsBefore] = [await rules(), resyncs()]
    await iptables(`-t nat -D ${chain} 1`)
    const startMs = Date.now()
    await until(async () => resyncs() > resyncsBefore && (await rules()) === rulesBefore)
    return Math.round((Date.now() - startMs) / 1000)
  }

  for (const rule of foreignRules) await iptables(rule)
  // Audits start one period after the first sync. The idle time thus ends just after one, the worst time for a change.
  await delay(5000)
  const cpuMsBefore = scene.cpuMs()
  await delay(idleMs)
  const idlePercent = (100 * (scene.cpuMs() - cpuMsBefore)) / idleMs
  const idleResyncs = resyncs()
  const jump = await secondsToRepair('OUTPUT')
  const sharedChain = await whileEndpointsChange(scene, secondsToRepair('KUBE-SERVICES'))
  const isOk = idleResyncs === 0 && resyncs() === 2 && Math.max(jump, sharedChain) <= limitSeconds
  if (!isOk) process.exitCode = 1
  return {
    'idle, % of a core': Number(idlePercent.toFixed(2)),
    'idle resyncs': idleResyncs,
    'jump, s': jump,
    'KUBE-SERVICES while endpoints change, s': sharedChain,
    'limit, s': limitSeconds,
    ok: isOk,
  }
}

async function whileEndpointsChange(scene: ProxyScene, result: Promise<number>): Promise<number> {
  for (let round = 1; (await Promise.race([result, delay(1000)])) === undefined; round++)
    await scene.put(sliceAt(7, endpoints, round % 20))
  return result
}
