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

const kustomization = `namespace: shop
resources:
  - service.yaml
  - route.yaml
images:
  - name: web
    newTag: v1
labels: [{pairs: {team: shop, app.kubernetes.io/version: v1}}]
patches:
  - path: login.yaml
  - patch: '[{op: replace, path: /spec/replicas, value: 2}]'
  - patch: '[{op: replace, path: /spec/ports/0/port, value: 80}]'
`
const deployment = `apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  replicas: 2
  template:
    metadata:
      labels:
        app: web
        app.kubernetes.io/version: v1
    spec:
      containers:
        - image: web
          ports:
            - {name: http, containerPort: 8080}
`
const texts = {
  'kustomization.yaml': kustomization,
  'patched/kustomization.yaml': `${kustomization}    target: {kind: Service}\n`,
  'web.yaml': deployment,
  'job.yaml': deployment.replace('Deployment', 'Job'),
  'cron.yaml':
    'kind: CronJob\nspec: {schedule: "@daily", jobTemplate: {spec: {template: {metadata: {labels: {app: web}}}}}}',
  'templates/web.yaml': `{{- if .Values.enabled }}\n${deployment}{{- end }}\n`,
}

it.each([
  ['kustomization.yaml', '  - route.yaml\n', '', true],
  ['kustomization.yaml', 'namespace: shop', 'namespace: blog', true],
  ['kustomization.yaml', 'team: shop', 'team: blog', true],
  ['kustomization.yaml', '  - path: login.yaml\n', '', true],
  ['kustomization.yaml', 'value: 80', 'value: 81', true],
  ['kustomization.yaml', 'service.yaml\n  - route.yaml', 'route.yaml\n  - service.yaml # last', false],
  ['kustomization.yaml', 'version: v1', 'version: v2', false],
  ['kustomization.yaml', 'value: 2', 'value: 3', false],
  ['kustomization.yaml', 'newTag: v1', 'newTag: v2', false],
  ['patched/kustomization.yaml', 'newTag: v1', 'newTag: v2', false],
  ['cron.yaml', 'app: web', 'app: other', true],
  ['cron.yaml', 'daily', 'weekly', false],
  ...['web.yaml', 'job.yaml', 'templates/web.yaml'].flatMap((id) => [
    [id, 'app: web', 'app: other', true],
    [id, 'name: http', 'name: web', true],
    [id, '8080', '8081', true],
    [id, 'version: v1', 'version: v2', false],
    [id, 'image: web', 'image: web:2', false],
    [id, 'replicas: 2', 'replicas: 3', false],
  ]),
])('in an unread %s, changing %j to %j may matter: %s', (id, from, to, matters) => {
  const side = (text) => [{ id, text, hasOutput: false }]
  const result = classifyChangedTemplates(side(texts[id]), side(texts[id].replace(from, to)))
  expect(result[matters ? 'mayAffectAccess' : 'harmless']).toEqual([id])
})

it.each([
  ['mac: a', false],
  ['pool: a', true],
])('in an unread Secret of SOPS, an edit of %s may matter: %s', (line, matters) => {
  const text = 'apiVersion: v1\nkind: Secret\nmetadata:\n  labels:\n    x.test/pool: a\nsops:\n  mac: a\n'
  expect(mayMatter({ text }, { text: text.replace(line, `${line}b`) })).toBe(matters)
})

it('passes an unread file whose kind is not a string', () => {
  const added = [{ id: 'a.yaml', text: 'kind: {toString: 1}\n', hasOutput: false }]
  expect(classifyChangedTemplates([], added).harmless).toEqual(['a.yaml'])
})

const template = `{{- if .Values.enabled }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "name" . }}
  labels:
    team: sales
{{ include "labels" . | indent 4 }}
spec:
  jobTemplate:
    spec:
      template:
        metadata:
          labels:
{{ include "podLabels" . | indent 12 }}
          annotations:
            checksum/config: {{ .Values.config | sha256sum }}
        spec:
          {{- if .Values.host }}
          hostNetwork: true
          {{- else }}
          dnsPolicy: Default
          {{- end }}
          {{- with .Values.nodeSelector }}
          nodeSelector:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          containers:
          - name: main
            image: {{ .Values.image }}
            command:
            - sh
            - |
              hostNetwork: script
            ports:
            - containerPort: {{ .Values.port }} # the listener
{{- end }}
`

