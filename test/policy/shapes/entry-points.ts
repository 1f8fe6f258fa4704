// Evaluates assertions on files through each entry point. An answer is true, false, or undefined if it is undecided.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { loadCluster, matchers } from '@kubewire/testing'
import { onTestFinished } from 'vitest'
import { runCli } from '../../../apps/kubewire/src/run-cli.ts'
import { createEngine } from '../../../apps/kubewire/src/ui/engine/create-engine.ts'

export const yamlOf = (objects) =>
  [objects]
    .flat(Number.POSITIVE_INFINITY)
    .map((one) => `---\n${JSON.stringify(one)}\n`)
    .join('')

export function writeFiles(files) {
  const root = mkdtempSync(join(tmpdir(), 'kwtest-shapes-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true })
    writeFileSync(join(root, name), text)
  }
  return root
}

export async function matcherAnswer(cluster, name, ...args) {
  try {
    return (await matchers[name](cluster, ...args)).pass
  } catch (error) {
    if (!/not known|certain verdict/.test(error.message)) throw error
    return undefined
  }
}

/** Returns the answers to a scenario's assertions, in order. */
export async function scenarioAnswers(root, scenario) {
  const path = join(root, 'scenario.yaml')
  writeFileSync(path, JSON.stringify(scenario))
  const [stdout, stderr] = [[], []]
  const output = { writeStdout: (text) => stdout.push(text), writeStderr: (text) => stderr.push(text) }
  if ((await runCli(['test', path, '-o', 'json'], output)) > 1) throw new Error(stderr.join(''))
  const probes = JSON.parse(stdout.join('')).files[0].probes.filter(({ probe }) => probe !== 'round trip')
  return probes.map(({ probe, outcome, detail = '' }) => {
    if (probe === 'file') throw new Error(detail)
    return outcome === 'skipped' || /found unknown/.test(detail) ? undefined : outcome === 'passed'
  })
}

/**
 * Returns, for each fact, the answers by entry point. A fact maps matchers to their arguments, and the keys of
 * scenarios to an item.
 */
export async function answersAbout(facts, { objects, podCidr, isComplete = false }) {
  const pods = podCidr ? [podCidr] : []
  const environment = { sources: [{ directory: 'k8s' }], complete: isComplete, ...(podCidr && { networks: { pods } }) }
  // Scenarios read the objects in the opposite order.
  const root = writeFiles({
    'k8s/all.yaml': yamlOf(objects.toReversed()),
    'kubewire.yaml': JSON.stringify({ environments: { only: environment } }),
  })
  const cluster = loadCluster(objects, { podCidr, isComplete })
  const flags = { 'cluster-cidr': pods, 'masquerade-all': false }
  const page = createEngine({ objects: cluster.objects, others: [], problems: [], flags, isCluster: false, isComplete })
  const answers = new Map(facts.map((fact) => [fact, {}]))
  for (const [fact, found] of answers) {
    for (const name of Object.keys(matchers))
      if (fact[name]) found[name] = await matcherAnswer(cluster, name, ...fact[name])
    if (fact.toReach === undefined) continue
    const [from, to] = fact.toReach
    const { explanation } = await page.trace({ kind: 'explain', from, to })
    found.ui = { reaches: true, fails: false }[explanation.what]
  }
  for (const key of ['connections', 'isolated', 'queries', 'flows', 'requests']) {
    const own = facts.filter((fact) => fact[key])
    if (own.length === 0) continue
    const config = key === 'flows' && { config: { nodeName: 'one' } }
    const results = await scenarioAnswers(root, { environment: 'only', ...config, [key]: own.map((fact) => fact[key]) })
    for (const [index, fact] of own.entries()) answers.get(fact)[key] = results[index]
  }
  return answers
}
