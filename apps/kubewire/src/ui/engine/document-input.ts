// Rebuilds, in the browser, the input that the server read.

import type { Input } from '@kubewire/analysis'
import { buildInput } from '@kubewire/analysis/internal/ui'
import { printRef, refOf, snapshotOf, withDefaultNamespace } from '@kubewire/kube-model'
import { manifestSnapshot } from '@kubewire/kube-model/infer'
import { once } from '@kubewire/kube-model/internal'
import type { ClusterDocument } from '../cluster-document.ts'

/** Returns the whole input, without `-n` and `-l`. It lacks `positionOf`, which only the server has. */
export function inputOfDocument(document: ClusterDocument): Input {
  const { isCluster, problems, skipped = [], partial, placements, flags } = document
  const objects = [...document.objects, ...document.others]
  const positions = new Map(document.positions)
  const directories = once(() => {
    const parsedObjects = objects.map((object, at) => {
      const position = positions.get(printRef(refOf(withDefaultNamespace(object)))) ?? { file: '', line: 0, column: 0 }
      return { object, position, positionOf: () => position, directory: '', cluster: undefined, ...placements?.[at] }
    })
    return buildInput({ parsedObjects, problems: [], skipped: [] }).directories?.() ?? []
  })
  return {
    objects,
    snapshot: isCluster ? snapshotOf(document.objects) : manifestSnapshot(document.objects).snapshot,
    isCluster,
    problems,
    positions,
    skipped,
    podCidrs: flags['cluster-cidr'],
    ...(partial && { partial }),
    ...(placements && { directories }),
  }
}
