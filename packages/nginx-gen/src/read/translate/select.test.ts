import { type KubeObject, snapshotOf } from '@kubewire/kube-model'
import { ingress, namespace } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { type ControllerOptions, defaultControllerOptions } from '../flags/controller-options.ts'
import { selectIngresses } from './select.ts'

const classes: readonly KubeObject[] = [
  { kind: 'IngressClass', metadata: { name: 'nginx' }, spec: { controller: 'k8s.io/ingress-nginx' } } as KubeObject,
  { kind: 'IngressClass', metadata: { name: 'other' }, spec: { controller: 'example.org/other' } } as KubeObject,
]

/** Returns the names of the selected Ingresses, in order. */
function selected(objects: readonly KubeObject[], options: Partial<ControllerOptions> = {}): readonly string[] {
  const snapshot = snapshotOf([...classes, ...objects])
  return selectIngresses(snapshot, { ...defaultControllerOptions, ...options }).value.map(
    (one) => one.metadata?.name ?? '',
  )
}

const byField = (name: string, ingressClassName: string) => ingress(`shop/${name}`, { ingressClassName })
const byAnnotation = (name: string, value: string) =>
  ingress(`shop/${name}`, {}, { 'kubernetes.io/ingress.class': value })

describe('the class of an Ingress', () => {
  const rows: readonly (readonly [string, KubeObject, Partial<ControllerOptions>, boolean])[] = [
    ['selects an IngressClass of this controller', byField('a', 'nginx'), {}, true],
    ['ignores an IngressClass of another controller', byField('a', 'other'), {}, false],
    ['ignores an unknown IngressClass', byField('a', 'gone'), {}, false],
    [
      'selects an IngressClass of another controller with --ingress-class-by-name',
      byField('a', 'other'),
      { classByName: true, ingressClass: 'other' },
      true,
    ],
    ['selects by the class annotation if ingressClassName is absent', byAnnotation('a', 'nginx'), {}, true],
    ['ignores a class annotation with another value', byAnnotation('a', 'x'), {}, false],
    [
      'ignores an empty class annotation, even with --watch-ingress-without-class',
      byAnnotation('a', ''),
      { watchWithoutClass: true },
      false,
    ],
    ['ignores an Ingress without a class', ingress('shop/a', {}), {}, false],
    [
      'selects an Ingress without a class with --watch-ingress-without-class',
      ingress('shop/a', {}),
      { watchWithoutClass: true },
      true,
    ],
    [
      'does not select by ingressClassName if IngressClasses cannot be read',
      byField('a', 'nginx'),
      { hasIngressClasses: false },
      false,
    ],
  ]
  it.each(rows)('%s', (_, object, options, isOurs) => {
    expect(selected([object], options)).toEqual(isOurs ? ['a'] : [])
  })

  it('ingressClassName takes precedence over the class annotation', () => {
    const both = ingress('shop/a', { ingressClassName: 'other' }, { 'kubernetes.io/ingress.class': 'nginx' })
    expect(selected([both])).toEqual([])
  })
})

describe('selectIngresses', () => {
  it('selects only the namespace of --watch-namespace', () => {
    const objects = [ingress('shop/a', {}), ingress('other/b', {})]
    expect(selected(objects, { watchWithoutClass: true, watchNamespace: 'other' })).toEqual(['b'])
  })

  it('selects only the namespaces that match --watch-namespace-selector', () => {
    const objects = [
      ingress('shop/a', {}),
      ingress('other/b', {}),
      namespace('shop', { team: 'tea' }),
      namespace('other'),
    ]
    expect(selected(objects, { watchWithoutClass: true, watchNamespaceSelector: 'team=tea' })).toEqual(['a'])
  })

  it('rejects an Ingress with a default backend under --disable-catch-all', () => {
    const objects = [ingress('shop/a', { defaultBackend: { service: { name: 'x', port: { number: 1 } } } })]
    expect(selected(objects, { watchWithoutClass: true, disableCatchAll: true })).toEqual([])
  })

  const hostile: readonly (readonly [string, Parameters<typeof ingress>[1]])[] = [
    ['a path that names a password file', { rules: [{ http: { paths: [{ path: '/etc/passwd' }] } }] }],
    ['a path with a directive', { rules: [{ http: { paths: [{ path: '/x;\nalias /etc;' }] } }] }],
    ['a path with a line break', { rules: [{ http: { paths: [{ path: '/a\n/b' }] } }] }],
    ['a host with a brace', { rules: [{ host: 'a{b' }] }],
    ['a TLS host with Lua', { tls: [{ hosts: ['x_by_lua_block'] }] }],
    ['a Secret name with the service account token directory', { tls: [{ secretName: '/var/run/secrets/token' }] }],
    ['a path of 2,000 characters', { rules: [{ http: { paths: [{ path: `/${'a'.repeat(2000)}` }] } }] }],
  ]
  it.each(hostile)('rejects an Ingress with %s', (_, spec) => {
    expect(selected([ingress('shop/a', spec)], { watchWithoutClass: true })).toEqual([])
  })
})

describe('the order of Ingresses', () => {
  it('is oldest first, then by descending name', () => {
    const at = (name: string, creationTimestamp: string) => {
      const one = ingress(`shop/${name}`, {})
      return { ...one, metadata: { ...one.metadata, creationTimestamp } }
    }
    const objects = [at('a', '2026-01-02T00:00:00Z'), at('b', '2026-01-02T00:00:00Z'), at('c', '2026-01-01T00:00:00Z')]
    expect(selected(objects, { watchWithoutClass: true })).toEqual(['c', 'b', 'a'])
  })
})
