import { ingress } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { toInput } from '../input/to-input.ts'
import { auditVersions } from './audit-versions.ts'

const object = (kind, name, rest) => ({ apiVersion: 'v1', kind, metadata: { name, namespace: 'kube-system' }, ...rest })
const pod = (image) => object('Pod', 'old', { spec: { containers: [{ name: 'main', image }] } })
const report = (objects, version = '', flags = {}) =>
  auditVersions(toInput(objects), flags, version)
    .map(({ markdown }) => markdown)
    .join('')

function front(annotations, path = '/') {
  const paths = [{ path, pathType: 'Prefix', backend: { service: { name: 'tea', port: { number: 80 } } } }]
  const made = ingress('shop/front', {
    ingressClassName: 'nginx',
    rules: [{ host: 'shop.example.org', http: { paths } }],
  })
  const entries = Object.entries(annotations).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value])
  return { ...made, metadata: { ...made.metadata, annotations: Object.fromEntries(entries) } }
}

const snippet = front({ 'configuration-snippet': 'expires 1d;' })
const allowed = { 'allow-snippet-annotations': 'true' }

it.each([
  ['a plain Ingress', '1.11.8', front({}), {}, []],
  ['a snippet', '1.8.5', snippet, {}, ['allow-snippet-annotations', 'hsts-max-age', 'annotations-risk-level']],
  ['a snippet', '1.11.8', snippet, allowed, ['annotations-risk-level']],
  ['a snippet that is ignored today', '1.9.6', snippet, {}, ['annotations-risk-level']],
  ['a snippet that is rejected today', 'v1.12.0', snippet, allowed, []],
  ['a risk level that was chosen', '1.11', snippet, { ...allowed, 'annotations-risk-level': 'High' }, []],
  [
    'a snippet with root',
    '1.11',
    front({ 'server-snippet': 'root /srv;' }),
    allowed,
    ['annotations-risk-level', '--allow-unsafe-snippet-directives'],
  ],
  [
    'a variable',
    '1.11',
    front({ 'permanent-redirect': 'https://example.org$request_uri' }),
    {},
    ['--enable-annotation-validation'],
  ],
  [
    'a foreign Secret',
    '1.11',
    front({ 'auth-type': 'basic', 'auth-secret': 'other/users' }),
    {},
    ['allow-cross-namespace-resources'],
  ],
  ['a missing Secret', '1.11', front({ 'auth-type': 'basic', 'auth-secret': 'users' }), {}, []],
  ['a regex as Prefix', '1.11', front({ 'use-regex': 'true' }, '/api(/|$)(.*)'), {}, ['strict-validate-path-type']],
])('names only the settings that %s needs after %s', (_, version, made, data, settings) => {
  const text = report([made, object('ConfigMap', 'ingress-nginx-controller', { data })], version, { metrics: false })
  expect([...text.matchAll(/To do: (?:set|pass) ([\w-]+).*risk: /g)].map(([, name]) => name)).toEqual(settings)
})

it.each([
  ['registry.k8s.io/ingress-nginx/controller-chroot:v1.11.2@sha256:00', '--enable-metrics=true'],
  ['rancher/nginx-ingress-controller:v1.10.4-hardened3', 'since ingress-nginx 1.10.4'],
  ['eks/coredns:v1.11.4-eksbuild.2', 'PTR record'],
  ['registry.k8s.io/kube-proxy:v1.28.15', '/livez'],
])('takes the version from %s', (image, text) => expect(report([pod(image)])).toContain(text))

it.each(['kubewire/coredns-ts:1.10.0', 'coredns/coredns:1.15.0', 'nginx/nginx-ingress:1.11.0'])(
  'has nothing to say about %s',
  (image) => expect(report([pod(image)])).toBe(''),
)

it('reads the Corefile for what matters', () => {
  const on = (line) =>
    report([pod('coredns/coredns:1.10.1'), object('ConfigMap', 'coredns', { data: { Corefile: `. {\n\t${line}\n}` } })])
  expect([on('bufsize'), on('bufsize 1232')].map((text) => text.includes('bufsize 512'))).toEqual([true, false])
})

it("rejects a chart's version", () => expect(() => report([], '4.11.2')).toThrow('as in the image'))
