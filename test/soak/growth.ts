// Whether ingress-ts levels off under churn with ever-new names.

import { bundleDaemon } from '../harness/daemon.ts'
import { openLab } from '../ingress/lab/open-lab.ts'
import { growthOf, levelsOff, sixthsOf } from './levels-off.ts'

/** Heaps are measured after a garbage collection. Resident memory also has garbage, so it shows only large leaks. */
const measures = {
  luaHeapMiB: { title: "a worker's Lua heap (MiB)", limit: 0.05 },
  series: { title: 'metric series', limit: 0.05 },
  heapMiB: { title: "the controller's heap and buffers (MiB)", limit: 0.05 },
  residentMiB: { title: "the controller's resident memory (MiB)", limit: 0.2 },
}

/** The figures as Markdown, and whether none of them shows a leak. */
export async function runGrowth(minutes: number): Promise<{ readonly text: string; readonly isLevel: boolean }> {
  const lab = await openLab('growth', [], { NODE_OPTIONS: `--import=${await bundleDaemon('test/soak/heap-probe.ts')}` })
  const samples: Record<string, number>[] = await lab.run('growth', { seconds: minutes * 60 }).finally(lab.close)
  const rows = Object.entries(measures).map(([field, { title, limit }]) => {
    const sixths = sixthsOf(samples.map((one) => one[field] ?? Number.NaN))
    const isLevel = levelsOff(sixths, limit)
    const figures = sixths.map((value) => value.toFixed(value < 100 ? 2 : 0))
    const cells = [title, ...figures, `${(100 * growthOf(sixths)).toFixed(1)}%`, isLevel ? 'level' : 'grows']
    return { isLevel, line: `| ${cells.join(' | ')} |` }
  })
  const lines = [
    `ingress-ts, ${minutes} minutes, ${samples.at(-1)?.['names']} new Services and hosts. Medians of each sixth of the run:`,
    '',
    '| | 1 | 2 | 3 | 4 | 5 | 6 | change from 3 to 6 | |',
    '| --- | --- | --- | --- | --- | --- | --- | --- | --- |',
    ...rows.map(({ line }) => line),
  ]
  return { text: `${lines.join('\n')}\n`, isLevel: rows.every(({ isLevel }) => isLevel) }
}
