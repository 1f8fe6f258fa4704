// Adapts the user's objects for the demo cluster that `kubewire up` runs on one machine. Ingresses get a default class,
// and workloads that the demo cannot run become Deployments. The result is applied again whenever a manifest changes.

import type { Ingress, KubeObject, Pod } from '@kubewire/kube-model'
import { classOf, podTemplateOf } from '@kubewire/kube-model/infer'
import { demoWorkloadKinds } from './plan-workloads.ts'

interface Workload extends KubeObject {
  readonly spec?: { readonly replicas?: number; readonly template?: Pod; readonly jobTemplate?: Workload }
}

/** The kinds that are applied first, because other objects depend on them. */
const prerequisiteKinds = ['Namespace', 'CustomResourceDefinition', 'Node', 'IngressClass']

/** Returns the adapted objects in the order in which to apply them. */
export function adaptObjectsForDemo(objects: readonly KubeObject[]): readonly KubeObject[] {
  const isDefaultClass = ({ kind, metadata }: KubeObject): boolean =>
    kind === 'IngressClass' && metadata?.annotations?.['ingressclass.kubernetes.io/is-default-class'] === 'true'
  const defaultClass = objects.find(isDefaultClass)?.metadata?.name ?? 'nginx'
  const rank = ({ kind = '' }: KubeObject): number =>
    prerequisiteKinds.includes(kind) ? prerequisiteKinds.indexOf(kind) : prerequisiteKinds.length
  return objects
    .map((object) =>
      object.kind === 'Ingress' ? withDefaultIngressClass(object, defaultClass) : asRunnableWorkload(object),
    )
    .sort((a, b) => rank(a) - rank(b))
}

/**
 * Sets the default class on an Ingress that has none. The API server does that only on creation, so applying an edited
 * file would remove the class.
 */
function withDefaultIngressClass(ingress: Ingress, ingressClassName: string): Ingress {
  return classOf(ingress) === undefined ? { ...ingress, spec: { ...ingress.spec, ingressClassName } } : ingress
}

/**
 * Converts a workload of a kind that the demo does not run, such as a Job or an Argo Rollout, into a Deployment. Other
 * objects are returned unchanged.
 */
function asRunnableWorkload(object: Workload): KubeObject {
  const { apiVersion = '', kind = '', metadata, spec } = object
  if (kind === 'Pod' || (apiVersion === 'apps/v1' && demoWorkloadKinds.includes(kind))) return object
  const template = apiVersion.startsWith('batch/')
    ? (spec?.jobTemplate ?? object).spec?.template
    : podTemplateOf(object)
  if (template === undefined) return object
  const name = `${metadata?.name}-${kind.toLowerCase()}`
  // The extra label keeps the selector from being empty or matching the Pods of another kind of workload.
  const labels = { ...template.metadata?.labels, 'demo.kubewire.example/kind': kind }
  const deployment = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { ...metadata, name },
    spec: {
      replicas: spec?.replicas ?? 1,
      selector: { matchLabels: labels },
      template: { metadata: { ...template.metadata, labels }, spec: { ...template.spec, restartPolicy: 'Always' } },
    },
  }
  return deployment
}
