// The law of the three calls: a mistake never widens access. Whoever was refused is still refused, `problems` names the
// mistake, and the other hosts and Services still work. The simulators judge here, and real parts in fail-closed.kernel.ts.

import { createResolver } from '@kubewire/dns-core'
import { generateRules } from '@kubewire/iptables-gen'
import { checkConfig, generateNginx } from '@kubewire/nginx-gen'
import { expect, it } from 'vitest'
import { forSeeds } from '../policy/for-seeds.ts'
import { admits, delivers, resolves, treeOf } from './access.ts'
import { damage } from './damage.ts'
import { protectedBalancer, protectedSite, protectedZone } from './protected-clusters.ts'

const timeoutMs = 180_000 + 1000 * Number(process.env['KUBEWIRE_FUZZ_SECONDS'] ?? 0)

it('generateNginx', { timeout: timeoutMs }, () =>
  forSeeds(async (random) => {
    for (let round = 0; round < 30; round++) {
      const site = protectedSite(random)
      const intact = generateNginx([site.others, site.protecting], site.options)
      expect(site.refused.filter((url) => admits(intact, url))).toEqual([])
      for (let count = 0; count < 10; count++) {
        const { what, objects, options, kind } = damage(random, site)
        const result = generateNginx(objects, options)
        expect.soft(checkConfig(treeOf(result)), what).toEqual([])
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
