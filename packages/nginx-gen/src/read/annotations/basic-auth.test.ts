import { describe, expect, it } from 'vitest'
import { secret } from '../../fixtures/objects.ts'
import { locationLines, renderShop } from '../../fixtures/shop.ts'

const objects = [
  secret('shop/file', { auth: 'ada:$apr1$x\n' }),
  secret('shop/map', { ada: '$apr1$x', bob: '$apr1$y' }),
  secret('shop/evil', { ada: 'x\nroot:y' }),
  secret('shop/empty', {}),
  secret('other/file', { auth: 'eve:z' }),
]

describe('auth-type: basic', () => {
  it('requires the passwords in auth-secret, and removes the Authorization header', () => {
    const built = renderShop({
      objects,
      annotations: { 'auth-type': 'basic', 'auth-secret': 'file', 'auth-realm': 'Shop floor' },
    })
    const lines = locationLines(built)
    expect(lines).toContain('auth_basic "Shop floor"')
    expect(lines).toContain('proxy_set_header Authorization ""')
    const file = built.translation.value.files[0]
    expect(file).toMatchObject({ content: 'ada:$apr1$x\n', isSecret: true })
    expect(lines).toContain(`auth_basic_user_file /etc/ingress-controller/files/${file?.name}`)
  })

  it('keeps authentication enabled if auth-realm is "off"', () => {
    const annotations = { 'auth-type': 'basic', 'auth-secret': 'file', 'auth-realm': 'off' }
    expect(locationLines(renderShop({ objects, annotations }))).toContain('auth_basic "off "')
  })

  it('writes one sorted line per key of an auth-map Secret', () => {
    const annotations = { 'auth-type': 'basic', 'auth-secret': 'map', 'auth-secret-type': 'auth-map' }
    expect(renderShop({ objects, annotations }).translation.value.files[0]?.content).toBe('ada:$apr1$x\nbob:$apr1$y\n')
  })

  it('names files by hash, so that namespaces cannot collide', () => {
    const name = renderShop({ objects, annotations: { 'auth-type': 'basic', 'auth-secret': 'file' } }).translation.value
      .files[0]?.name
    expect(name).toMatch(/^passwd-[0-9a-f]{32}$/)
  })

  const denied: readonly (readonly [string, { readonly [name: string]: string }])[] = [
    ['a missing auth-secret annotation', { 'auth-type': 'basic' }],
    ['a Secret that does not exist', { 'auth-type': 'basic', 'auth-secret': 'gone' }],
    ['a Secret without passwords', { 'auth-type': 'basic', 'auth-secret': 'empty' }],
    ['a Secret in another namespace', { 'auth-type': 'basic', 'auth-secret': 'other/file' }],
    ['a file path as the Secret name', { 'auth-type': 'basic', 'auth-secret': '../file' }],
    ['a password with a line break', { 'auth-type': 'basic', 'auth-secret': 'evil', 'auth-secret-type': 'auth-map' }],
    ['the unsupported type digest', { 'auth-type': 'digest', 'auth-secret': 'file' }],
  ]
  it.each(denied)('returns 503 for %s', (_, annotations) => {
    const built = renderShop({ objects, annotations })
    expect(locationLines(built)).toContain('return 503')
    expect(built.translation.value.files).toEqual([])
  })

  it('reads a Secret in another namespace only with allow-cross-namespace-resources', () => {
    const annotations = { 'auth-type': 'basic', 'auth-secret': 'other/file' }
    expect(renderShop({ objects, annotations }).translation.problems[0]?.message).toContain(
      'allow-cross-namespace-resources',
    )
    const built = renderShop({ objects, annotations, configMap: { 'allow-cross-namespace-resources': 'true' } })
    expect(built.translation.value.files[0]?.content).toBe('eve:z')
  })

  it('rejects an Ingress with an unknown auth-type', () => {
    expect(renderShop({ annotations: { 'auth-type': 'basicx' } }).translation.accepted).toEqual([])
  })
})
