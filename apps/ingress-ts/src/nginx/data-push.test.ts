import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { createControlClient, PushError } from './data-push.ts'

describe('the control socket client', () => {
  let dir: string
  let server: Server
  let seen: (readonly [path: string, body: unknown])[]
  let status: number

  beforeEach(async () => {
    dir = mkdtempSync(join(tmpdir(), 'kubewire-push-'))
    seen = []
    status = 201
    server = createServer((request, response) => {
      let body = ''
      request.setEncoding('utf8').on('data', (chunk: string) => {
        body += chunk
      })
      request.on('end', () => {
        if (request.method === 'POST') seen.push([request.url ?? '', JSON.parse(body)])
        response.statusCode = request.method === 'POST' ? status : 200
        response.end(/^\/(?:generation|owner)$/.test(request.url ?? '') ? '7' : '')
      })
    })
    await new Promise<void>((resolve) => server.listen(join(dir, 'control.sock'), resolve))
  })
  afterEach(async () => {
    await new Promise((resolve) => server.close(resolve))
    rmSync(dir, { recursive: true, force: true })
  })

  const push = () => createControlClient({ path: join(dir, 'control.sock'), token: 'secret' })
  const empty = { backends: {}, servers: {}, certificates: {}, routes: {} }

  it('adds backends before the routes, and removes them after the routes', async () => {
    const data = { backends: { a: '{}' }, servers: { h: 'id' }, certificates: { id: 'pem' }, routes: { h: '{}' } }
    await push().pushAll(data)
    expect(seen).toEqual([
      ['/configuration/servers', { whole: true, servers: { h: 'id' }, certificates: { id: 'pem' } }],
      ['/configuration/backends', { backends: { a: '{}' } }],
      ['/configuration/routes', { whole: true, hosts: { h: '{}' } }],
      ['/configuration/backends', { whole: true, backends: { a: '{}' } }],
    ])
    seen = []
    await push().pushChange({ ...empty, backends: { a: '{}', b: null }, routes: { h: '{}', g: null } })
    expect(seen).toEqual([
      ['/configuration/backends', { backends: { a: '{}' } }],
      ['/configuration/routes', { hosts: { h: '{}', g: null } }],
      ['/configuration/backends', { backends: { b: null } }],
    ])
  })

  it('includes its owner number in pushes after takeOver', async () => {
    const later = push()
    await later.takeOver()
    await later.pushChange({ ...empty, backends: { a: null } })
    expect(seen.at(-1)).toEqual(['/configuration/backends', { owner: 7, backends: { a: null } }])
  })

  it('sends only the kinds of data that changed', async () => {
    await push().pushChange({ ...empty, backends: { a: null } })
    expect(seen).toEqual([['/configuration/backends', { backends: { a: null } }]])
  })

  it('returns the generation of nginx, or 0 if the socket does not exist', async () => {
    expect(await push().fetchConfigGeneration()).toBe(7)
    expect(await createControlClient(join(dir, 'no.sock')).fetchConfigGeneration()).toBe(0)
  })

  it('rejects with PushError if nginx responds 507', async () => {
    status = 507
    await expect(push().pushChange({ ...empty, backends: { a: '{}' } })).rejects.toThrow(PushError)
  })

  it('reports a rejected push to the listener, and continues with the next one', async () => {
    status = 507
    const failed = []
    const client = createControlClient({ path: join(dir, 'control.sock'), token: 'secret' }, (kind, error) =>
      failed.push([kind, error?.status]),
    )
    await client.pushChange({ ...empty, certificates: { id: 'pem' }, backends: { a: '{}' } })
    expect(failed).toEqual([
      ['servers', 507],
      ['backends', 507],
    ])
  })

  it('rejects if the socket does not exist', async () => {
    await expect(createControlClient(join(dir, 'no.sock')).fetchStubStatus()).rejects.toThrow('does not answer')
  })

  it('calls the listener after a successful full push, but not after an incremental push, a 409 or a failed connection', async () => {
    const accepted = []
    const clientOf = (name) =>
      createControlClient({ path: join(dir, name), token: 'secret' }, (kind) => accepted.push(kind))
    await clientOf('control.sock').pushChange({ ...empty, backends: { a: '{}' } })
    await clientOf('control.sock').pushAll(empty)
    status = 409
    for (const name of ['control.sock', 'no.sock'])
      await expect(clientOf(name).pushAll(empty)).rejects.toThrow(PushError)
    expect(accepted).toEqual(['servers', 'routes', 'backends'])
  })

  it('sends a drain time of 1500 ms as 1.5 seconds', async () => {
    await push().drainKeepAlive(1500)
    expect(seen).toEqual([['/drain', { seconds: 1.5 }]])
  })
})
