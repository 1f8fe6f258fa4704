// Lists the settings of an ingress controller (per location, per host and global), so that `kubewire diff` can compare
// the settings before and after a change. The controller's model is flattened into leaves, which are dotted paths such
// as `proxy.bodySize`, so a new annotation or ConfigMap key is compared without any change to this file.
//
// `diff` compares *effects*. An effect is a question about a subject, with its answer. For a setting, the question is
// its name and the answer its value:
//
//   { subject: 'host shop.example', subjectPart: '/api', question: 'proxy.bodySize', answer: '8m' }
//
// An effect can also have these fields:
//
// - `settingGroup`: settings of one group that are added or removed together are reported in one line.
// - `isDefault`: the value is the default, so adding or removing the setting is not reported as a change.
// - `findCauses`: returns the annotations or ConfigMap that set the value.

import type { ClusterSnapshot, ObjectRef } from '@kubewire/kube-model'
import type { Backend, Location, Model, Server } from '@kubewire/nginx-gen'
import { settings as settingDefinitions } from '@kubewire/nginx-gen/internal'
import { listIngressPathRules } from '../../engine/ingress/ingress-rules.ts'
import { explainCertificate } from '../../layers/ingress-backend.ts'
import type { ObservedEffect } from '../report/effect.ts'
import { effectPerField } from '../report/effect.ts'
import { emptyListText, flattenValue } from '../report/flatten-value.ts'
import { type AnnotationCauseLookup, createAnnotationCauseLookup } from './annotation-causes.ts'

/**
 * Returns one effect for each setting of each location and host, each ConfigMap key and flag, each www redirect and
 * each TCP/UDP service.
 */
export function settingEffects(snapshot: ClusterSnapshot, model: Model): readonly ObservedEffect[] {
  const causesOf = createAnnotationCauseLookup(snapshot, model)
  const locationEffects = createLocationEffects(snapshot, model, causesOf)
  return [
    ...model.servers.flatMap((server) => [
      ...serverEffects(server, model),
      ...server.locations.flatMap((location) => locationEffects(server, location)),
    ]),
    ...configMapEffects(model),
    ...controllerFlagEffects(model),
    ...model.wwwRedirects.map(({ from, to, certificate }) => ({
      subject: `host ${from}`,
      question: 'any path',
      answer: `redirects to ${to}${certificate === undefined ? '' : `, certificate ${shortCertificateId(certificate)}`}`,
    })),
    ...model.stream.map((service) => streamEffect(service)),
  ]
}

/** The model refers to a certificate by an ID, which is shortened for display. */
function shortCertificateId(certificateId: string): string {
  return certificateId.slice(0, 8)
}

type LocationEffects = (server: Server, location: Location) => readonly ObservedEffect[]

function createLocationEffects(
  snapshot: ClusterSnapshot,
  model: Model,
  causesOf: AnnotationCauseLookup,
): LocationEffects {
  // `model.plain` has the settings of an Ingress without annotations.
  const defaults = flattenValue(model.plain)
  // `features` has the settings that an Ingress's annotations give a location. Thousands of locations share a few such
  // objects, so the flattened settings are cached.
  const leafCache = new Map<Location['features'], ReadonlyMap<string, string>>()
  const canaries = canariesByPrimaryBackend(snapshot, model)
  return ({ host }, { features, denied, route }) => {
    const leaves = leafCache.get(features) ?? settingLeaves(features)
    leafCache.set(features, leaves)
    const subject = `host ${host}`
    const pathLabel = route.pathType === 'Exact' ? `= ${route.rulePath}` : route.rulePath
    const effects = [...leaves].map(
      ([leaf, answer]): ObservedEffect => ({
        subject,
        subjectPart: pathLabel,
        question: leaf,
        ...(leaf.includes('.') ? { settingGroup: leaf.slice(0, leaf.indexOf('.')) } : {}),
        answer,
        isDefault: defaults.get(leaf) === answer,
        findCauses: () => (route.ingress === undefined ? [] : causesOf(route.ingress, leaf)),
      }),
    )
    // `denied` is the reason why the location rejects every request.
    if (denied !== undefined)
      effects.push({ subject, subjectPart: pathLabel, question: 'every request', answer: `503: ${denied}` })
    const canary = canaries.get(route.backend)
    for (const [leaf, answer] of canary?.leaves ?? []) {
      const findCauses = (): readonly string[] => canary?.ingresses().flatMap((ref) => causesOf(ref, leaf)) ?? []
      effects.push({ subject, subjectPart: pathLabel, question: leaf, answer, findCauses })
    }
    return effects
  }
}

