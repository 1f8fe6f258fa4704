// `--upstream`: runs the selected specs with kube-proxy and CoreDNS, then with kubewire's images, in every mode and layout.

import { join } from 'node:path'
import { buildImage, withCommand } from '../../../tools/image/build-image.ts'
import { type Addons, useAddons } from '../addons.ts'
import { LocalCluster } from '../cluster/local-cluster.ts'
import { daemonImage, imageOf, testImage } from '../images/sources.ts'
import { upstreamTestPrograms } from '../programs.ts'
import { type Outcome, say, summarize } from '../results.ts'
import type { Workstation } from '../workstation.ts'
import { fitsCluster, groupOf, isSlow, mustRunAlone, whyExcluded } from './selection.ts'
import { listSpecs, runSpec } from './specs.ts'

const concurrentSpecs = 10
/** Up to four of 113 specs skip themselves on the built-in cluster. More may on other clusters. */
const minPassedPercent = 80

/** `focus` is matched against `IMAGES MODE SPEC`, for example `kubewire nftables [sig-network] Services should …`. */
export async function* runUpstream(shell: Workstation, focus: RegExp): AsyncGenerator<Outcome> {
  say('building the specs and their images')
  const programs = await upstreamTestPrograms()
  if (shell.cluster instanceof LocalCluster) await loadStandIns(shell.cluster, programs)
  for (const daemon of ['coredns-ts', 'kube-proxy-ts'] as const)
    await shell.cluster.loadImage(daemonImage(daemon), [imageOf(daemon)])

  const program = join(programs, 'network-specs')
  const specs = (await listSpecs(shell, program)).filter(
    (spec) => groupOf(spec) && fitsCluster(spec, shell.cluster.families.length),
  )
  for (const spec of specs.filter(whyExcluded)) say(`excluded ${spec}: ${whyExcluded(spec)}`)
  const runFocused = (addons: Addons): Promise<ReadonlyMap<string, Outcome>> => {
    const focused = specs.filter((spec) => !whyExcluded(spec) && focus.test(`${labelOf(addons)} ${spec}`))
    return runWith(shell, addons, program, focused)
  }
  let count = 0
  for (const mode of ['iptables', 'nftables'] as const) {
    const originals = await runFocused({ images: 'originals', mode })
    for (const isFlat of mode === 'nftables' ? [false, true] : [false]) {
      const kubewire = await runFocused({ images: 'kubewire', mode, isFlat })
      for (const [spec, outcome] of kubewire) yield verdict(outcome, originals.get(spec))
      count += kubewire.size
      if (hasEnoughPasses([...kubewire.values()])) continue
      say(
        `failed ${labelOf({ images: 'kubewire', mode, isFlat })}: fewer than ${minPassedPercent}% of the specs passed`,
      )
      yield 'failed'
    }
  }
  if (count === 0) throw new Error(`No spec of kubewire matches --focus ${focus.source}`)
}

function labelOf({ images, mode, isFlat }: Addons): string {
  return `${images} ${mode}${isFlat ? '-flat' : ''}`
}

/** What the originals pass must pass. A spec that fails with them too says nothing about kubewire. */
export function verdict(kubewire: Outcome, originals: Outcome | undefined): Outcome {
  if (kubewire === 'passed') return 'passed'
  if (originals === 'passed') return 'failed'
  return originals === 'failed' ? 'skipped' : kubewire
}

/** If the cluster is broken, specs fail with the upstream programs too, and {@link verdict} skips them all. */
export function hasEnoughPasses(outcomes: readonly Outcome[]): boolean {
  return 100 * outcomes.filter((outcome) => outcome === 'passed').length >= minPassedPercent * outcomes.length
}

async function runWith(
  shell: Workstation,
  addons: Addons,
  program: string,
  specs: readonly string[],
): Promise<ReadonlyMap<string, Outcome>> {
  const outcomes = new Map<string, Outcome>()
  if (specs.length === 0) return outcomes
  await useAddons(shell, addons)
  const label = labelOf(addons)
  const drain = async (queue: string[]): Promise<void> => {
    for (let spec = queue.shift(); spec !== undefined; spec = queue.shift()) {
      const { outcome, reason } = await runSpec(shell, program, spec)
      say(`${outcome} ${label} ${spec}${reason && `\n    ${reason}`}`)
      outcomes.set(spec, outcome)
    }
  }
  const concurrent = specs.filter((spec) => !mustRunAlone(spec)).sort((a, b) => Number(isSlow(b)) - Number(isSlow(a)))
  await Promise.all(Array.from({ length: concurrentSpecs }, () => drain(concurrent)))
  await drain(specs.filter(mustRunAlone))
  for (const group of new Set(specs.map(groupOf)))
    say(
      `${label} ${group}: ${summarize([...outcomes].filter(([spec]) => groupOf(spec) === group).map(([, outcome]) => outcome))}`,
    )
  return outcomes
}

/** The names are those of test/utils/image/manifest.go. A kind cluster pulls the real images. */
async function loadStandIns(cluster: LocalCluster, programs: string): Promise<void> {
  const image = await buildImage(testImage('agnhost', programs))
  const load = async (
    entrypoint: readonly string[],
    cmd: readonly string[],
    ...names: readonly string[]
  ): Promise<void> =>
    cluster.importImage(
      await withCommand(image, entrypoint, cmd),
      names.map((name) => `registry.k8s.io/${name}`),
    )
  await load(['/agnhost'], ['pause'], 'e2e-test-images/agnhost:2.66.1', 'e2e-test-images/glibc-dns-testing:2.1.1')
  await load(['/regression-issue-74839'], [], 'e2e-test-images/regression-issue-74839:1.5')
  await load(
    [],
    ['/agnhost', 'pause'],
    'e2e-test-images/busybox:1.37.0-2',
    'e2e-test-images/nginx:1.27.0-2',
    'build-image/distroless-iptables:v0.9.9',
  )
}
