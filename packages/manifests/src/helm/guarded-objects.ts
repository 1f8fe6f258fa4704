// Finds the objects that charts render only if the cluster serves other custom APIs than the environment uses.

import { InputError, type ManifestFile, readManifests } from '@kubewire/analysis'
import type { KubeObject } from '@kubewire/kube-model'

/** A chart's output, and a function that renders the chart as in clusters that serve more or fewer APIs. */
export interface GuardedChart {
  readonly file: ManifestFile
  readonly render: () => readonly string[]
}

/** Returns the objects that are absent from a chart's output, or that differ from those in it. */
export function findGuardedObjects(charts: readonly GuardedChart[], namespace: string): readonly KubeObject[] {
  const documentsOf = (text: string): readonly string[] => text.split(/^---\n/m).map((document) => document.trimEnd())
  return charts.flatMap(({ file, render }) => {
    const unguarded = new Set(documentsOf(file.text))
    const guarded = [...new Set(tryRender(render).flatMap(documentsOf))].filter((document) => !unguarded.has(document))
    if (guarded.length === 0) return []
    return readManifests([{ ...file, text: `${guarded.join('\n---\n')}\n` }], { namespace }).objects
  })
}

/** A post-renderer may fail on other objects. The release could then not be deployed to such a cluster. */
function tryRender(render: GuardedChart['render']): readonly string[] {
  try {
    return render()
  } catch (error) {
    if (error instanceof InputError) return []
    throw error
  }
}
