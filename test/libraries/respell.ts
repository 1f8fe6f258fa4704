// One object as a template or a hurried author might write it. Nothing here knows whether the result is valid.

import type { Seeded } from '../differential/seeded.ts'
import { type Loose, pathsIn, withValue, wrongValues } from './damage.ts'

/** The changed object. */
export interface Respelt {
  readonly what: string
  readonly object: Loose
  /** A value is gone without a trace, so nobody can tell what it protected. */
  readonly isErased?: boolean
  /** A text has been replaced, or a field has moved. */
  readonly isDamaged?: boolean
}

const prefix = 'nginx.ingress.kubernetes.io/'
const words = (text: string): string[] => text.split(/\s+/)
const annotations = words(
  'limit-rps proxy-body-size rewrite-target ssl-redirect server-alias use-regex service-upstream enable-modsecurity denylist-source-range',
)
const settings = words(
  'http-snippet server-snippet block-cidrs block-user-agents use-proxy-protocol enable-real-ip keep-alive enable-modsecurity',
)

/** Optional fields, which a template leaves blank. */
const optional: { readonly [kind: string]: readonly string[] } = {
  Ingress: words('spec.tls spec.defaultBackend spec.rules.0.http.paths.0.backend.service.port.name status'),
  Service:
    words(`spec.selector spec.externalIPs spec.sessionAffinity spec.sessionAffinityConfig spec.externalName spec.loadBalancerIP
    spec.internalTrafficPolicy spec.ipFamilyPolicy spec.ports.0.nodePort spec.ports.0.targetPort spec.ports.0.appProtocol`),
  EndpointSlice: words('endpoints.0.hostname endpoints.0.hints endpoints.0.zone ports.0.appProtocol'),
  ConfigMap: words('binaryData immutable'),
  Secret: words('stringData type data.other'),
}

const valueAt = (object: Loose, path: readonly Loose[]): Loose => path.reduce((value, key) => value?.[key], object)
const isMapping = (value: Loose): boolean => value?.constructor === Object

/** Changes one thing. */
export function respell(random: Seeded, object: Loose): Respelt {
  const set = (path: readonly Loose[], value: Loose, from = object): Respelt => ({
    what: `${object.kind} ${object.metadata.name}: ${path.join('.')} = ${JSON.stringify(value)}`,
    object: JSON.parse(JSON.stringify(withValue(from, path, value))),
  })
  const add = (path: readonly string[], key: string, value: Loose): Respelt =>
    set(path, { [key]: value, ...valueAt(object, path) })
  const paths = pathsIn(object).filter(([first]) => !['apiVersion', 'kind', 'status'].includes(String(first)))
  const path = random.pick(paths)
  const field = random.pick(paths.filter((one) => typeof one.at(-1) === 'string'))
  const [name, without] = [String(field.at(-1)), withValue(object, field, undefined)]
  const moved = (parent: readonly Loose[], key: string): Respelt => ({
    ...set([...parent, key], valueAt(object, field), without),
    isDamaged: true,
  })
  const blank = random.pick([null, null, '', [], {}, 0, [null]])
  return random.pick<() => Respelt>([
    () => ({ ...set(path, random.pick([blank, undefined])), isErased: true }),
    () => ({
      ...set(random.pick([...(optional[object.kind] ?? []), 'metadata.finalizers']).split('.'), blank),
      isErased: true,
    }),
    () =>
      object.kind === 'ConfigMap'
        ? add(['data'], random.pick(settings), null)
        : add(['metadata', 'annotations'], prefix + random.pick(annotations), null),
    () =>
      add(
        ['metadata', 'labels'],
        random.pick([...settings, `${prefix}enable-modsecurity`, 'service.kubernetes.io/headless']),
        random.pick(['true', null, 'a b']),
      ),
    () =>
      add(
        ['metadata', 'annotations'],
        random.pick(['alb.ingress.kubernetes.io/auth-type', 'kubectl.kubernetes.io/last-applied-configuration']),
        JSON.stringify(object),
      ),
    () =>
      object.kind === 'Ingress'
        ? set(['spec', 'ingressClassName'], random.pick(['nginx2', 'nginx-internal', 'alb', null]))
        : add(['metadata'], 'newerField', { a: 1 }),
    () =>
      set(
        ['apiVersion'],
        random.pick([
          'extensions/v1beta1',
          'networking.k8s.io/v2',
          'networking/v1',
          'core/v1',
          'v1',
          object.apiVersion.replace('k8s', 'ks8'),
        ]),
      ),
    () => ({ ...set(path, random.pick(wrongValues(path, valueAt(object, path)))), isDamaged: true }),
    () =>
      moved(
        field.slice(0, -1),
        random.pick([`${name}s`, `${name} `, name.slice(0, -1), name.replace(/^./, (first) => first.toUpperCase())]),
      ),
    () =>
      moved(
        random.pick(
          [[], ...pathsIn(without)].filter(
            (one) => isMapping(valueAt(without, one)) && valueAt(without, one)[name] === undefined,
          ),
        ),
        name,
      ),
  ])()
}
