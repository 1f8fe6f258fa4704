// The law of the three calls, refereed by kube-apiserver with a dry run and strict field validation. What it accepts gives
// the same result as what it would store, and as the daemon's engine gives for that. What it rejects never widens access,
// and is named in `problems`. KUBEWIRE_SEED and KUBEWIRE_FUZZ_SECONDS make the run longer.

import { setTimeout } from 'node:timers/promises'
import { createResolver, queryDns } from '@kubewire/dns-core'
import { buildRuleset, generateRules, printRestore, proxyOptions } from '@kubewire/iptables-gen'
import { snapshotOf } from '@kubewire/kube-model'
import {
  generateNginx,
  parseConfig,
  printConfig,
  renderConfig,
  simulateRequest,
  translateIngresses,
} from '@kubewire/nginx-gen'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type RealApiServer, startRealApiServer, whyNoOriginals } from '../harness/api-server.ts'
import { createNetns, type Netns, whyNoNetns } from '../harness/netns.ts'
import { forSeeds } from '../policy/for-seeds.ts'
import { admits, delivers, resolves } from './access.ts'
import { storedForm } from './dry-run.ts'
import { outsider, protectedBalancer, protectedSite, protectedZone } from './protected-clusters.ts'
import { respell } from './respell.ts'

const reason = whyNoNetns() ?? whyNoOriginals('server', 'kube-apiserver')
if (reason !== undefined) console.log(`as-a-cluster.kernel.ts skipped: ${reason}`)
const timeout = 180_000 + 1000 * Number(process.env['KUBEWIRE_FUZZ_SECONDS'] ?? 0)

const ownClass = { kind: 'IngressClass', metadata: { name: 'nginx' }, spec: { controller: 'k8s.io/ingress-nginx' } }

function outcomes(text, { refused }) {
  const tree = parseConfig(text).value
  return [refused[0], 'http://shop.example.org/', 'http://blog.example.com/'].map((url) => {
    const { host, pathname: path } = new URL(url)
    const { kind, status, upstream } = simulateRequest(tree, { host, path, clientAddress: outsider }).outcome
    return [url, kind, status, upstream]
  })
}

const rulesIn = (text) => text.match(/^-A .*/gm).sort()
const addresses = async (resolver, name) =>
  (await resolver.answer({ questions: [{ type: 'A', name }] })).answers.map(({ data }) => data)

/** `sides` are the result and that of the daemon's engine, in one form. */
const nginx = {
  cluster: protectedSite,
  call: generateNginx,
  output: ({ files }) => files,
  isOpen: (result, { refused }) => refused.some((url) => admits(result, url)),
  sides({ files }, stored, site) {
    const model = translateIngresses(snapshotOf([ownClass, ...stored]), { ...site.options, balancing: 'static' }).value
    return [files.at(-1).content, printConfig(renderConfig(model))].map((text) => outcomes(text, site))
  },
}
const rules = {
  cluster: protectedBalancer,
  call: (objects) => generateRules(objects, { nodeName: 'node-a' }),
  output: ({ text }) => text,
  isOpen: (result, { refused }) => delivers(result, refused),
  sides: ({ text }, stored) =>
    [text, printRestore(buildRuleset(snapshotOf(stored), proxyOptions({ family: 4, nodeName: 'node-a' })).ruleset)].map(
      rulesIn,
    ),
}
const dns = {
  cluster: protectedZone,
  call: createResolver,
  output: (resolver, { served }) =>
    Promise.all(['A', 'SRV'].map((type) => resolver.answer({ questions: [{ type, name: served }] }))),
  isOpen: (resolver, { refused }) => resolves(resolver, refused),
  async sides(resolver, manifests, { options, served: name }) {
    const { answer } = await queryDns({ ...options, manifests, name })
    return [await addresses(resolver, name), answer.map((line) => line.split(/\s/).at(-1))]
  },
}

describe.skipIf(reason !== undefined)('what kube-apiserver', () => {
  let netns: Netns
  let server: RealApiServer
  beforeAll(async () => {
    netns = await createNetns('law')
    server = await startRealApiServer(netns, ['--disable-admission-plugins', 'NamespaceLifecycle'])
    // The allocator of cluster IPs may start after /readyz.
    const probe = {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'a' },
      spec: { clusterIP: '10.96.4.4', ports: [{ port: 80 }] },
    }
    while ((await storedForm(server, probe).catch(() => undefined)) === undefined) await setTimeout(200)
  }, 180_000)
  afterAll(async () => {
    await server?.close()
    await netns?.close()
  })

  /** Checks 150 objects with that verdict for each seed. */
  const forObjects = (isAccepted, check) =>
    forSeeds(async (random) => {
      for (let count = 0; count < 150;) {
        const library = random.pick([nginx, nginx, nginx, rules, rules, dns])
        const cluster = library.cluster(random)
        const all = [...cluster.others, ...cluster.protecting]
        const target = random.pick([...all, ...cluster.protecting, ...Array(4).fill(cluster.protecting[0])])
        const change = respell(random, target)
        const stored = await storedForm(server, change.object, target)
        if ((stored !== undefined) !== isAccepted) continue
        const objectsWith = (object) => all.flatMap((one) => (one === target ? object : one))
        const resultWith = (object) => library.call(objectsWith(object), cluster.options)
        await check({ ...change, library, cluster, target, stored, objectsWith, resultWith })
        count++
      }
    })

  it('accepts gives the result of the stored object', { timeout }, () =>
    forObjects(true, async ({ what, object, isDamaged, library, cluster, stored, objectsWith, resultWith }) => {
      const [result, wanted] = [resultWith(object), resultWith(stored)]
      const errors = ({ problems }) => problems.filter(({ severity }) => severity === 'error').map(({ code }) => code)
      expect.soft(await library.output(result, cluster), what).toEqual(await library.output(wanted, cluster))
      expect.soft(errors(result), what).toEqual(errors(wanted))
      expect
        .soft(
          result.problems.filter(({ fallback }) => /API server would reject/.test(fallback)),
          what,
        )
        .toEqual([])
      // A daemon has a last good version where the call can only deny: for a bad snippet, or without its ConfigMap.
      if (library === nginx && (isDamaged || (stored.kind === 'ConfigMap' && stored.metadata.namespace !== 'edge')))
        return
      // `queryDns` would assume an address.
      if (library === dns && !stored.spec.clusterIP) return
      const [ours, daemon] = await library.sides(result, objectsWith(stored), cluster)
      expect.soft(ours, what).toEqual(daemon)
    }),
  )

  it('rejects never widens access, and is named for DNS and nginx', { timeout }, () =>
    forObjects(false, async ({ what, object, isErased, library, cluster, target, resultWith }) => {
      const result = resultWith(object)
      // What is erased admits no more than the cluster does, which lacks the object.
      const mayBeOpen = isErased === true && (await library.isOpen(resultWith([]), cluster))
      if (!mayBeOpen) expect.soft(await library.isOpen(result, cluster), what).toBe(false)
      // `generateRules` lacks the API server's checks of values, for which its bundle has no room.
      if (library === rules) return
      // `createResolver` does not ask for ports.
      if (library === dns && !object.spec?.ports?.length) return
      const own = ({ problems }) => problems.filter(({ object }) => object.kind === target.kind)
      expect.soft(own(result), what).not.toEqual(own(resultWith(target)))
    }),
  )
})
