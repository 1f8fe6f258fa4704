// The logins that load client-node, in a bundle: it holds only a part of that package.

import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { createMiniApiServer } from '@kubewire/mini-apiserver'
import { expect, it, onTestFinished } from 'vitest'
import { parse } from 'yaml'
import { bundleDaemon } from '../harness/daemon.ts'
import { runProgram } from '../harness/process.ts'

const idToken = `e30.${Buffer.from('{"exp":4102444800}').toString('base64url')}.e30`

it("sends an auth provider's token through a proxy", async () => {
  const server = await createMiniApiServer({ adminToken: idToken })
  let tunnels = 0
  const proxy = createServer().on('connect', (_request, client) => {
    tunnels++
    client.write('HTTP/1.1 200 OK\r\n\r\n')
    pipeline(client, connect(Number(new URL(server.url).port), '127.0.0.1'), client, () => {})
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  const dir = mkdtempSync(join(tmpdir(), 'kwtest-logins-'))
  onTestFinished(async () => {
    rmSync(dir, { recursive: true })
    proxy.close()
    await server.close()
  })
  const render = async (user) => {
    const config = parse(server.kubeconfig())
    config.clusters[0].cluster['proxy-url'] = `http://127.0.0.1:${proxy.address().port}`
    config.users[0].user = user
    writeFileSync(join(dir, 'kubeconfig'), JSON.stringify(config))
    const args = [await bundleDaemon('kubewire'), 'dns', 'render', '--kubeconfig', join(dir, 'kubeconfig')]
    return runProgram({ program: process.execPath, args })
  }

  const { stdout, stderr } = await render({ 'auth-provider': { name: 'oidc', config: { 'id-token': idToken } } })
  expect(stdout, stderr).toContain('kubernetes.default.svc.cluster.local')
  expect(tunnels).toBeGreaterThan(0)
  expect((await render({ token: 'wrong' })).stderr).toMatch(/401|Unauthorized/)
})
