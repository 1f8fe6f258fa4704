// What nginx decides before it proxies a request to an Ingress: source ranges, authentication and its own answers.

import { type Ingress, refOf } from '@kubewire/kube-model'
import type { Model, Trace } from '@kubewire/nginx-gen'
import { admitsAll } from '../input/access.ts'
import { settingOf, type WebRequest } from './entrance.ts'
import { fails, type Hop, type Trouble, unknown } from './hop.ts'
import { nginx } from './ingress-rules.ts'
import { missing, type Scene } from './scene.ts'

/** An annotation or a key of the ConfigMap. */
interface Setting extends Pick<Trouble, 'object' | 'field'> {
  readonly value: string
}

/**
 * A hop unless nginx proxies the request for every client.
 *
 * @param error - the first error that the controller reports for the Ingress
 */
export function accessHop(
  scene: Scene,
  model: Model,
  ingress: Ingress,
  { outcome, steps, location }: Trace,
  { clientIp }: WebRequest,
  error: { readonly path: string; readonly message: string } | undefined,
): Hop | undefined {
  const object = refOf(ingress)
  const status = outcome.kind === 'answer' ? outcome.status : undefined
  const secrets = ['auth-secret', 'auth-tls-secret'].flatMap((name) => annotationOf(ingress, name) ?? [])
  for (const secret of secrets) {
    const [name = '', namespace = object.namespace ?? ''] = secret.value.split('/').reverse()
    if (scene.snapshot.secrets.get(name, namespace) === undefined)
      return missing(scene, 'route', { kind: 'Secret', namespace, name }, { ...secret, fix: 'create the Secret' })
  }
  // The simulation goes on past an authentication that no annotation asks for: that of the ConfigMap, or a snippet's.
  const isAsked = steps.some(({ phase, what }) => phase === 'access' && what.startsWith('unknown'))
  const other = model.settings['global-auth-url'] ? settingOf(model, 'global-auth-url') : { object }
  const credentials = annotationOf(ingress, 'auth-url') ?? secrets[0] ?? (isAsked ? other : undefined)
  const isDenied = status === 503 || (status === 403 && location.length === 0)
  if (isDenied && error !== undefined && !/Service|port|endpoint/i.test(error.message))
    // What is deployed may differ from the input in a Secret or an address of the authentication.
    return (credentials ? unknown : fails)('route', {
      what: `the controller denies the request with ${status}`,
      object,
      field: error.path,
      message: error.message,
      fix: 'correct the field',
    })
  const ranges = sourceRanges(model, ingress, clientIp)
  if (ranges !== undefined && clientIp === undefined)
    return unknown('route', {
      ...ranges,
      what: `access depends on the client's address (${ranges.value}), which is not known`,
      fix: 'pass it with --from ADDRESS',
    })
  if (status === 403)
    return fails('route', {
      object,
      ...ranges,
      what: `the controller answers 403 to ${clientIp?.text ?? 'this client'}`,
      fix: "allow the client's range",
    })
  if (credentials !== undefined)
    return unknown('route', {
      ...credentials,
      what: "the client's credentials decide",
      fix: 'try the request with credentials',
    })
  if (outcome.kind === 'proxy' || status === 503) return undefined
  return fails('route', {
    what: status ? `the controller itself answers ${status}` : 'the controller does not proxy the request',
    object,
    fix: 'see the steps of this hop with -v',
  })
}

/** The first list that keeps some clients out. An annotation replaces the ConfigMap's list of the same kind. */
function sourceRanges(model: Model, ingress: Ingress, clientIp: WebRequest['clientIp']): Setting | undefined {
  const inConfigMap = (key: 'whitelist-source-range' | 'denylist-source-range' | 'block-cidrs'): Setting | undefined =>
    model.settings[key].length > 0 ? { ...settingOf(model, key), value: model.settings[key].join(',') } : undefined
  const allowed =
    annotationOf(ingress, 'allowlist-source-range', 'whitelist-source-range') ?? inConfigMap('whitelist-source-range')
  if (allowed !== undefined && !admitsAll(allowed.value.split(/[\s,]+/), clientIp)) return allowed
  return (
    annotationOf(ingress, 'denylist-source-range') ?? inConfigMap('denylist-source-range') ?? inConfigMap('block-cidrs')
  )
}

/** The first of these annotations that the Ingress has. */
function annotationOf(ingress: Ingress, ...names: readonly string[]): Setting | undefined {
  const { annotations = {} } = ingress.metadata ?? {}
  const key = names.map((name) => nginx + name).find((one) => one in annotations)
  if (key === undefined) return undefined
  return { object: refOf(ingress), field: `metadata.annotations["${key}"]`, value: String(annotations[key]) }
}
