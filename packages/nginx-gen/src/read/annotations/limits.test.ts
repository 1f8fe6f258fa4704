import { expect, it } from 'vitest'
import { secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { renderShop } from '../../fixtures/shop.ts'
import { annotationLimits } from './limits.ts'
import { annotations } from './registry.ts'

it('every annotation that takes a number or a size has a limit', () => {
  const numeric = annotations.filter(
    ({ value }) =>
      (/^a (?:whole number|size)/.test(value.expected) && value.parse('2000000000') !== undefined) ||
      /^a size/.test(value.expected),
  )
  expect(numeric.map(({ names }) => names[0]).sort()).toEqual(Object.keys(annotationLimits).sort())
})

it.each([
  ['auth-keepalive', '10000', 'keepalive 10000;', 0],
  ['auth-keepalive', '2000000', 'keepalive 10000;', 1],
  ['proxy-buffer-size', '1g', 'proxy_buffer_size 64m;', 1],
  ['proxy-buffer-size', '128k', 'proxy_buffer_size 128k;', 0],
])('%s: %s gives %s', (name, text, line, warnings) => {
  const built = renderShop({
    annotations: { 'auth-url': 'http://auth.example/', [name]: text },
    configMap: { 'use-http2': 'false' },
  })
  expect([built.text.includes(line), built.problems.map(({ severity }) => severity)]).toEqual([
    true,
    Array(warnings).fill('warning'),
  ])
})

it.each([
  ['$2y$12$salt', undefined, true],
  ['$2y$13$salt', undefined, false],
  ['$2b$14$salt', 14, true],
  ['$6$rounds=500000$salt', undefined, true],
  ['$6$rounds=999999999$salt', undefined, false],
  ['$6$salt', undefined, true],
  ['$apr1$salt', undefined, true],
  ['{SHA}abc', undefined, true],
  ['$y$j9T$salt', undefined, true],
  ['$y$jFT$salt', undefined, false],
  ['_zzzzsalt', undefined, false],
  ['$7$unknown', 31, true],
])('keeps the password hash %s under --max-password-cost=%s: %s', (hash, maxPasswordCost, isKept) => {
  const { translation, problems } = renderShop({
    annotations: { 'auth-type': 'basic', 'auth-secret': 'users' },
    objects: [secret('shop/users', { auth: `alice:${hash}\nbob:{PLAIN}b\n` })],
    options: { maxPasswordCost },
  })
  const [{ content }] = translation.value.files
  expect([content.includes('alice'), content.includes('bob'), problems.length]).toEqual([isKept, true, isKept ? 0 : 1])
})

it.each(['auth-tls-secret', 'proxy-ssl-secret'])(
  '%s reports an error if a certificate in ca.crt is truncated',
  (name) => {
    const damaged = pem.certificate.split('\n').toSpliced(3, 1).join('\n')
    const problemsOf = (bundle) =>
      renderShop({ annotations: { [name]: 'shop/ca' }, objects: [secret('shop/ca', { 'ca.crt': bundle })] }).problems
    expect(problemsOf(`${pem.certificate}# a comment\n${pem.commonNameOnly}`)).toEqual([])
    for (const bundle of [pem.certificate + damaged, pem.certificate + pem.certificate.slice(0, 100)])
      expect(problemsOf(bundle)).toMatchObject([{ code: 'NGX_ANNOTATION_REFERENCE', severity: 'error' }])
  },
)

it('auth-response-headers cannot set the loop counter X-Ingress-Hops', () => {
  const annotations = { 'auth-url': 'http://auth.example/', 'auth-response-headers': 'X-Ingress-Hops,X-User' }
  expect(renderShop({ annotations }).text).not.toMatch(/x-ingress-hops/i)
})
