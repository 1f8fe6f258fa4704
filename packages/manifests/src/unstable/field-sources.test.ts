import { expect, it } from 'vitest'
import { digestFieldSources, mayBeUnstable } from './field-sources.ts'

const inputsOf = (body, [from, to] = ['', '']) => {
  const files = {
    'Chart.yaml': 'name: web\nappVersion: app-1',
    'values.yaml': 'image: {tag: tag-1}\ntitle: title-1\nlogin: {password: value-1}\nusers: {imageTag: value-1}',
    'password.txt': 'file-1',
    'templates/_helpers.tpl': `{{ define "labels" }}v: {{ .Values.image.tag }}{{ .Chart.AppVersion }}{{ end }}
{{ define "entry" }}{{ htpasswd "helper-1" .Values.login.password }}{{ end }}`,
    'templates/a.yaml': `# comment-1
{{- /* comment-1 */}}
kind: Secret
metadata:
  {{- with .Values.title }}
  name: {{ . }}
  {{- end }}
  labels:
{{ include "labels" . | indent 4 }}
stringData: # comment-1
${body}`,
  }
  const edit = (text) => text.replaceAll(from, to)
  const edited = Object.entries(files).map(([path, text]) => [path, edit(text)])
  return { files: new Map(edited), values: [], set: [edit('image.tag=tag-1,login.user=set-1')] }
}

it.each([
  ['  auth: {{ htpasswd "literal-1" "a" }} # comment-1', 'literal'],
  ['  auth: {{ htpasswd .Values.login.user .Values.login.password }}', 'value set'],
  ['  auth: {{ htpasswd "a" .Values.image.tag }}', 'tag'],
  ['  auth: {{ include "entry" . }}', 'value helper'],
  ['  auth: {{ .Files.Get "password.txt" | htpasswd "a" }}', 'file'],
  ['  auth: |\n    literal-1:hash\n    b:{{ bcrypt "b" }}', 'literal'],
  ['  auth: |\n{{ range $u, $p := .Values.users }}\n    {{ htpasswd $u $p }}\n{{ end }}', 'value'],
  ['{{ with .Values.login }}\n  auth: {{ htpasswd .user .password }}\n{{ end }}', 'value set'],
  ['{{ $p :=\n .Values.login.password }}\n  auth: {{ htpasswd "a" $p }}', 'value'],
  ['{{ $tag := .Values.image.tag }}\n  auth: {{ htpasswd "a" "b" }}', ''],
  ['  {{ "auth" }}: {{ include "entry" . }}', 'value helper'],
  ['  auth: {{ index .Values "login" "password" | htpasswd "a" }}', 'value set title'],
  ['  auth: {{ include "of.an.archive" . }}', 'value set helper title'],
  ['  auth: {{ tpl (.Files.Get "password.txt") . }}', 'value set helper file title'],
])('the field in %j depends on: %s', (body, expected) => {
  const digest = (edit) => digestFieldSources(inputsOf(body, edit), 'templates/a.yaml', ['stringData', 'auth'])
  const sources = ['literal', 'value', 'set', 'helper', 'file', 'title', 'tag', 'app', 'comment']
  expect(sources.filter((name) => digest([`${name}-1`, `${name}-2`]) !== digest()).join(' ')).toBe(expected)
})

it.each([
  ['{{ randAlphaNum 5 }}', true],
  ['{{ now | date "2006" }}', true],
  ['now {{ .Values.htpasswd }} {{/* uuidv4 */}}', false],
])('a chart with %s is rendered twice: %s', (text, expected) => {
  expect(mayBeUnstable({ files: new Map([['templates/a.yaml', text]]), values: [], set: [] })).toBe(expected)
})