it.each([
  ['team: sales', 'team: support', false],
  ['"labels"', '"otherLabels"', false],
  ['.Values.enabled', '.Values.cleanup.enabled', false],
  ['.Values.config', '.Values.settings', false],
  ['.Values.nodeSelector', '.Values.nodes', false],
  ['.Values.image', '.Values.cleanup.image', false],
  ['hostNetwork: script', 'hostNetwork: other', false],
  ['the listener', 'the port', false],
  ['"podLabels"', '"otherLabels"', true],
  ['.Values.host', '.Values.enabled', true],
  ['          {{- else }}\n', '', true],
  ['.Values.port', '.Values.otherPort', true],
  ['          containers:', '          {{- include "more" . | nindent 10 }}\n$&', true],
])('in a template that is turned off, changing %j to %j may matter: %s', (from, to, matters) => {
  const variants = [template, template.replaceAll('\n', '\r\n'), `kind: ServiceAccount\n---\n${template}`]
  for (const text of variants) {
    const [before, after] = [text, text.replace(new RegExp(from.replace('\n', '\r?\n')), to)].map((one) => [
      { id: 'templates/a.yaml', text: one, hasOutput: false },
    ])
    expect(classifyChangedTemplates(before, after)[matters ? 'mayAffectAccess' : 'harmless']).toHaveLength(1)
  }
})

it.each([
  ['a container without ports comes first', '        - image: web', '        - name: side\n$&', false],
  ['the last replica goes', 'replicas: 2', 'replicas: 0', true],
  ['its API version is a removed one', 'apps/v1', 'extensions/v1beta1', true],
  ['it moves to another namespace', 'namespace: shop', 'namespace: blog', true],
])('an unread workload may matter if %s', (_, from, to, matters) => {
  const [before, after] = [deployment, deployment.replace(from, to)].map((text) => [
    { id: 'a.yaml', text, hasOutput: false },
  ])
  expect(classifyChangedTemplates(before, after)[matters ? 'mayAffectAccess' : 'harmless']).toEqual(['a.yaml'])
})

it.each(['web.yaml', 'templates/web.yaml'])('names the edited field of an unread %s', (id) => {
  const edited = texts[id]
    .replace('      containers:', '      hostNetwork: true\n$&')
    .replace('image: web', 'image: new')
  const [before, after] = [texts[id], edited].map((text) => [{ id, text, hasOutput: false }])
  expect(classifyChangedTemplates(before, after).editedFields).toEqual([
    `${id} (changed) [spec.template.spec.hostNetwork]`,
  ])
})

it.each([
  ['labels that Pods share by an anchor', template.replace('  labels:\n', '  labels: &labels\n'), 'sales', true],
  [
    'an included label of a Secret',
    'kind: Secret\nmetadata:\n  labels:\n{{ include "sales" . | indent 4 }}',
    'sales',
    false,
  ],
  ['a variable of a Secret', '{{- $key := "sales" }}\nkind: Secret\ndata:\n  a: {{ $key }}', 'sales', false],
  ["a controller's label of a Secret", 'kind: Secret\nmetadata:\n  labels:\n    x.test/sales: {{ .a }}', 'sales', true],
])('in a template that is turned off, %s may matter', (_, text, word, matters) => {
  const [before, after] = [text, text.replace(word, 'other')].map((one) => [
    { id: 'a.yaml', text: one, hasOutput: false },
  ])
  expect(classifyChangedTemplates(before, after)[matters ? 'mayAffectAccess' : 'harmless']).toEqual(['a.yaml'])
})

const podWith = (rest, args = '{{.Name}}') =>
  `apiVersion: v1\nkind: Pod\nmetadata:\n  name: a\n  namespace: shop\nspec:\n  containers:\n  - name: a\n    args: ["${args}"]\n${rest}`
const listOf = (text) => `apiVersion: v1\nkind: List\nitems:\n- ${text.replaceAll('\n', '\n  ')}`
const mayMatter = (...sides) =>
  classifyChangedTemplates(...sides.map((one) => [{ id: 'a.yaml', hasOutput: false, ...one }])).mayAffectAccess.length >
  0

it.each([
  ['a host port in a List', listOf(podWith('')), listOf(podWith('    ports: [{hostPort: 80}]')), true],
  [
    'another namespace',
    podWith('    ports: [{containerPort: 80}]'),
    podWith('    ports: [{containerPort: 80}]').replace('shop', 'prod'),
    true,
  ],
  ['the first braces in a string', podWith('', 'a'), podWith(''), false],
  ['a default in a template', podWith('  {{ .a }}\n'), podWith('  {{ .a }}\n  hostNetwork: false'), false],
  ['another value in a template', podWith('  {{ .a }}\n'), podWith('  {{ .a }}\n  hostNetwork: true'), true],
])('in an unread file with braces, %s may matter', (_, before, after, matters) => {
  expect(mayMatter({ text: before }, { text: after })).toBe(matters)
})

