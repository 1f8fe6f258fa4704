// The types of the fields that the generators read, for objects that no API server has decoded. Values, such as the
// range of a port, are checked where they are used.

import * as v from 'valibot'
import { type KubeObject, refOf } from '../objects/meta.ts'
import type { Problem } from '../problem.ts'

const fields = (entries: v.ObjectEntries): v.GenericSchema => v.partial(v.object(entries))
const listOf = (entries: v.ObjectEntries): v.GenericSchema => v.array(fields(entries))

function schemas(): ReadonlyMap<string | undefined, v.GenericSchema> {
  const [text, number] = [v.string(), v.number()]
  const [texts, textMap] = [v.array(text), v.record(text, text)]
  const metadata = v.intersect([
    v.object({ name: text }),
    fields({ namespace: text, labels: textMap, annotations: textMap }),
  ])
  const ports = listOf({ name: text, protocol: text, port: number, nodePort: number })
  const backend = fields({ service: fields({ name: text, port: fields({ name: text, number }) }) })
  const kinds: { readonly [kind: string]: v.ObjectEntries } = {
    ConfigMap: { data: textMap },
    Secret: { data: textMap, stringData: textMap },
    Service: {
      spec: fields({
        ports,
        clusterIP: text,
        clusterIPs: texts,
        ipFamilies: texts,
        externalName: text,
        externalIPs: texts,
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
        defaultBackend: backend,
        rules: listOf({ host: text, http: fields({ paths: listOf({ path: text, backend }) }) }),
        tls: listOf({ hosts: texts, secretName: text }),
      }),
    },
  }
  return new Map(
    Object.entries(kinds).map(([kind, own]) => [kind, v.object({ metadata, ...v.partial(v.object(own)).entries })]),
  )
}

const schemaByKind = /* @__PURE__ */ schemas()

/** The first field of the wrong type, or the API version if its fields are other ones. */
export function typeProblem(object: KubeObject): Problem | undefined {
  if (schemaByKind.has(object.kind) && /^(?:extensions|\w+\.k8s\.io)\/v1beta1$/.test(object.apiVersion ?? ''))
    return rejected(object, 'apiVersion', `Kubernetes has removed ${object.apiVersion}; convert it to v1`)
  const schema = schemaByKind.get(object.kind)
  const issue = schema && v.safeParse(schema, object, { abortEarly: true }).issues?.[0]
  if (issue === undefined) return undefined
  // The value may be part of a Secret.
  const found = Array.isArray(issue.input) ? 'array' : typeof issue.input
  return rejected(object, v.getDotPath(issue) ?? '', `expected ${issue.expected?.toLowerCase()}, got ${found}`)
}

function rejected(object: KubeObject, path: string, message: string): Problem {
  return {
    code: 'MODEL_FIELD_TYPE',
    severity: 'error',
    object: refOf(object),
    path,
    message,
    fallback: 'this object is skipped, as an API server would reject it',
  }
}
