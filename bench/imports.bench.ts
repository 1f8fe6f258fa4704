// `pnpm bench:imports PROJECT BASELINE`: the CPU time of importing each library, in two projects that have installed the
// tarballs of this version and of 0.4.0. The runs alternate. Exit 1 if a ratio is above its target.

import { execFileSync } from 'node:child_process'
import { median } from './median.ts'

const targets = { testing: 0.4, 'dns-core': 0.6, 'iptables-gen': 0.6, 'nginx-gen': 0.6 }
const runs = 7
const projects = process.argv.slice(2)
if (projects.length !== 2) throw new Error('expected two project directories: this version, and the baseline')

/** User and system time of the whole process, including the start of Node. */
function importMs(library: string, cwd: string): number {
  const script = `await import('@kubewire/${library}')
    const { user, system } = process.cpuUsage()
    console.log((user + system) / 1000)`
  return Number(execFileSync(process.execPath, ['--input-type=module', '-e', script], { cwd, encoding: 'utf8' }))
}

for (const [library, target] of Object.entries(targets)) {
  const samples = Array.from({ length: runs }, () => projects.map((cwd) => importMs(library, cwd)))
  const medianOf = (at: number): number => median(samples.map((pair) => pair[at] ?? 0))
  const ratio = medianOf(0) / medianOf(1)
  console.log(
    `${library}: ${medianOf(0).toFixed(0)} ms, baseline ${medianOf(1).toFixed(0)} ms, ratio ${ratio.toFixed(2)} (target ${target})`,
  )
  if (ratio > target) process.exitCode = 1
}
