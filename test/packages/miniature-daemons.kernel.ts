// examples/miniature-daemons in a project of its own: installed from tarballs, compiled under `strict`, and serving real
// traffic while an endpoint changes, and while protected objects break. KUBEWIRE_FUZZ_SECONDS lengthens the latter.

import { execFileSync, spawnSync } from 'node:child_process'
import { chmodSync, cpSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { startDaemon } from '../harness/daemon.ts'
import { whyNoDaemons } from '../harness/guards.ts'
import { createNetns, type Netns } from '../harness/netns.ts'
import { dependenciesOn, mustInstall, npmLayout, writeFiles } from './install-tarballs.ts'

const scratch = mkdtempSync(join(tmpdir(), 'kwtest-miniature-'))
chmodSync(scratch, 0o755)
afterAll(() => rmSync(scratch, { recursive: true, force: true }))

function project(libraries, others = {}) {
  const cwd = mkdtempSync(join(scratch, 'project-'))
  writeFiles(cwd, { 'package.json': { type: 'module', dependencies: { ...dependenciesOn(...libraries), ...others } } })
  mustInstall(cwd, npmLayout)
  return cwd
}

it.each([
  ['dns-core', 'createResolver'],
  ['iptables-gen', 'generateRules'],
  ['nginx-gen', 'generateNginx'],
])('%s installs and runs without the other libraries and client-node', (library, call) => {
  const cwd = project([library])
  expect(readdirSync(join(cwd, 'node_modules/@kubewire'))).toEqual([library, 'kube-model'].sort())
  expect(existsSync(join(cwd, 'node_modules/@kubernetes'))).toBe(false)
  const script = `import('@kubewire/${library}').then((all) => console.log(all.${call}([]).problems))`
  expect(execFileSync(process.execPath, ['-e', script], { cwd, encoding: 'utf8' })).toBe('[]\n')
})

describe.skipIf(whyNoDaemons() !== undefined)('the miniature daemons', () => {
  let cwd = ''
  let netns: Netns

  beforeAll(async () => {
    cwd = project(['informer', 'dns-core', 'iptables-gen', 'nginx-gen'], {
      typescript: 'latest',
      '@types/node': '26',
      rxjs: '7',
    })
    const sources = ['dns.ts', 'proxy.ts', 'ingress.ts']
    for (const name of sources)
      cpSync(join(import.meta.dirname, '../../examples/miniature-daemons', name), join(cwd, name))
    // consumer.kernel.ts checks the declaration files.
    const flags = ['--strict', '--module', 'nodenext', '--target', 'es2023', '--types', 'node', '--skipLibCheck']
    expect(spawnSync('node_modules/.bin/tsc', [...flags, ...sources], { cwd, encoding: 'utf8' })).toMatchObject({
      stdout: '',
      status: 0,
    })
    netns = await createNetns('mini')
    await netns.addAddresses(['10.244.0.1', '10.244.0.2'])
    await netns.addRoute('10.96.0.0/12', 'dev', 'lo', 'src', '10.244.0.1')
    const kubeconfig = join(cwd, 'kubeconfig')
    await startDaemon({
      daemon: 'test/packages/miniature-cluster-child.ts',
      netns,
      args: [kubeconfig],
      isReady: () => existsSync(kubeconfig),
    })
  }, 600_000)
  afterAll(async () => {
    await netns?.close()
  })

  it.each([
    ['dns', 'dig +short +time=1 +tries=1 @127.0.0.1 -p 1053 pods.shop.svc.cluster.local'],
    ['proxy', 'curl -sm 2 --noproxy * 10.96.4.4'],
    ['ingress', 'curl -sm 2 --noproxy * -H Host:shop.example.org 127.0.0.1:8080'],
  ])('%s.ts follows an endpoint', async (name, command) => {
    const [program, ...args] = command.split(' ')
    const moveTo = (address) => netns.mustRun('curl', ['-sfX', 'POST', '--noproxy', '*', `${address}:3000`])
    const reaches = (address) => async () => (await netns.run(program, args)).stdout.trim() === address
    await moveTo('10.244.0.1')
    const script = `cd ${cwd} && KUBECONFIG=kubeconfig exec ${process.execPath} ${name}.js`
    const example = netns.start({ program: 'sh', args: ['-c', script] })
    await example.waitUntil(reaches('10.244.0.1'), 60_000)
    await moveTo('10.244.0.2')
    await expect.poll(reaches('10.244.0.2'), { timeout: 60_000, interval: 200 }).toBe(true)
  })

  it('ingress.ts deletes a key file that its configuration no longer has', async () => {
    const oldKey = join(cwd, 'site/pair-old.pem')
    writeFileSync(oldKey, 'a private key')
    for (const address of ['10.244.0.1', '10.244.0.2'])
      await netns.mustRun('curl', ['-sfX', 'POST', '--noproxy', '*', `${address}:3000`])
    await expect.poll(() => existsSync(oldKey), { timeout: 60_000 }).toBe(false)
  })

  const seconds = Number(process.env['KUBEWIRE_FUZZ_SECONDS'] ?? 4)
  it('admit no refused client while objects break', { timeout: 180_000 + 1000 * seconds }, async () => {
    const curl = async (...args) => (await netns.run('curl', ['-s', '--noproxy', '*', ...args])).stdout
    const viaIngress = (path) => curl('-m', '10', '-H', 'Host:shop.example.org', `127.0.0.1:8080${path}`)
    const dig = ['+short', '@127.0.0.1', '-p', '1053', 'web.shop.svc.cluster.local']
    const firstSeed = Number(process.env['KUBEWIRE_SEED'] ?? 1)
    const endMs = Date.now() + 1000 * seconds
    let seed = firstSeed
    for (; Date.now() < endMs; seed++) {
      await curl('-X', 'PUT', `10.244.0.2:3000/${seed}`)
      for (let look = 0; look < 4; look++) {
        expect(await viaIngress('/admin'), `seed ${seed}`).not.toMatch(/^10\./)
        expect(await curl('--connect-timeout', '0.3', '10.100.0.5'), `seed ${seed}`).toBe('')
      }
      expect(await curl('-m', '10', '10.96.4.4'), `seed ${seed}`).toBe('10.244.0.2')
      expect(await netns.mustRun('dig', dig), `seed ${seed}`).toBe('10.96.4.4\n')
    }
    // A daemon that died would have admitted nobody either.
    await netns.mustRun('curl', ['-sfX', 'POST', '--noproxy', '*', '10.244.0.1:3000'])
    await expect.poll(() => curl('-m', '10', '10.96.4.4'), { timeout: 60_000 }).toBe('10.244.0.1')
    await curl('-X', 'PUT', '10.244.0.2:3000/0')
    await expect.poll(() => viaIngress('/'), { timeout: 60_000 }).toBe('10.244.0.1')
    console.log(`seeds ${firstSeed} to ${seed - 1} hold`)
  })
})
