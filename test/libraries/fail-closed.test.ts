// The law of the three calls: a mistake never widens access. Whoever was refused is still refused, `problems` names the
// mistake, and the other hosts and Services still work. The simulators judge here, and real parts in fail-closed.kernel.ts.

import { createResolver } from '@kubewire/dns-core'
import { generateRules, parseSave, simulatePacket } from '@kubewire/iptables-gen'
import { parseIp } from '@kubewire/kube-model'
import { checkConfig, generateNginx, parseConfig, simulateRequest } from '@kubewire/nginx-gen'
import { expect, it } from 'vitest'
import { forSeeds } from '../policy/for-seeds.ts'
import { damage } from './damage.ts'
import { outsider, protectedBalancer, protectedSite, protectedZone } from './protected-clusters.ts'

const timeoutMs = 180_000 + 1000 * Number(process.env['KUBEWIRE_FUZZ_SECONDS'] ?? 0)

function admits({ files }, url) {
  const { protocol, host, pathname } = new URL(url)
  const request = { scheme: protocol.slice(0, -1), host, path: pathname, clientAddress: outsider }
  const { outcome, server, location } = simulateRequest(parseConfig(files.at(-1).content).value, request)
  const has = (block, name) => block?.children.some((node) => node.name === name)
  const needsCredentials =
    (protocol === 'https:' && has(server, 'ssl_verify_client')) || location.some((one) => has(one, 'auth_request'))
  return outcome.kind === 'proxy' && outcome.upstream !== 'upstream-default-backend' && !needsCredentials
}

it('generateNginx', { timeout: timeoutMs }, () =>
  forSeeds(async (random) => {
    for (let round = 0; round < 30; round++) {
      const site = protectedSite(random)
      const intact = generateNginx([site.others, site.protecting], site.options)
      expect(site.refused.filter((url) => admits(intact, url))).toEqual([])
      for (let count = 0; count < 10; count++) {
        const { what, objects, options, kind } = damage(random, site)
        const result = generateNginx(objects, options)
        expect.soft(checkConfig(parseConfig(result.files.at(-1).content).value), what).toEqual([])
        expect
          .soft(
            site.refused.filter((url) => admits(result, url)),
            what,
          )
          .toEqual([])
        if (kind !== 'ConfigMap' && kind !== 'option')
          expect
            .soft(
              site.served.filter((url) => !admits(result, url)),
              what,
            )
            .toEqual([])
        const isSameOutcome = ['http', 'https'].every(
          (scheme) =>
            admits(result, `${scheme}://shop.example.org/`) === admits(intact, `${scheme}://shop.example.org/`),
        )
        if (!isSameOutcome) expect.soft(result.problems, what).not.toEqual(intact.problems)
      }
    }
  }),
)

function delivers({ text }, address) {
  const packet = {
    entry: 'arriving',
    protocol: 'tcp',
    source: parseIp(outsider),
    destination: parseIp(address),
    sourcePort: 40_000,
    destinationPort: 80,
  }
  const rules = parseSave(text.replaceAll(/^-I /gm, '-A '), { family: 4 }).value
  const { outcomes } = simulatePacket(rules, packet, { localAddresses: [] })
  return outcomes.some(({ verdict, packet }) => verdict === 'accept' && packet.isDnat)
}

it('generateRules', { timeout: timeoutMs }, () =>
  forSeeds(async (random) => {
    for (let round = 0; round < 200; round++) {
      const cluster = protectedBalancer(random)
      const intact = generateRules([cluster.others, cluster.protecting], { ...cluster.options, mode: 'iptables' })
      expect([delivers(intact, cluster.refused), intact.problems]).toEqual([false, []])
      const { what, objects, options } = damage(random, cluster)
      const result = generateRules(objects, { ...options, mode: 'iptables' })
      expect.soft([delivers(result, cluster.refused), delivers(result, cluster.served)], what).toEqual([false, true])
      if (result.text !== intact.text) expect.soft(result.problems, what).not.toEqual([])
    }
  }),
)

async function resolves(resolver, name) {
  const { answers } = await resolver.answer({ questions: [{ type: 'A', name }] }, { address: outsider })
  return answers.length > 0
}

it('createResolver', { timeout: timeoutMs }, () =>
  forSeeds(async (random) => {
    for (let round = 0; round < 200; round++) {
      const zone = protectedZone(random)
      const { what, objects, options } = damage(random, zone)
      const resolver = createResolver(objects, options)
      expect
        .soft([await resolves(resolver, zone.refused), await resolves(resolver, zone.served)], what)
        .toEqual([false, true])
    }
  }),
)
