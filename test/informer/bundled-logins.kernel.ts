// An OIDC login through a proxy, in the bundle of the command line.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createMiniApiServer } from '@kubewire/mini-apiserver'
import { expect, it, onTestFinished } from 'vitest'
import { parse } from 'yaml'
import { bundleDaemon } from '../harness/daemon.ts'
import { runProgram } from '../harness/process.ts'
import { startTunnelProxy } from './tunnel-proxy.ts'

const idToken = `e30.${Buffer.from('{"exp":4102444800}').toString('base64url')}.e30`

it.each(['http', 'socks5'])("sends an auth provider's token through a proxy of %s", async (scheme) => {
  const server = await createMiniApiServer({ adminToken: idToken })
  const proxy = await startTunnelProxy(server.port, scheme)
  const dir = mkdtempSync(join(tmpdir(), 'kwtest-logins-'))
  onTestFinished(async () => {
    rmSync(dir, { recursive: true })
    proxy.close()
    await server.close()
  })
  const render = async (user) => {
    const config = parse(server.kubeconfig())
    config.clusters[0].cluster['proxy-url'] = proxy.url
    config.users[0].user = user
    writeFileSync(join(dir, 'kubeconfig'), JSON.stringify(config))
    const args = [await bundleDaemon('kubewire'), 'dns', 'render', '--kubeconfig', join(dir, 'kubeconfig')]
    return runProgram({ program: process.execPath, args })
  }

  const { stdout, stderr } = await render({ 'auth-provider': { name: 'oidc', config: { 'id-token': idToken } } })
  expect(stdout, stderr).toContain('kubernetes.default.svc.cluster.local')
  expect(proxy.targets.length).toBeGreaterThan(0)
  expect((await render({ token: 'wrong' })).stderr).toMatch(/401|Unauthorized/)
})
