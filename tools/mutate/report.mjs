// Prints Stryker's JSON report: each mutant that no test noticed, then the score of each file.

const killedStatuses = ['Killed', 'Timeout']
const missedStatuses = ['Survived', 'NoCoverage']

/**
 * Stryker's mutation score. Mutants that could not run are not counted, and without any mutant the score is 0.
 *
 * @param {readonly { status: string }[]} mutants
 * @returns {{ killed: number, total: number, percent: number }}
 */
export function scoreOf(mutants) {
  const count = (statuses) => mutants.filter(({ status }) => statuses.includes(status)).length
  const killed = count(killedStatuses)
  const total = killed + count(missedStatuses)
  return { killed, total, percent: total === 0 ? 0 : (100 * killed) / total }
}

/**
 * @param {{ files: Record<string, { source: string, mutants: any[] }> }} report
 * @returns {string}
 */
export function printReport({ files }) {
  const entries = Object.entries(files)
  const all = entries.flatMap(([, { mutants }]) => mutants)
  const timedOut = all.filter(({ status }) => status === 'Timeout').length
  return [
    ...entries.flatMap(([file, result]) => printMissed(file, result)),
    '',
    ...entries.map(([file, { mutants }]) => printScore(mutants, file)),
    printScore(all, `killed in total, ${timedOut} of them by a timeout`),
  ].join('\n')
}

function printMissed(file, { source, mutants }) {
  const lines = source.split('\n')
  return mutants
    .filter(({ status }) => missedStatuses.includes(status))
    .sort((a, b) => a.location.start.line - b.location.start.line)
    .map(({ status, replacement, location: { start, end } }) => {
      const rest = lines.slice(start.line - 1, end.line)
      rest[rest.length - 1] = rest.at(-1).slice(0, end.column - 1)
      const original = rest.join(' ').slice(start.column - 1)
      const verdict = status === 'Survived' ? 'survived' : 'no test reaches it'
      return `${file}:${start.line} ${verdict}: ${shorten(original)} → ${shorten(replacement)}`
    })
}

function printScore(mutants, label) {
  const { killed, total, percent } = scoreOf(mutants)
  return `${percent.toFixed(1).padStart(5)}% ${`${killed}/${total}`.padStart(9)} ${label}`
}

function shorten(code) {
  const line = code.replaceAll(/\s+/g, ' ')
  return line.length > 80 ? `${line.slice(0, 79)}…` : line
}
