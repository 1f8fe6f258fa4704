// The fields whose changes do not affect access, as patterns for `matchesPathSuffix`.

import { annotations } from '@kubewire/nginx-gen'
import { nginxAnnotationPrefix } from '../../engine/ingress/ingress-rules.ts'

/** The fields that change with every release of an application. */
export const releaseFields: readonly string[] = [
  'labels["app.kubernetes.io/version"]',
  'labels["helm.sh/chart"]',
  'annotations.checksum/*',
]
/** The fields of a workload that do not affect access, that is, which clients can reach which backends. */
export const workloadFields: readonly string[] = [
  'spec.replicas',
  'containers[*].image',
  'initContainers[*].image',
  'containers[*].resources.*',
]
/** The ingress-nginx annotations that do not affect access. */
export const tuningAnnotations: readonly string[] = annotations
  .flatMap(({ names, access }) => (access === 'harmless' ? names : []))
  .map((name) => `annotations[${JSON.stringify(nginxAnnotationPrefix + name)}]`)
