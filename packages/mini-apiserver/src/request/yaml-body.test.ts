import { describe, expect, it } from 'vitest'
import { createTestServer } from '../fixtures/in-process.ts'

const head = 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n'
const block = `${head}data: {a: b}\n`
const flow = '{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {a: b}}'

// The statuses are those of kube-apiserver 1.34.
describe.each([
  ['POST /api/v1/namespaces/default/configmaps', 'application/yaml'],
  ['PATCH /api/v1/namespaces/default/configmaps/a', 'application/apply-patch+yaml'],
])('%s', (request, type) => {
  const send = (body, validation = 'Warn') =>
    createTestServer().sendRequest(`${request}?fieldManager=test&fieldValidation=${validation}`, body, type)

  it.each([
    ['a directive', `%YAML 1.1\n---\n${block}`],
    ['content on the line of ---', `--- ${flow}\n`],
    ['a tag on the line of ---', `# comment\n--- !!map\n${block}`],
    ['CR as the line break', `# comment\n---\n${block}`.replaceAll('\n', '\r')],
    ['a broken second document', `---\n${block}--- [\n`],
    ['text after the end marker', `${block}...\n[\n`],
  ])('reads a body with %s', async (_title, body) => {
    expect(await send(body)).toMatchObject({ status: 201, body: { data: { a: 'b' } } })
  })

  it('does not skip an empty first document', async () => {
    expect((await send(`---\n---\n${block}`)).body.status).toBe('Failure')
  })

  it.each([`${head}data: {a: b, a: b}\n`, flow.replace('a: b', 'a: b, a: b').replaceAll(/\w+/g, '"$&"')])(
    'rejects a key that is repeated with the same value only if strict: %j',
    async (body) => {
      expect((await send(body, 'Strict')).status).toBe(400)
      expect((await send(body)).status).toBe(201)
    },
  )

  it('accepts many aliases of a long string', async () => {
    const aliases = Array.from({ length: 150 }, (_, at) => `  k${at}: *a\n`).join('')
    expect((await send(`${head}data:\n  a: &a ${'x'.repeat(5000)}\n${aliases}`)).status).toBe(201)
  })

  it('rejects aliases that expand beyond the size of a body', async () => {
    const list = (alias) => `[${Array(200).fill(alias)}]`
    const body = `${head}a: &a ${'x'.repeat(20_000)}\nb: &b ${list('*a')}\nc: ${list('*b')}\n`
    expect(await send(body)).toMatchObject({ status: 400, body: { message: expect.stringContaining('aliasing') } })
  })
})
