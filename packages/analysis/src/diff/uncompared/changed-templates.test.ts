import { expect, it } from 'vitest'
import { classifyChangedTemplates } from './changed-templates.ts'

it.each([
  ['helm.cattle.io/v1', 'HelmChartConfig', 'a', '', true],
  ['security.istio.io/v1', 'PeerAuthentication', '{{ .Release.Name }}', '', true],
  ['v1', 'ConfigMap', 'ingress-nginx-controller', '', true],
  ['v1', 'ConfigMap', 'a', '    deny all;', true],
  ['apps/v1', 'Deployment', 'oauth2-proxy', '', true],
  ['apps/v1', 'Deployment', 'shop', '', false],
  ['v1', 'ServiceAccount', 'traefik', '', false],
  ['monitoring.coreos.com/v1', 'PrometheusRule', 'a', '', false],
])('an unrendered %s %s called %s with "%s" may matter: %s', (apiVersion, kind, name, rest, matters) => {
  const first = 'apiVersion: v1\nkind: Secret\nmetadata: {name: a}\n'
  const second = `apiVersion: ${apiVersion}\nkind: ${kind}\nmetadata:\n  name: ${name}\n${rest}\n`
  const side = (text) => [{ id: 'a.yaml', text, hasOutput: false }]
  for (const after of [second, `${first}---\n${second}`])
    expect(classifyChangedTemplates(side(first), side(after))[matters ? 'mayAffectAccess' : 'harmless']).toEqual([
      'a.yaml',
    ])
})

it.each([
  ['cloudflared/config.yaml', 'tunnel: a', true],
  ['cloudflared/account.yaml', 'kind: ServiceAccount', false],
  ['cloudflared/templates/NOTES.txt', 'Thanks', false],
  ['shop/config.yaml', 'title: a', false],
  ['a.yaml', '{\n  apiVersion: "db.test/v1",\n  kind: "Cluster",\n  metadata: {name: "a"},\n}', true],
])('a new %s with %j that nothing reads may matter: %s', (id, text, matters) => {
  expect(
    classifyChangedTemplates([], [{ id, text, hasOutput: false }])[matters ? 'mayAffectAccess' : 'harmless'],
  ).toEqual([id])
})

it.each([
  ['c/templates/s.yaml', '{{/*kind: Service*/}}\r\n{{/*  name: {{ .Values.name }}*/}}', false],
  ['templates/s.yaml', '{{- /*\nkind: Service\n*/ -}}', false],
  ['templates/s.yaml', '{{/* a */}}kind: Service\n{{/* b */}}', true],
  ['k8s/s.yaml', 'a: |\n  {{/*\nkind: Service\nb: |\n  */}}', true],
])('deleting %s with the comments of Helm in %j may matter: %s', (id, text, matters) => {
  expect(
    classifyChangedTemplates([{ id, text, hasOutput: false }], [])[matters ? 'mayAffectAccess' : 'harmless'],
  ).toEqual([id])
})
