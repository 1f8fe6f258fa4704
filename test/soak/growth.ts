// Whether ingress-ts levels off under churn with ever-new names.

import { openLab } from '../ingress/lab/open-lab.ts'

const measures = {
  luaHeapMiB: "a worker's Lua heap (MiB)",
  series: 'metric series',
  residentMiB: "the controller's resident memory (MiB)",
}

/** The figures as Markdown, and whether the two halves of the last third of the run are within 5% of each other. */
export async function runGrowth(minutes: number): Promise<{ readonly text: string; readonly isLevel: boolean }> {
  const lab = await openLab('growth')
  const samples: Record<string, number>[] = await lab.run('growth', { seconds: minutes * 60 }).finally(lab.close)
  const rows = Object.entries(measures).map(([field, title]) => {
    const sixths = [0, 1, 2, 3, 4, 5].map(
      (at) => samples.slice(at * 10, at * 10 + 10).reduce((sum, one) => sum + (one[field] ?? 0), 0) / 10,
    )
    const change = (sixths[5] ?? 0) / (sixths[4] ?? 0) - 1
    return {
      change,
      line: `| ${title} | ${sixths.map((value) => value.toFixed(value < 10 ? 2 : 0)).join(' | ')} | ${(100 * change).toFixed(1)}% |`,
    }
  })
  const lines = [
    `ingress-ts, ${minutes} minutes, ${samples.at(-1)?.['names']} new Services and hosts. Means of each sixth of the run:`,
    '',
    '| | 1 | 2 | 3 | 4 | 5 | 6 | change from 5 to 6 |',
    '| --- | --- | --- | --- | --- | --- | --- | --- |',
    ...rows.map(({ line }) => line),
  ]
  return { text: `${lines.join('\n')}\n`, isLevel: rows.every(({ change }) => change <= 0.05) }
}
