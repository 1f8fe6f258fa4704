// Records a daemon's series before, during and after an incident, and stretches them to the hours that alerts need.
// Each phase lasts a few seconds. A counter then goes on at the rate of that phase, and a gauge keeps its value.

import { setTimeout as sleep } from 'node:timers/promises'
import { wordsOfRules } from './alert-rules.ts'
import type { IncidentRun } from './incident-run.ts'
import { type Incident, usualWork } from './incidents.ts'

export interface Scrape {
  readonly atMs: number
  /** By name and labels. */
  readonly values: ReadonlyMap<string, number>
  /** The series of counters and histograms, and of the gauges that follow the clock. */
  readonly growing: ReadonlySet<string>
}

/** A stretch of the timeline that starts with the values of `to`, and changes as they did since `from`. */
export interface Phase {
  readonly from: Scrape
  readonly to: Scrape
  readonly minutes: number
}

const limitMs = 60_000
/** Longer than any period of the daemons in these runs, so that a gauge that would clear by itself does. */
const holdMs = 3000
const healthyMinutes = 15
const incidentMinutes = 120
/** The longest range of a rule is an hour. */
const recoveryMinutes = 75

export async function scrape({ get, name }: IncidentRun): Promise<Scrape> {
  const text = await get('/metrics')
  if (!text.includes('process_start_time_seconds')) throw new Error(`${name} cannot be scraped`)
  const gauges = new Set(text.match(/(?<=^# TYPE )\w+(?= gauge$)/gm))
  const samples = [...text.matchAll(/^((\w+)(?:\{.*\})?) (\S+)$/gm)]
  const isGrowing = (metric = ''): boolean => !gauges.has(metric) || /_(?:timestamp|silence)_seconds$/.test(metric)
  return {
    atMs: Date.now(),
    values: new Map(samples.map(([, series = '', , value]) => [series, Number(value)])),
    growing: new Set(samples.flatMap(([, series = '', metric]) => (isGrowing(metric) ? series : []))),
  }
}

/** Returns the three phases. */
export async function recordIncident(run: IncidentRun, incident: Incident): Promise<readonly Phase[]> {
  const signs = Object.values(incident.raises)
  const sum = ({ values }: Scrape, sign: RegExp): number =>
    [...values].reduce((total, [series, value]) => total + (sign.test(series) ? value : 0), 0)
  const grows = ({ growing }: Scrape, sign: RegExp): boolean => [...growing].some((series) => sign.test(series))
  const workUntil = async (work: Incident['repeat'], isDone: (now: Scrape) => boolean): Promise<Scrape> => {
    for (const endMs = Date.now() + limitMs; ; await sleep(200)) {
      await work?.(run)
      const now = await scrape(run)
      if (isDone(now)) return now
      const seen = [...now.values].filter(([series]) => signs.some((sign) => sign.test(series)))
      if (Date.now() > endMs)
        throw new Error(`${incident.name}: the series do not follow the incident:\n${seen.join('\n')}`)
    }
  }
  const [usual, during] = [usualWork[run.name], incident.repeat ?? usualWork[run.name]]

  const before = await scrape(run)
  const end = await incident.cause?.(run)
  const begun = await workUntil(during, (now) =>
    signs.every((sign) => Math.abs(sum(now, sign) - sum(before, sign)) >= 1),
  )
  const lasting = await workUntil(
    during,
    (now) =>
      now.atMs > begun.atMs + holdMs &&
      signs.every((sign) => !grows(now, sign) || sum(now, sign) - sum(begun, sign) >= 1),
  )
  await end?.()
  // The daemon has recovered when, for a second, no sign stays at its value or grows at half of its rate.
  let ended = await scrape(run)
  const after = await workUntil(usual, (now) => {
    const hasEnded = (sign: RegExp): boolean => {
      if (!grows(lasting, sign)) return sum(ended, sign) !== sum(lasting, sign) && sum(now, sign) === sum(ended, sign)
      return sum(now, sign) - sum(ended, sign) < 1
    }
    if (!signs.every(hasEnded)) ended = now
    return now.atMs > ended.atMs + holdMs
  })
  return [
    { from: before, to: before, minutes: healthyMinutes },
    { from: begun, to: lasting, minutes: incidentMinutes },
    { from: ended, to: after, minutes: recoveryMinutes },
  ]
}

/** A test for promtool: each alert is quiet at first, fires for the incident's last 45 minutes, and then ends. */
export function incidentTest(daemon: string, { name, raises }: Incident, phases: readonly Phase[]): object {
  const endMinute = healthyMinutes + incidentMinutes
  const expectations = [
    [healthyMinutes - 3, 0],
    [endMinute - 45, 1],
    [endMinute - 21, 1],
    [endMinute - 3, 1],
    [endMinute + recoveryMinutes - 3, 0],
  ]
  const promql_expr_test = Object.keys(raises).flatMap((alert) =>
    expectations.map(([minute, isFiring]) => ({
      expr: `group(ALERTS{alertname="${alert}",alertstate="firing"})`,
      eval_time: `${minute}m`,
      exp_samples: isFiring ? [{ labels: '{}', value: 1 }] : [],
    })),
  )
  return { name, interval: '1m', input_series: inputSeries(daemon, phases), promql_expr_test }
}

/** The series that the rules read, in promtool's notation, with one sample a minute. */
export function inputSeries(daemon: string, phases: readonly Phase[]): readonly object[] {
  const all = new Set(phases.flatMap(({ to }) => [...to.values.keys()]))
  const read = [...all].filter((series) => wordsOfRules.has(series.replace(/\{.*/, '')))
  const minutes = phases.reduce((total, phase) => total + phase.minutes, 0)
  const withTarget = (series: string): string => {
    const [, metric, labels] = /^(\w+)(?:\{(.*)\})?$/.exec(series) ?? []
    return `${metric}{job="pods",instance="${daemon}"${labels ? `,${labels}` : ''}}`
  }
  return [
    { series: withTarget('up'), values: `1x${minutes}` },
    ...read.map((series) => ({ series: withTarget(series), values: samplesOf(series, phases) })),
  ]
}

function samplesOf(series: string, phases: readonly Phase[]): string {
  // promtool's clock starts at 0.
  const epoch = series.includes('_expire_time_seconds') ? Date.now() / 1000 : 0
  // What the earlier phases have added to the scraped value.
  let added = 0
  const parts = phases.map(({ from, to, minutes }, at) => {
    const value = to.values.get(series)
    if (value === undefined) return at === 0 ? `_x${minutes}` : `stale _x${minutes - 1}`
    const isSilence = series.endsWith('_silence_seconds')
    const isGrowing = to.growing.has(series) && from !== to && !(isSilence && at === phases.length - 1)
    const rate = isGrowing ? (60_000 * (value - (from.values.get(series) ?? 0))) / (to.atMs - from.atMs) : 0
    // A timestamp either follows the clock or stands still.
    const perMinute = series.includes('_timestamp_seconds') && rate > 0 ? 60 : rate
    const start = value - epoch + added
    // Only counters keep what they gained.
    if (!/_(?:timestamp|silence)_seconds/.test(series)) added += perMinute * minutes
    return `${start.toFixed(3)}+${Math.max(perMinute, 0).toFixed(3)}x${minutes - 1}`
  })
  return parts.join(' ')
}
