// Collects the `last-change-trigger-time` annotations of changed EndpointSlices, which say when the Pod or Service
// change behind them happened. `kubeproxy_network_programming_duration_seconds` measures the time from then until the
// rules are synced.
// Source: kube-proxy 1.36 pkg/proxy/endpointschangetracker.go.

import { type EndpointSlice, serviceNameLabel } from '@kubewire/kube-model'

const triggerTimeAnnotation = 'endpoints.kubernetes.io/last-change-trigger-time'

/** Trigger times collected since the last sync. */
export interface TriggerTimes {
  /** Records the trigger time of a changed slice. A deleted slice discards all recorded times of its Service. */
  record(slice: EndpointSlice, isDeleted: boolean): void
  /** Returns the recorded times in milliseconds since the epoch, and clears them. */
  take(): readonly number[]
}

/**
 * Creates a collector that ignores changes triggered before the proxy started at `startMs`, because the initial list
 * has old annotations that would inflate the metric. `clockAdjustmentMs` returns how far the system clock has been
 * adjusted since then, which is added to `startMs` to keep it comparable with the annotations.
 */
export function createTriggerTimes(startMs: number, clockAdjustmentMs: () => number = () => 0): TriggerTimes {
  const times = new Map<string, number[]>()
  return {
    record(slice, isDeleted) {
      const key = `${slice.metadata?.namespace}/${slice.metadata?.labels?.[serviceNameLabel]}`
      if (isDeleted) {
        times.delete(key)
        return
      }
      const ms = Date.parse(slice.metadata?.annotations?.[triggerTimeAnnotation] ?? '')
      if (Number.isNaN(ms) || ms <= startMs + clockAdjustmentMs()) return
      times.set(key, [...(times.get(key) ?? []), ms])
    },
    take() {
      const all = [...times.values()].flat()
      times.clear()
      return all
    },
  }
}
