// Collects the results of a proxy test scenario for `runProxyCase`. Each check is called a probe, and is named after
// its path in the scenario file, such as `steps[1].flows[0]`.

import type { ProbeResult } from '@kubewire/kube-model/cases'

/** Collects probe results. A probe fails if it returns a message or throws. */
export class ProbeRecorder {
  readonly results: ProbeResult[] = []

  async check(probe: string, body: () => Promise<string | undefined> | string | undefined): Promise<void> {
    try {
      const detail = await body()
      this.results.push(detail === undefined ? { probe, outcome: 'passed' } : { probe, outcome: 'failed', detail })
    } catch (error) {
      const detail = error instanceof Error ? (error.stack ?? error.message) : String(error)
      this.results.push({ probe, outcome: 'failed', detail })
    }
  }

  skip(probe: string, detail: string): void {
    this.results.push({ probe, outcome: 'skipped', detail })
  }
}
