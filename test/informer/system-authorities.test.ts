// A kubeconfig without a certificate authority trusts those of the system, as with client-go.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connectKubeconfig } from '@kubewire/informer/kubeconfig'
import { createMiniApiServer } from '@kubewire/mini-apiserver'
import { expect, it, onTestFinished, vi } from 'vitest'

it.each([
  ['a bundle', 'SSL_CERT_FILE', 'ca.pem', false, 'trusted'],
  ['a directory', 'SSL_CERT_DIR', '.', false, 'trusted'],
  ['neither', 'SSL_CERT_DIR', 'missing', false, 'rejected'],
  ['a directory, but the kubeconfig names another authority', 'SSL_CERT_DIR', '.', true, 'rejected'],
])("the API server's authority is in %s", async (_name, variable, place, namesAnother, expected) => {
  const [api, other] = [await createMiniApiServer(), await createMiniApiServer()]
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-ca-'))
  writeFileSync(join(directory, 'ca.pem'), api.certificate)
  vi.stubEnv(variable, join(directory, place))
  const authority = namesAnother ? `$1${btoa(other.certificate)}\n` : ''
  const path = join(directory, 'kubeconfig')
  writeFileSync(path, api.kubeconfig().replace(/^( *certificate-authority-data: ).*\n/m, authority))
  const cluster = await connectKubeconfig({ path })
  onTestFinished(async () => {
    vi.unstubAllEnvs()
    rmSync(directory, { recursive: true })
    for (const part of [cluster, api, other]) await part.close()
  })
  const outcome = await cluster.request({ method: 'GET', path: '/version' }).then(
    () => 'trusted',
    (error) => (/certificate/.test(`${error} ${error.cause}`) ? 'rejected' : error),
  )
  expect(outcome).toBe(expected)
})
