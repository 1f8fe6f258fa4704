// Lists and runs specs of the `network-specs` program (test/originals), one process for each.

import { randomUUID } from 'node:crypto'
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '../../../tools/image/run.ts'
import type { Outcome } from '../results.ts'
import type { Workstation } from '../workstation.ts'

export interface SpecResult {
  readonly outcome: Outcome
  /** Why it failed or skipped itself. */
  readonly reason: string
}

/** An entry of Ginkgo's JSON report. */
interface SpecReport {
  readonly ContainerHierarchyTexts: readonly string[] | null
  readonly LeafNodeText: string
  readonly State: string
  readonly Failure?: { readonly Message: string }
}

const nameOf = (spec: SpecReport): string => [...(spec.ContainerHierarchyTexts ?? []), spec.LeafNodeText].join(' ')

export async function listSpecs(shell: Workstation, program: string): Promise<readonly string[]> {
  return (await ginkgo(shell, program, ['--ginkgo.dry-run'])).map(nameOf).sort()
}

export async function runSpec(shell: Workstation, program: string, name: string): Promise<SpecResult> {
  const focus = `--ginkgo.focus=${name.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&')}$`
  const report = (await ginkgo(shell, program, [focus, '--ginkgo.timeout=20m'])).find((spec) => nameOf(spec) === name)
  const outcome = report?.State === 'passed' || report?.State === 'skipped' ? report.State : 'failed'
  return { outcome, reason: report?.Failure?.Message.replaceAll(/\s+/g, ' ').slice(0, 500) ?? '' }
}

async function ginkgo(shell: Workstation, program: string, flags: readonly string[]): Promise<readonly SpecReport[]> {
  const { outside, kubeconfig, nodes, families } = shell.cluster
  // kind's control plane takes no ordinary Pods.
  const workers = nodes.filter((node) => !node.endsWith('-control-plane'))
  const file = join(shell.directory, `${randomUUID()}.json`)
  const cluster = [
    `--kubeconfig=${kubeconfig}`,
    '--provider=skeleton',
    `--num-nodes=${workers.length}`,
    `--ip-family=${families[0]?.toLowerCase()}`,
  ]
  const command = [...outside, program, ...cluster, `--ginkgo.json-report=${file}`, ...flags]
  // A failed spec is in the report. The exit status matters only if there is no report.
  const output = await run(command, { env: shell.environment }).catch((error: Error) => error.message)
  try {
    return (JSON.parse(readFileSync(file, 'utf8')) as [{ SpecReports: SpecReport[] }])[0].SpecReports
  } catch (cause) {
    throw new Error(`network-specs wrote no report: ${output}`, { cause })
  } finally {
    rmSync(file, { force: true })
  }
}
