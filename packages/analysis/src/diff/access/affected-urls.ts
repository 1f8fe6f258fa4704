// Decides which published URLs the edits of a diff can affect, for when there are too many to follow them all.

import { type KubeObject, keyOf, type ObjectRef, printRef, refOf } from '@kubewire/kube-model'
import { podTemplateOf } from '@kubewire/kube-model/infer'
import { controllerConfigMaps } from '@kubewire/nginx-gen/internal'
import { installedControllers } from '../../cluster/controllers.ts'
import type { Publication } from '../../engine/web/publications.ts'
import { isAnalysedKind } from '../../input/api-versions.ts'
import { printObjectRef } from '../../input/environments.ts'
import type { Input } from '../../input/input.ts'
import { isExposedService } from '../../input/service-entry-points.ts'
import { wordsOf } from '../../policy/selectable-labels.ts'
import { type EditedField, findEditedFields } from '../edited-fields.ts'
import { differingObjects, objectsByName, workloadIndexOf, workloadPortsOf } from '../samples/workloads.ts'
import { accessImpactByAnnotation, accessImpactBySetting } from '../uncompared/access-impact.ts'

type Inputs = readonly [before: Input, after: Input]

/** The kinds of which one object can affect any URL. */
const sharedKinds = /^(?:Gateway|ListenerSet|ReferenceGrant|Node|\w+Class)$/
/** The kinds that can affect the URLs of their own namespace. */
const namespaceKinds = /^(?:Namespace|Endpoints|EndpointSlice|\w+Policy)$/

/** Returns a test for whether an edit that can affect access lies on the path of a URL. */
export function createAffectedUrlFilter(inputs: Inputs): (publication: Publication) => boolean {
  const edited = findEditedObjects(inputs)
  const namespaceOf = ({ kind, metadata }: KubeObject): string | undefined =>
    kind === 'Namespace' ? metadata?.name : metadata?.namespace || 'default'
  const objects = [...edited.values()]
  const namespaces = new Set(objects.filter(({ kind = '' }) => namespaceKinds.test(kind)).map(namespaceOf))
  const servicePorts = inputs.flatMap((input) => [...workloadIndexOf(input).servicePortsByKey.values()])
  const services = new Set(
    servicePorts.flatMap((port) =>
      workloadPortsOf(port).some(({ workload }) => edited.has(workload)) ? port.destinationName : [],
    ),
  )
  const isEdited = (ref: ObjectRef): boolean =>
    edited.has(printRef(ref)) || services.has(printRef(ref)) || namespaces.has(ref.namespace)
  if (objects.some(({ kind = '' }) => sharedKinds.test(kind)) || inputs.flatMap(frontObjectsOf).some(isEdited))
    return () => true
  // An Ingress or route may name these, as for a login.
  const names = objects.flatMap(({ kind = '', metadata }) =>
    /^(?:Service|ConfigMap|Secret)$/.test(kind) ? (metadata?.name ?? []) : [],
  )
  return ({ owner, service }) => {
    if (isEdited(owner) || isEdited(service)) return true
    const { metadata, ...content } = objectsByName(inputs[1]).get(printRef(owner)) ?? {}
    // An Ingress names such objects only in annotations.
    const fields = owner.kind === 'Ingress' ? [metadata?.annotations] : [metadata?.annotations, content]
    const words = new Set(JSON.stringify(fields).split(/[^\w-]+/))
    return names.some((name) => name.split('.').every((word) => words.has(word)))
  }
}

/** Returns the objects through which every request may pass: the controllers, their settings and exposed Services. */
function frontObjectsOf(input: Input): readonly ObjectRef[] {
  const { services, configMaps } = input.snapshot
  const controllers = installedControllers(input)
  const named = [...configMaps].filter((one) => controllers.some(({ args }) => args.configMap === keyOf(one)))
  return [
    ...controllers.map(({ workload }) => workload),
    ...named,
    ...controllerConfigMaps(input.snapshot),
    ...[...services].filter(isExposedService),
  ].map((object) => refOf(object))
}

/** Returns the objects with an edit that can affect access, by `printObjectRef`. */
function findEditedObjects(inputs: Inputs): ReadonlyMap<string, KubeObject> {
  const differing = differingObjects(inputs)
  const reduced = (input: Input): Input => ({
    ...input,
    objects: [...differing.keys()].flatMap((name) => objectsByName(input).get(name) ?? []),
  })
  const withSelectors = inputs
    .flatMap(({ objects }) => objects)
    .filter(({ kind = '' }) => /^(?:Service|Gateway|\w+Policy)$/.test(kind))
  const words = wordsOf([...withSelectors, ...inputs.flatMap(installedControllers).map(({ workload }) => workload)])
  // A release label is no edit for `findEditedFields`, but a selector may still use it.
  const relabelled = [...differing].filter(([name]) => {
    const [oldLabels = {}, newLabels = {}] = inputs.map((input) => selectedLabelsOf(objectsByName(input).get(name)))
    return Object.keys({ ...oldLabels, ...newLabels }).some(
      (key) => words.has(key) && oldLabels[key] !== newLabels[key],
    )
  })
  const edited = findEditedFields(reduced(inputs[0]), reduced(inputs[1])).flatMap((edit) => {
    const object = differing.get(edit.name)
    const isRelevant = object && (isAnalysedKind(object) || namespaceKinds.test(object.kind ?? '')) && !isHarmless(edit)
    return isRelevant ? [[edit.name, object] as const] : []
  })
  return new Map([...relabelled, ...edited].map(([, object]) => [printObjectRef(object), object]))
}

/** Returns the labels by which a selector can choose the object or its Pods. */
function selectedLabelsOf(object: KubeObject = {}): { readonly [key: string]: string } | undefined {
  return (object.kind === 'Namespace' ? object : podTemplateOf(object))?.metadata?.labels
}

/** Of the labels, only those of Kubernetes itself have an effect without a selector. */
function isHarmless({ name, path }: EditedField): boolean {
  if (/(?:^|\.)metadata\.labels\b/.test(path)) return !/(?<!app\.)kubernetes\.io\/|k8s\.io\//.test(path)
  if (name.startsWith('Namespace ') && /^metadata\.annotations\b/.test(path)) return true
  const key = name.startsWith('ConfigMap ') ? path.replace(/^data\./, '') : ''
  return (accessImpactBySetting.get(key) ?? accessImpactByAnnotation.get(key)) === 'harmless'
}
