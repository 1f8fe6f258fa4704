// Unusual spellings of one Service, with the verdict of `kubectl apply --dry-run=server`.

/** The port and the `app` selector of each Service in the file, or `rejected`. */
export type Verdict = string

/** Summarizes the Services that a reader found. */
export function verdictOf(
  services: readonly { spec?: { ports?: readonly { port?: number }[]; selector?: Record<string, string> } }[],
): Verdict {
  return services.map(({ spec }) => `${spec?.ports?.[0]?.port} ${spec?.selector?.['app']}`).join(', ')
}

function service({ port = '80', selector = '{app: web}', metadata = '', spec = '' } = {}): string {
  return `apiVersion: v1\nkind: Service\nmetadata:\n  name: web\n  ${metadata}\nspec:\n  selector: ${selector}\n  ports:\n  - port: ${port}\n  ${spec}\n`
}

const body = (name: string): string =>
  `"metadata":{"name":"${name}"},"spec":{"selector":{"app":"${name}"},"ports":[{"port":80}]}`
const json = (name: string): string => `{"apiVersion":"v1","kind":"Service",${body(name)}}`
const utf16 = (text: string): Buffer => Buffer.from(`\ufeff${text}`, 'utf16le')

/** Name, file content and verdict. */
export const manifestCases: readonly (readonly [string, string | Buffer, Verdict])[] = [
  ['an octal port', service({ port: '0443' }), '291 web'],
  ['a hexadecimal port', service({ port: '0x1F90' }), '8080 web'],
  ['a port with an underscore', service({ port: '8_080' }), '8080 web'],
  ['a whole float as a port', service({ port: '80.0' }), '80 web'],
  ['a fraction as a port', service({ port: '80.5' }), 'rejected'],
  ['a quoted port', service({ port: '"80"' }), 'rejected'],
  ['a port out of range', service({ port: '65536' }), 'rejected'],
  ['a zero targetPort and nodePort', service({ spec: '  targetPort: 0\n    nodePort: 0' }), '80 web'],
  ['a boolean as a selector', service({ selector: '{app: no}' }), 'rejected'],
  ['a number as a selector', service({ selector: '{app: 1.10}' }), 'rejected'],
  ['a date as a selector', service({ selector: '{app: 2026-01-02}' }), '80 2026-01-02'],
  ['a tagged string', service({ selector: '{app: !!str 12}' }), '80 12'],
  ['a merge after a key', service({ selector: '{app: a, <<: {app: b}}' }), '80 b'],
  ['a merge before a key', service({ selector: '{<<: {app: b}, app: a}' }), '80 a'],
  ['an alias', service({ metadata: 'labels: &l {app: a}', selector: '*l' }), '80 a'],
  ['an unknown alias', service({ selector: '*l' }), 'rejected'],
  ['a duplicate key', service({ selector: '{app: a, app: b}' }), '80 b'],
  ['an unindented flow mapping', service({ selector: '{\napp: a\n}' }), '80 a'],
  // YAML 1.2 forbids these ten, and so does js-yaml 5.
  ['a ] at the indentation of its key', service({ spec: 'externalIPs: [\n    "192.0.2.1",\n  ]' }), '80 web'],
  ['a ] in the first column', service({ spec: 'externalIPs: [\n    "192.0.2.1"\n]' }), '80 web'],
  [
    'flow items at the indentation of their key',
    service({ spec: 'externalIPs: [\n  "192.0.2.1",\n  "192.0.2.2"]' }),
    '80 web',
  ],
  [
    'flow items in the first column',
    `apiVersion: v1\nkind: List\nitems: [\n${json('a')},\n${json('b')}\n]\n`,
    '80 a, 80 b',
  ],
  ['JSON at the indentation of its key', service({ selector: '{\n  "app": "a"\n  }' }), '80 a'],
  [
    'a quoted string that continues at the indentation of its key',
    service({ selector: '\n    app: "a\\\n    b"' }),
    '80 ab',
  ],
  ['a quoted string that continues in the first column', service({ selector: '\n    app: "a\\\nb"' }), '80 ab'],
  [
    'a closing quote at the indentation of its key',
    service({ metadata: `annotations:\n    k: '[\n      {"a":1}\n    ]'` }),
    '80 web',
  ],
  ['a comment directly after a quote', service({ selector: '\n    app: "a"#c' }), '80 a'],
  ['a comment directly after a ]', service({ spec: 'externalIPs: [192.0.2.1]#c' }), '80 web'],
  ['a YAML 1.1 boolean', service({ spec: 'publishNotReadyAddresses: on' }), '80 web'],
  ['a quoted boolean', service({ spec: 'publishNotReadyAddresses: "true"' }), 'rejected'],
  ['a boolean annotation', service({ metadata: 'annotations: {a: true}' }), 'rejected'],
  ['a null annotation', service({ metadata: 'annotations: {a: }' }), '80 web'],
  ['null labels', service({ metadata: 'labels:' }), '80 web'],
  ['empty strings as unset', service({ metadata: 'namespace: ""', spec: 'type: ""\n  clusterIP: ""' }), '80 web'],
  ['an unknown field', service({ spec: 'clusterIp: None' }), 'rejected'],
  ['a lower-case kind', service().replace('Service', 'service'), 'rejected'],
  ['a kind with spaces', service().replace('Service', '" Service "'), 'rejected'],
  ['an upper-case name', service().replace('name: web', 'name: Web'), 'rejected'],
  ['a Service name with a dot', service().replace('name: web', 'name: web.v2'), 'rejected'],
  ['a namespace with an underscore', service({ metadata: 'namespace: my_team' }), 'rejected'],
  ['a label with a plus sign', service({ metadata: 'labels: {chart: web-1.0+5}' }), 'rejected'],
  ['an annotation key with a space', service({ metadata: 'annotations: {a b: c}' }), 'rejected'],
  ['tab indentation', service().replace('  name', '\tname'), 'rejected'],
  ['empty documents', `---\n# none\n---\n${service()}...\n---\nnull\n`, '80 web'],
  ['content after a separator', `--- ${json('a')}\n`, 'rejected'],
  ['a BOM and CRLF', `\ufeff${service().replaceAll('\n', '\r\n')}`, '80 web'],
  ['UTF-16LE', utf16(service()), '80 web'],
  ['UTF-16BE', utf16(service()).swap16(), '80 web'],
  ['a JSON stream', json('a') + json('b'), '80 a, 80 b'],
  ['a JSON array', `[${json('a')}]`, 'rejected'],
  ['a List', `{"apiVersion":"v1","kind":"List","items":[${json('a')},${json('b')}]}`, '80 a, 80 b'],
  ['a typed list', `{"apiVersion":"v1","kind":"ServiceList","items":[{${body('a')}}]}`, '80 a'],
]
