// The `/infer` entry point: completes manifests with what a cluster would add, namely defaults, addresses,
// EndpointSlices, Namespaces and an IngressClass. Most programs need only `manifestSnapshot`.

export { withApiDefaults } from './api-defaults.ts'
export { assumeClasses, type ClassOptions, classOf } from './assume-classes.ts'
export { assumeObjects } from './assume-objects.ts'
export type { AssumedPod } from './assume-pods.ts'
export { assumedPods } from './assume-pods.ts'
export { appliedObjects, manifestObjects, manifestSnapshot } from './input-snapshot.ts'
export { podTemplateOf, workloadKinds } from './workloads.ts'
