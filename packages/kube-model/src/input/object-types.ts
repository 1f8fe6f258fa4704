// The types of the fields that the generators read, for objects that no API server has decoded. Most values, such as the
// range of a port, are checked where they are used.

import * as v from 'valibot'
import { nearestWord } from '../nearest-word.ts'
import type { IngressBackend } from '../objects/ingress.ts'
import { type KubeObject, refOf } from '../objects/meta.ts'
import { type Problem, quoteFound } from '../problem.ts'

function schemas(): ReadonlyMap<string, v.GenericSchema> {
  const [text, number, unread] = [v.string(), v.number(), v.unknown()]
  const [texts, textMap] = [v.array(text), mapping(v.record(text, text))]
  const oneOf = (...words: string[]): v.GenericSchema => v.pipe(text, v.values([...words, '']))
  const metadata = fields({ namespace: text, labels: textMap, annotations: textMap }, { name: text })
  const ports = listOf({ name: text, protocol: text, port: number, nodePort: number })
  const backend = v.pipe(
    fields({ service: fields({ name: text, port: fields({ name: text, number }) }), resource: unread }),
    v.check(namesTarget, 'a resource, or a service with a name and a port'),
  )
  const path = v.pipe(text, v.regex(/^(?:\/|$)/, 'a path that starts with /'))
  const pathType = oneOf('Exact', 'Prefix', 'ImplementationSpecific')
  const kinds: { readonly [kind: string]: v.ObjectEntries } = {
    ConfigMap: { data: textMap },
    Secret: { data: textMap, stringData: textMap },
    Service: {
      spec: fields({
        type: oneOf('ClusterIP', 'NodePort', 'LoadBalancer', 'ExternalName'),
        ports,
        clusterIP: text,
        clusterIPs: texts,
        ipFamilies: texts,
        externalName: text,
        externalIPs: texts,
        externalTrafficPolicy: oneOf('Cluster', 'Local'),
        internalTrafficPolicy: oneOf('Cluster', 'Local'),
        loadBalancerSourceRanges: texts,
      }),
      status: fields({ loadBalancer: fields({ ingress: listOf({ ip: text, hostname: text }) }) }),
    },
    EndpointSlice: {
      ports,
      endpoints: listOf({ addresses: texts, hostname: text, conditions: v.record(text, v.optional(v.boolean())) }),
    },
    Ingress: {
      spec: fields({
        ingressClassName: text,
        defaultBackend: backend,
        rules: listOf({ host: text, http: fields({ paths: v.array(fields({ path, pathType }, { backend })) }) }),
        tls: listOf({ hosts: v.array(v.pipe(text, v.regex(/^[\w*.-]*$/, 'a host name'))), secretName: text }),
      }),
    },
  }
  return new Map(Object.entries(kinds).map(([kind, own]) => [kind, fields(own, { metadata })]))
}

/** Other keys are allowed, and get an issue of the type `raw_check` if they look like one of these. */
function fields(optional: v.ObjectEntries, required: v.ObjectEntries = {}): v.GenericSchema {
  const entries = { ...v.partial(v.object(optional)).entries, ...required }
  const known = Object.keys(entries)
  const misspellings = v.rawCheck<{ [key: string]: unknown }>(({ dataset, addIssue }) => {
    for (const key of dataset.typed ? Object.keys(dataset.value) : []) {
      const meant = key in entries ? undefined : nearestWord(key, known, key.length > 8 ? 2 : 1)
      if (meant !== undefined) addIssue({ message: `unknown field ${quoteFound(key)}, did you mean ${meant}?` })
    }
  })
  return mapping(v.pipe(v.looseObject(entries), misspellings))
}

function listOf(entries: v.ObjectEntries): v.GenericSchema {
  return v.array(fields(entries))
}

/** valibot takes a list for an object. */
function mapping(schema: v.GenericSchema): v.GenericSchema {
  return v.lazy((input) => (Array.isArray(input) && input.length > 0 ? v.never('object') : schema))
}

function namesTarget(value: unknown): boolean {
  const { service, resource } = value as IngressBackend
  return resource !== undefined || Boolean(service?.name && (service.port?.number || service.port?.name))
}

const schemaByKind = /* @__PURE__ */ schemas()

/** An error for the first reason why an API server would reject the object, and a warning for each misspelt field. */
export function typeProblems(object: KubeObject): readonly Problem[] {
  const { kind = '', apiVersion } = object
  const schema = schemaByKind.get(kind)
  if (schema === undefined) {
    const meant = nearestWord(kind, [...schemaByKind.keys()], 1)
    return meant === undefined ? [] : [rejection(object, 'kind', `unknown kind, did you mean ${meant}?`)]
  }
  if (/^(?:extensions|\w+\.k8s\.io)\/v1beta1$/.test(apiVersion ?? ''))
    return [rejection(object, 'apiVersion', `Kubernetes has removed ${apiVersion}; convert it to v1`)]
  const { issues = [] } = v.safeParse(schema, object)
  const misspellings = issues.filter(({ type }) => type === 'raw_check').map((one) => misspelling(object, one))
  const fault = issues.find(({ type }) => type !== 'raw_check')
  return fault === undefined
    ? misspellings
    : [rejection(object, v.getDotPath(fault) ?? '', describe(fault)), ...misspellings]
}

function describe({ type, expected, input, message }: v.BaseIssue<unknown>): string {
  if (type === 'values') return `expected one of ${expected}, got ${quoteFound(input)}`
  if (type === 'regex' || type === 'check') return `expected ${message}`
  // The value may be part of a Secret.
  const found = Array.isArray(input) ? 'array' : typeof input
  return `expected ${type === 'never' ? message : expected?.toLowerCase()}, got ${found}`
}

function misspelling(object: KubeObject, issue: v.BaseIssue<unknown>): Problem {
  return {
    code: 'MODEL_FIELD_UNKNOWN',
    severity: 'warning',
    object: refOf(object),
    path: v.getDotPath(issue) ?? '',
    message: issue.message,
    fallback: 'the field is ignored',
  }
}

/** The error of an object that is skipped. */
export function rejection(object: KubeObject, path: string, message: string): Problem {
  return {
    code: 'MODEL_FIELD_TYPE',
    severity: 'error',
    object: refOf(object),
    path,
    message,
    fallback: 'this object is skipped, as an API server would reject it',
  }
}