it.each([
  ['    {{- include "h" . | nindent 4 }}', 'ports:\n- hostPort: 1', true],
  ['    {{- include "h" . | nindent 4 }}', 'resources:\n  {{- include "cpu1" . | nindent 2 }}', false],
  ['    ports: {{- include "h" . | nindent 6 }}', '- hostPort: 1', true],
  ['    image: {{ include "h" . }}', '{{ .Values.repository }}:1', false],
  ['    resources:\n{{ include "h" . | indent 6 }}', 'limits:\n  cpu: 1', false],
])('a helper counts where it is included: %j with %j', (line, body, matters) => {
  const text = podWith(`${line}\n---\napiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\n`)
  const side = (one) => ({
    text,
    includes: [{ id: '_h.tpl', name: 'h', text: `{{- define "h" -}}\n${one}\n{{- end }}` }],
  })
  expect(mayMatter(side(body), side(body.replace('1', '2')))).toBe(matters)
})

it.each([
  ['hostNetwork', true],
  ['nodeName', false],
])('an edit of %s in a helper that is first assigned, then printed, may matter: %s', (key, matters) => {
  const side = (value) => ({
    text: podWith('  {{- include "outer" . | nindent 2 }}\n'),
    includes: [
      { id: '_h.tpl', name: 'outer', text: '{{- $a := include "h" . }}\n{{ include "h" . }}' },
      { id: '_h.tpl', name: 'h', text: `${key}: ${value}` },
    ],
  })
  expect(mayMatter(side(1), side(2))).toBe(matters)
})

const usesInImage = '    image: {{ $a }}\n'
const usesInPort = '    ports:\n    - hostPort: {{ $a }}\n'

it.each([
  ['a variable for the image', `{{- $a := 111 }}\n${podWith(usesInImage)}`, false],
  ['a line after an assignment', podWith('{{- $a := 0 }}\n    image: {{ $a }}:111\n'), false],
  ['a message of fail', `{{- fail "111" }}\n${podWith('')}`, false],
  ['a condition with a comment', podWith('    {{- if 111 }}{{/* a */}}\n    tty: true\n    {{- end }}\n'), false],
  ['a helper for the image', `{{- $a := include "h" . }}\n${podWith(usesInImage)}`, false],
  ['a helper that decides on the image', podWith(`    {{- if include "h" . }}\n${usesInImage}    {{- end }}\n`), false],
  ['an image after included containers', podWith('  {{- toYaml .a | nindent 2 }}\n  - image: {{ 111 }}\n'), false],
  ['a port after included containers', podWith('  {{- toYaml .a | nindent 2 }}\n  - ports: {{ 111 }}\n'), true],
  ['a name after included ports', podWith('    ports:\n    {{- toYaml .a | nindent 4 }}\n    - name: a111\n'), true],
  ['an assignment of several lines', podWith(`    resources:\n{{- $a := max 0\n      111 }}\n${usesInPort}`), true],
  ['the condition of set', `{{- if 111 }}\n{{- $_ := set $a "b" 1 }}\n{{- end }}\n${podWith(usesInPort)}`, true],
  ['a helper for the context', `{{- with $a := include "h" . }}\n${podWith(usesInPort)}{{- end }}`, true],
  ['the context of a ConfigMap', '{{- $a := 111 }}\n{{- range $a }}\nkind: ConfigMap\n{{- end }}', false],
  ['the values that a ConfigMap sets', '{{- $_ := set $.Values.service "port" 111 }}\nkind: ConfigMap', true],
  ['a dict that a ConfigMap sets', '{{- $_ := set $a "port" 111 }}\nkind: ConfigMap', false],
  ['a value below a computed key', podWith('    {{ .a }}:\n      name: 111\n'), true],
  ['a variable for a port', `{{- $a := 111 }}\n${podWith(usesInPort)}`, true],
  ['a variable behind another', `{{- $b := 111 }}\n{{- $a := $b }}\n${podWith(usesInPort)}`, true],
  ['a variable of an earlier document', `{{- $a := 111 }}\n---\n${podWith(usesInPort)}`, true],
  [
    'the condition of an assignment',
    `{{- $a := 1 }}\n{{- if 111 }}\n{{- $a = 0 }}\n{{- end }}\n${podWith(usesInPort)}`,
    true,
  ],
  ['a variable for the context', `{{- $b := 111 }}\n{{- with $b }}\n${podWith(usesInPort)}{{- end }}`, true],
  ['an assignment that edits values', `{{- $b := set .Values "port" 111 }}\n${podWith('')}`, true],
  ['a helper for a port', `{{- $a := include "h" . }}\n${podWith(usesInPort)}`, true],
  ['a helper that decides on a port', podWith(`    {{- if include "h" . }}\n${usesInPort}    {{- end }}\n`), true],
])('in a template that is turned off, an edit of %s may matter', (_, text, matters) => {
  const side = (value) => ({
    text: text.replace('111', value),
    includes: text.includes('"h"')
      ? [{ id: '_h.tpl', name: 'h', text: `{{- define "h" }}\n${value}\n{{- end }}` }]
      : [],
  })
  expect(mayMatter(side('111'), side('222'))).toBe(matters)
})
