// Retries the Ingresses for which the extension has thrown. An exception in `resolve` is a problem of the parsed
// Ingress, and one in `render` is recorded in its quarantine entry.

import { objectKey } from '@kubewire/kube-model'
import { whyResolveThrows } from '../pipeline/extension-stage.ts'
import type { Pipeline } from '../pipeline/pipeline.ts'

/** Calls the extension again, and marks each Ingress that it now accepts for the next update. False if there is none. */
export function releaseRecoveredIngresses(pipeline: Pipeline): boolean {
  const { outputs, quarantine, settings, view } = pipeline
  const entries = quarantine
    .list('ingress')
    .filter(({ rejectedVersions }) => rejectedVersions.some(({ thrown }) => thrown && succeeds(thrown.renderAgain)))
  for (const entry of entries) quarantine.release(entry)
  const problems = outputs.problems.values().filter(({ code, object }) => {
    const ingress = code === 'NGX_EXTENSION' ? view.snapshot().ingresses.get(object.name, object.namespace) : undefined
    if (ingress === undefined || !settings.isSelected(ingress, /* problems */ [])) return false
    return whyResolveThrows(ingress, settings) === undefined
  })
  for (const { object } of problems)
    pipeline.markChanged({ kind: 'ingresses', key: objectKey(object.namespace, object.name) })
  return entries.length + problems.length > 0
}

function succeeds(run: () => unknown): boolean {
  try {
    run()
    return true
  } catch {
    return false
  }
}
