// A sample of the law of fail-closed.test.ts, with real nginx and the kernel as referees.

import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateRules } from '@kubewire/iptables-gen'
import { generateNginx } from '@kubewire/nginx-gen'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { whyNoDaemons } from '../harness/guards.ts'
import { createNetns, type Netns } from '../harness/netns.ts'
import { forSeeds } from '../policy/for-seeds.ts'
import { damage } from './damage.ts'
import { outsider, pod, protectedBalancer, protectedSite } from './protected-clusters.ts'

const timeout = 180_000 + 1000 * Number(process.env['KUBEWIRE_FUZZ_SECONDS'] ?? 0)
const backend = `http.createServer(({ url }, response) => response.writeHead(url === '/check' ? 401 : 200).end(url === '/check' ? '' : 'backend')).listen(8080)`

describe.skipIf(whyNoDaemons() !== undefined)('a mistake never widens access', () => {
  let netns: Netns

  async function reaches(url, ...flags) {
    const { stdout } = await netns.run('curl', ['-sk', '--noproxy', '*', '--interface', outsider, ...flags, url])
    return stdout === 'backend'
  }

  beforeAll(async () => {
    netns = await createNetns('law')
    await netns.addAddresses([outsider, pod])
    await netns.addRoute('203.0.113.0/24', 'dev', 'lo')
    await netns
      .start({ program: process.execPath, args: ['-e', backend] })
      .waitUntil(() => reaches(`${pod}:8080`), 60_000)
  })
  afterAll(() => netns?.close())

  it('in nginx', { timeout }, () => {
    const scratch = mkdtempSync(join(tmpdir(), 'kwtest-law-'))
    onTestFinished(() => rmSync(scratch, { recursive: true, force: true }))
    chmodSync(scratch, 0o755)
    const admits = (url) => reaches(url, '-m', '60', '--connect-to', `::${outsider}:`)
    const listens = async () => (await netns.mustRun('ss', ['-Hltn', 'sport = :80'])) !== ''
    return forSeeds(async (random) => {
      for (let round = 0; round < 25; round++) {
        const site = protectedSite(random)
        const { what, objects, options, kind } = damage(random, site)
        for (const { name, content, mode } of generateNginx(objects, options).files)
          writeFileSync(join(scratch, name), content, { mode })
        const nginx = netns.start({ program: 'nginx', args: ['-p', scratch, '-c', 'nginx.conf', '-g', 'daemon off;'] })
        await nginx.waitUntil(listens, 60_000)
        for (const url of site.refused) expect(await admits(url), `${what}: ${url}`).toBe(false)
        if (kind !== 'ConfigMap' && kind !== 'option')
          for (const url of site.served) expect(await admits(url), `${what}: ${url}`).toBe(true)
        await nginx.stop()
      }
    })
  })

  it('in the kernel', { timeout }, () =>
    forSeeds(async (random) => {
      for (let round = 0; round < 16; round++) {
        const cluster = protectedBalancer(random)
        const { what, objects, options } = damage(random, cluster)
        const { text, command } = generateRules(objects, options)
        await netns.mustRun('nft', ['flush', 'ruleset'])
        await netns.mustRun(command[0], command.slice(1), { input: text })
        expect(await reaches(cluster.served, '-m', '60'), what).toBe(true)
        // On loopback, the kernel completes a handshake within connect().
        expect(await reaches(cluster.refused, '--connect-timeout', '0.3'), what).toBe(false)
      }
    }),
  )
})
