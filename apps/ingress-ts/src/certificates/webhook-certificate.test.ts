// Runs the subcommand of the Helm chart's Job against a fake API server on loopback.

import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { expect, it, onTestFinished, vi } from 'vitest'
import { checkKeyMatchesCertificate } from './trust.ts'
import { runWebhookCertificate } from './webhook-certificate.ts'

async function startApi() {
  const api = { secret: undefined, patches: [], denied: '' }
  const failure = (code, reason) => ({ kind: 'Status', status: 'Failure', code, reason })
  const answer = async (request) => {
    if (request.method === api.denied) return failure(403, 'Forbidden')
    if (request.method === 'POST' && api.secret) return failure(409, 'AlreadyExists')
    if (request.method === 'POST') api.secret = await json(request)
    if (request.method === 'PATCH') api.patches.push(await json(request))
    return request.url.includes('/secrets') ? api.secret : { webhooks: [{ name: 'a' }, { name: 'b' }] }
  }
  const server = createServer(async (request, response) => {
    const body = await answer(request)
    response.writeHead(body.code ?? 200, { 'content-type': 'application/json' }).end(JSON.stringify(body))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-webhook-'))
  const clusters = [{ name: 'c', cluster: { server: `http://127.0.0.1:${server.address().port}` } }]
  const contexts = [{ name: 'c', context: { cluster: 'c' } }]
  writeFileSync(join(directory, 'config'), JSON.stringify({ 'current-context': 'c', clusters, contexts }))
  vi.stubEnv('KUBECONFIG', join(directory, 'config')).stubEnv('KUBERNETES_SERVICE_HOST', undefined)
  for (const stream of [process.stdout, process.stderr]) vi.spyOn(stream, 'write').mockReturnValue(true)
  onTestFinished(() => {
    vi.unstubAllEnvs().restoreAllMocks()
    server.close().closeAllConnections()
    rmSync(directory, { recursive: true })
  })
  return api
}

const run = (more) => runWebhookCertificate(`--namespace edge --secret tls ${more}`.split(' '))

it('creates the Secret once, and sets caBundle on every webhook only if the certificate matches the Service', async () => {
  const api = await startApi()
  expect([await run('--service hook'), api.patches]).toEqual([0, []])
  const { 'tls.crt': caBundle, 'tls.key': key } = api.secret.data
  checkKeyMatchesCertificate({ cert: atob(caBundle), key: atob(key) })
  expect([await run('--service other --webhook w'), api.patches]).toEqual([1, []])
  expect(await run('--service hook --webhook w')).toBe(0)
  expect(api.patches).toEqual([{ webhooks: ['a', 'b'].map((name) => ({ name, clientConfig: { caBundle } })) }])
})

it.each(['POST', 'GET', 'PATCH'])('exits with 1 if the API server forbids %s', async (denied) => {
  Object.assign(await startApi(), { denied })
  expect(await run('--service hook --webhook w')).toBe(1)
})

it('creates a certificate for the DNS name of the Service, backdated by an hour and valid for over 90 years', async () => {
  const api = await startApi()
  await run('--service hook')
  const { subjectAltName, validFrom, validTo } = new X509Certificate(atob(api.secret.data['tls.crt']))
  expect([subjectAltName, api.secret.type]).toEqual(['DNS:hook.edge.svc', 'kubernetes.io/tls'])
  expect(Date.now() - Date.parse(validFrom)).toBeGreaterThanOrEqual(3_600_000)
  expect(new Date(validTo).getFullYear() - new Date().getFullYear()).toBeGreaterThan(90)
})
