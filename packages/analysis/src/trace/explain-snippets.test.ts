import { ingress } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { explainIngress } from './explain-ingress.ts'

const explained = (snippet) =>
  explainIngress(
    [
      {
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { namespace: 'ingress-nginx', name: 'ingress-nginx-controller' },
        data: { 'location-snippet': snippet },
      },
      ingress('shop/front', { ingressClassName: 'nginx', rules: [{ host: 'a.example.org' }] }),
    ],
    { url: 'http://a.example.org/' },
  )

it('states in the first line that an included file was not read', () => {
  expect(explained('include /etc/extra.conf;').explanation.why).toBe('assuming that nothing in /etc/extra.conf applies')
  expect(explained('expires 1h;').explanation.why).toBeUndefined()
})

it('reports a snippet that nginx will reject', () => {
  expect(explained('no_such on;').problems.map(({ code }) => code)).toContain('NGX_CONFIG_DIRECTIVE')
})