/** Flattens a location's settings, omitting their `id` fields, which do not affect behaviour. */
function settingLeaves(features: Location['features']): ReadonlyMap<string, string> {
  return new Map([...flattenValue(features)].filter(([leaf]) => !leaf.endsWith('.id')))
}

interface AttachedCanary {
  readonly leaves: ReadonlyMap<string, string>
  /** Returns the Ingresses whose rules or `defaultBackend` refer to the canary's Service. */
  readonly ingresses: () => readonly ObjectRef[]
}

/** Returns the first canary of each primary backend, keyed by the primary's name. */
function canariesByPrimaryBackend(snapshot: ClusterSnapshot, model: Model): ReadonlyMap<string, AttachedCanary> {
  const byName = new Map(model.backends.map((backend) => [backend.name, backend]))
  return new Map(
    model.backends.flatMap(({ name, alternatives }): [string, AttachedCanary][] => {
      // `alternatives` has the names of the backend's canaries.
      const canaryBackend = byName.get(alternatives[0] ?? '')
      if (canaryBackend === undefined) return []
      const leaves = flattenValue({ canary: { backend: canaryBackend.name, ...canaryBackend.canary } })
      return [[name, { leaves, ingresses: () => ingressesUsingBackend(snapshot, canaryBackend) }]]
    }),
  )
}

function ingressesUsingBackend(snapshot: ClusterSnapshot, { service }: Backend): readonly ObjectRef[] {
  return [...snapshot.ingresses]
    .filter(
      (ingress) =>
        ingress.metadata?.namespace === service?.namespace &&
        listIngressPathRules([ingress]).some(({ backend }) => backend?.service?.name === service?.name),
    )
    .map(({ metadata }) => ({ kind: 'Ingress', namespace: metadata?.namespace ?? '', name: metadata?.name ?? '' }))
}

/** Returns the settings of a host, without those of its locations. */
function serverEffects(server: Server, model: Model): readonly ObservedEffect[] {
  const { host, locations: _locations, certificate, ...rest } = server
  const subject = `host ${host}`
  const effects = [...flattenValue(rest)].map(
    ([leaf, answer]): ObservedEffect => ({
      subject,
      subjectPart: 'every path',
      question: leaf,
      answer,
      isDefault: answer === 'false' || answer === emptyListText,
    }),
  )
  if (certificate === undefined) return effects
  return [
    ...effects,
    {
      subject,
      question: 'certificate',
      answer: `${explainCertificate(model, host).what} (${shortCertificateId(certificate)})`,
    },
  ]
}

/**
 * Returns the keys of the controller's ConfigMap (`settings`), and the contents of the ConfigMaps and Secrets that
 * those keys refer to (`global`).
 */
function configMapEffects({ settings, global, options }: Model): readonly ObservedEffect[] {
  const findCauses = (): readonly string[] =>
    options.configMap === undefined ? [] : [`ConfigMap ${options.configMap}`]
  // The default value of each ConfigMap key.
  const defaults = flattenValue(
    Object.fromEntries(Object.entries(settingDefinitions).map(([key, { fallback }]) => [key, fallback])),
  )
  return [...flattenValue(settings), ...flattenValue(global)].map(([question, answer]) => ({
    subject: 'every host',
    question,
    answer,
    isDefault: answer === emptyListText || defaults.get(question) === answer,
    findCauses,
  }))
}

function controllerFlagEffects({ options, tls, streamSnippets }: Model): readonly ObservedEffect[] {
  // Three options are left out. `configMapEffects` covers the ConfigMap, `diff` compares Gateway API separately, and
  // `keyMatches` is a function, which cannot be compared.
  const { configMap: _configMap, keyMatches: _keyMatches, gateway: _gateway, ...flags } = options
  return effectPerField('every host', {
    controller: flags,
    'default certificate': tls.defaultCertificate?.id,
    'stream snippets': streamSnippets,
  })
}

function streamEffect({ protocol, port, service, ...rest }: Model['stream'][number]): ObservedEffect {
  const { namespace, name } = service
  const details = [...flattenValue(rest)].map(([leaf, text]) => `${leaf} ${text}`).join(', ')
  return { subject: `port ${port}/${protocol}`, question: 'goes to', answer: `${namespace}/${name}: ${details}` }
}
