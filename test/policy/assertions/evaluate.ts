// Runs assertions through the public entry points, on a directory of manifests. Their truth comes from real traffic.
// KUBEWIRE_RELEASE=COMMIT takes the entry points of that release instead.

import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { loadVersion, type Product } from '../../releases/load-version.ts'

export type Assertion = {
  readonly isTrue: boolean
  readonly evidence: unknown
} /** An item of the list `key` in a scenario file. */ & (
  | { readonly key: string; readonly item: object }
  /** A matcher, which is also evaluated under `.not`. */
  | { readonly matcher: string; readonly args: readonly unknown[] }
  /** The arguments of `kubewire explain`. It is true if the connection works. */
  | { readonly explain: readonly string[] }
)

export async function createEvaluator(scratch: string) {
  const { product } = await loadVersion(process.env['KUBEWIRE_RELEASE'] ?? 'today', scratch)
  const manifests = join(scratch, 'asserted')
  mkdirSync(manifests)
  /** By entry point: how many assertions were evaluated, and how many of them were undecided. */
  const counts: Record<string, { all: number; undecided: number }> = {}

  /** Returns the assertions that pass although they are untrue, negations included. */
  async function findWrongPasses(
    objects: readonly object[],
    assertions: readonly Assertion[],
    isComplete: boolean,
  ): Promise<string[]> {
    writeFileSync(join(manifests, 'all.yaml'), objects.map((one) => JSON.stringify(one)).join('\n---\n'))
    const results = await runScenarios(product, scratch, assertions, isComplete)
    const cluster = product.loadCluster(manifests, { isComplete, podCidr })
    const wrongPasses = []
    for (const assertion of assertions) {
      const { key, matcher, args, explain, isTrue } = assertion
      let passes = results.get(assertion)
      if (matcher) passes = await runMatcher(product, matcher, [cluster, ...args])
      if (explain) {
        const { verdict } = await runJson(product, ['explain', ...explain, '-f', manifests, `--complete=${isComplete}`])
        passes = { reaches: true, fails: false }[verdict]
      }
      const name = `${key ?? matcher ?? 'explain'}${isComplete ? '' : ' without Pods'}`
      const { all = 0, undecided = 0 } = counts[name] ?? {}
      counts[name] = { all: all + 1, undecided: undecided + Number(passes === undefined) }
      // A scenario has no negation, so its failure asserts nothing.
      if (passes === !isTrue && (passes || key === undefined)) wrongPasses.push(`${name}: ${JSON.stringify(assertion)}`)
    }
    return wrongPasses
  }
  return { findWrongPasses, counts }
}

/** What a repository has if a remote chart or an operator creates the Pods. */
export function withoutPods(objects) {
  return objects.filter(({ kind }) => kind !== 'Pod' && kind !== 'EndpointSlice')
}

const podCidr = '10.244.0.0/16'

async function runMatcher(product: Product, name: string, args: readonly unknown[]): Promise<boolean | undefined> {
  try {
    return (await product.matchers[name](...args)).pass
  } catch (error) {
    if (!/not known|certain verdict/.test(error.message)) throw error
    return undefined
  }
}

async function runScenarios(product: Product, scratch: string, assertions: readonly Assertion[], complete: boolean) {
  const results = new Map<Assertion, boolean | undefined>()
  for (const key of new Set(assertions.flatMap((one) => one.key ?? []))) {
    const own = assertions.filter((one) => one.key === key)
    const more = { requests: {}, queries: {}, flows: { config: { nodeName: 'node-1', clusterCIDR: podCidr } } }[
      key
    ] ?? { complete }
    const path = join(scratch, 'scenario.yaml')
    writeFileSync(path, JSON.stringify({ manifests: ['asserted'], ...more, [key]: own.map(({ item }) => item) }))
    const report = await runJson(product, ['test', path])
    const probes = report.files[0].probes.filter(({ probe }) => probe.startsWith(`${key}[`))
    if (probes.length !== own.length) throw new Error(`expected ${own.length} results: ${JSON.stringify(report)}`)
    for (const [at, { outcome, detail = '' }] of probes.entries())
      results.set(own[at], outcome === 'skipped' || /found unknown/.test(detail) ? undefined : outcome === 'passed')
  }
  return results
}

async function runJson(product: Product, words: readonly string[]) {
  const [stdout, stderr] = [[], []]
  const output = {
    writeStdout: (text) => stdout.push(text),
    writeStderr: (text) => stderr.push(text),
    hasColour: false,
  }
  if ((await product.runCli([...words, '-o', 'json'], output)) > 1) throw new Error(stderr.join(''))
  return JSON.parse(stdout.join(''))
}
