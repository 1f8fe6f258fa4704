// Tests the webhook over TLS on loopback: its decisions, invalid requests, and certificate reloading.

import { createHash, generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { Agent, request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createLog } from '@kubewire/daemon-kit'
import { emptySnapshot, snapshotOf } from '@kubewire/kube-model'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { serveAdmission } from './admission.ts'
import { createFakeCertificate } from './certificates/fake-certificate.ts'

describe('the admission webhook', () => {
  const dir = mkdtempSync(join(tmpdir(), 'kwtest-admission-'))
  const [snapshot, hasMissing, readMissing, warn] = [vi.fn(() => emptySnapshot), vi.fn(), vi.fn(), vi.fn()]
  const answered: string[] = []
  let open: Awaited<ReturnType<typeof serveAdmission>>
  /** Writes a new certificate and key, and returns the certificate's fingerprint. */
  const renew = async (): Promise<string> => {
    const pem = await createFakeCertificate(Date.UTC(2026, 0, 1))
    const [certificate = ''] = /-----BEGIN CERTIFICATE-----[\s\S]*?-----END CERTIFICATE-----\n?/.exec(pem) ?? []
    writeFileSync(join(dir, 'key.pem'), pem.replace(certificate, ''))
    writeFileSync(join(dir, 'cert.pem'), certificate)
    const bytes = Buffer.from(certificate.replaceAll(/-----[A-Z ]+-----|\s/g, ''), 'base64')
    return createHash('sha256').update(bytes).digest('hex')
  }
  beforeAll(async () => {
    await renew()
    open = await serveAdmission({
      listenAddress: '127.0.0.1:0',
      certificateFile: join(dir, 'cert.pem'),
      keyFile: join(dir, 'key.pem'),
      snapshot,
      secretsForReview: () => ({ collection: emptySnapshot.secrets, hasMissing, readMissing }),
      controllerOptions: { watchWithoutClass: true },
      onIngressChecked: (outcome, namespace, name) => void answered.push(`${outcome} ${namespace}/${name}`),
      log: { ...createLog({ format: 'json', write: () => {} }), warn },
    })
  })
  afterAll(async () => {
    await open.close()
    rmSync(dir, { recursive: true, force: true })
  })

  const ask = (body: string): Promise<{ status: number; text: string; fingerprint: string }> =>
    new Promise((resolve, reject) => {
      const options = { host: '127.0.0.1', port: open.port, method: 'POST', rejectUnauthorized: false, agent: false }
      const sent = request(options, (response) => {
        const { fingerprint256 = '' } = (response.socket as import('node:tls').TLSSocket).getPeerCertificate()
        const fingerprint = fingerprint256.replaceAll(':', '').toLowerCase()
        let text = ''
        response.on('data', (chunk: Buffer) => (text += chunk))
        response.on('end', () => resolve({ status: response.statusCode ?? 0, text, fingerprint }))
      })
      sent.on('error', reject)
      sent.end(body)
    })
  const review = (host: string): string =>
    JSON.stringify({
      apiVersion: 'admission.k8s.io/v1',
      kind: 'AdmissionReview',
      request: {
        uid: 'u-1',
        kind: { group: 'networking.k8s.io', version: 'v1', kind: 'Ingress' },
        object: {
          apiVersion: 'networking.k8s.io/v1',
          kind: 'Ingress',
          metadata: { name: 'front', namespace: 'shop', uid: '0b7d3e80-0000-4000-8000-000000000001' },
          spec: { rules: [{ host }] },
        },
      },
    })

  it('allows a valid Ingress, denies an invalid one, and echoes the request UID', async () => {
    const good = JSON.parse((await ask(review('shop.example.org'))).text) as { response: object }
    const bad = JSON.parse((await ask(review('shop example'))).text) as { response: object }
    expect(good.response).toMatchObject({ uid: 'u-1', allowed: true })
    expect(bad.response).toMatchObject({ uid: 'u-1', allowed: false, status: { reason: 'BadRequest' } })
  })

  it('denies a conflicting Ingress, unless the version that it replaces has the same conflict', async () => {
    const { request: created, ...envelope } = JSON.parse(review('shop.example.org'))
    const backend = { service: { name: 'tea', port: { number: 80 } } }
    created.object.spec.rules[0].http = { paths: [{ path: '/', pathType: 'Prefix', backend }] }
    const other = { ...created.object, metadata: { name: 'other', namespace: 'shop' } }
    const isAllowed = async (oldObject) => {
      snapshot.mockReturnValueOnce(snapshotOf([other, created.object]))
      return JSON.parse((await ask(JSON.stringify({ ...envelope, request: { ...created, oldObject } }))).text).response
        .allowed
    }
    expect([await isAllowed(null), await isAllowed(created.object)]).toEqual([false, true])
  })

  it('leaves no idle connection, whose timeout could reset the next review', async () => {
    const agent = new Agent({ keepAlive: true, rejectUnauthorized: false })
    const sent = request({ host: '127.0.0.1', port: open.port, method: 'POST', agent })
    const [response] = await once(sent.end(review('shop.example.org')), 'response')
    await once(response.resume(), 'end')
    agent.destroy()
    expect([response.statusCode, response.headers.connection]).toEqual([200, 'close'])
  })

  it.each([
    ['invalid JSON', '{', 400],
    ['a review without a request', '{}', 400],
    ['a request without an object', '{"request":{"uid":"u"}}', 400],
  ])('responds 400 to %s', async (_, body, status) => {
    expect((await ask(body)).status).toBe(status)
  })

  it('rejects a body of more than 9 MiB', async () => {
    const outcome = ask(`{"a":"${'x'.repeat(10 * 1024 * 1024)}"}`).then(
      ({ status }) => status,
      () => 'closed',
    )
    expect([413, 'closed']).toContain(await outcome)
  })

  it.each([
    [199_000, 200],
    [201_000, 413],
  ])('responds to a review of 8 MB with %i empty objects with %i', async (count, status) => {
    const padding = `{"a":[${Array(count).fill('{}')}],"b":"${'x'.repeat(8e6)}",`
    expect((await ask(review('shop.example.org').replace('{', padding))).status).toBe(status)
  })

  const withFields = (fields, oldFields) => {
    const parsed = JSON.parse(review('shop.example.org'))
    const { object } = parsed.request
    const version = (more) => ({ ...object, ...more, metadata: { ...object.metadata, ...more.metadata } })
    Object.assign(parsed.request, { object: version(fields), oldObject: oldFields && version(oldFields) })
    return JSON.stringify(parsed)
  }
  const annotated = (bytes) => ({ metadata: { annotations: { a: 'x'.repeat(bytes - 1) } } })
  const withTlsHosts = (count) => ({ spec: { tls: [{ hosts: Array(count).fill('a.test') }] } })

  it.each([
    ['256 KiB of annotations', 200, annotated(262_144)],
    ['a byte more', 413, annotated(262_145)],
    ['99,000 TLS hosts', 200, withTlsHosts(99_000)],
    ['101,000 TLS hosts', 413, withTlsHosts(101_000)],
    ['a previous version with 101,000 TLS hosts', 200, {}, withTlsHosts(101_000)],
  ])('responds to an Ingress with %s with %i', async (_, status, fields, oldFields) => {
    expect((await ask(withFields(fields, oldFields))).status).toBe(status)
  })

  it.each([
    [253, 258],
    [1e6, 2048],
  ])('logs a rejected name of %i characters with %i', async (length, expected) => {
    await ask(withFields({ metadata: { name: '!'.repeat(length) } }))
    expect(warn.mock.lastCall[1].ingress.length).toBe(expected)
  })

  it('answers 250 concurrent reviews from one address', async () => {
    const { promise, resolve } = Promise.withResolvers()
    let waiting = 0
    const waitForAll = () => {
      if (++waiting === 250) resolve(false)
      return promise
    }
    const body = review('shop.example.org').replace('{', `{"a":"${'x'.repeat(20_000)}",`)
    for (let i = 0; i < 250; i++) hasMissing.mockReturnValueOnce(true)
    await readMissing.withImplementation(waitForAll, async () => {
      const replies = await Promise.all(Array.from({ length: 250 }, () => ask(body)))
      expect(replies.map(({ status }) => status)).toEqual(Array(250).fill(200))
    })
  })

  it('serves a renewed certificate to the next connection', async () => {
    const fingerprint = await renew()
    await vi.waitFor(async () => expect((await ask('{}')).fingerprint).toBe(fingerprint), 10_000)
  })

  it('keeps the previous certificate while the key file does not match it', async () => {
    const { fingerprint } = await ask('{}')
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    warn.mockClear()
    writeFileSync(join(dir, 'key.pem'), privateKey.export({ type: 'pkcs8', format: 'pem' }))
    await vi.waitFor(() => expect(warn).toHaveBeenCalled(), 60_000)
    expect((await ask('{}')).fingerprint).toBe(fingerprint)
  })

  it('repeats the check after waiting for Secrets, and finds a conflict that appeared meanwhile', async () => {
    const asked = JSON.parse(review('shop.example.org'))
    const { object } = asked.request
    const backend = { service: { name: 'tea', port: { number: 80 } } }
    object.spec.rules[0].http = { paths: [{ path: '/', pathType: 'Prefix', backend }] }
    const rival = { ...object, metadata: { namespace: 'shop', name: 'earlier' } }
    hasMissing.mockReturnValueOnce(true)
    readMissing.mockImplementationOnce(async () => snapshot.mockReturnValueOnce(snapshotOf([rival])))
    const isAllowed = async () => JSON.parse((await ask(JSON.stringify(asked))).text).response.allowed
    expect([await isAllowed(), await isAllowed()]).toEqual([false, true])
    expect(answered.slice(-2)).toEqual(['error shop/front', 'success shop/front'])
  })
})
