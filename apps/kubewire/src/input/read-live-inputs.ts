// Reads the two inputs that a diff command compares with `--live`: the running cluster, and what `kubectl apply` of the
// user's files would make of it.

import type { Input } from '@kubewire/analysis'
import { isAnalysedKind, isUnreadableInput, simulateKubectlApply } from '@kubewire/analysis/internal'
import { snapshotOf } from '@kubewire/kube-model'
import { assumeObjects, withApiDefaults } from '@kubewire/kube-model/infer'
import type { Output } from '../output/output.ts'
import type { ClusterFlagValues } from './cluster-flags.ts'

/** Returns two inputs: the cluster as it is, and the cluster with the files applied. */
export async function readLiveInputs(
  fileInputs: readonly Input[],
  values: ClusterFlagValues,
  output: Output,
): Promise<readonly Input[]> {
  // Imported on demand, because reading files does not need the API client.
  const { readClusterInput } = await import('./read-cluster.ts')
  const objectsToApply = fileInputs.flatMap(({ objects }) => objects)
  const { objects: live, wasAskedFor } = await readClusterInput(values, output, {
    objectsToApply,
    readsWorkloads: true,
  })
  const applied = simulateKubectlApply(live, objectsToApply)
  const inputOf = (objects: Input['objects']): Input => ({
    objects,
    // Fill in what a cluster would add: API defaults, addresses and endpoints.
    snapshot: snapshotOf(assumeObjects(objects.filter(isAnalysedKind).map(withApiDefaults)).objects),
    problems: [],
    skipped: [],
    positions: new Map(),
  })
  // `wasAskedFor` tells an object that does not exist in the cluster from one that was merely not listed.
  const before = { ...inputOf(live), ...(wasAskedFor && { wasAskedFor }) }
  const after = {
    ...inputOf(applied),
    problems: fileInputs.flatMap(({ problems }) => problems.filter(isUnreadableInput)),
    // Keep the parts of the files that were not rendered, because they may differ from the cluster.
    skipped: fileInputs.flatMap(({ skipped = [] }) => skipped),
  }
  return [before, after]
}
