// Conformance cases on the real parts: daemons, sockets, the kernel and nginx, in namespaces of their own. `npm test`
// runs a sample. With KUBEWIRE_THOROUGH, so does every case with an assertion that the libraries cannot decide.

import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { whyNoDaemons } from '../harness/guards.ts'
import type { Area, AreaRun } from './area.ts'
import { loadArea } from './area-table.ts'
import { casesNamed } from './find-cases.ts'
import { faultOfFile, runCase } from './run-cases.ts'

const sample: readonly { readonly area: Area['name']; readonly files: readonly string[] }[] = [
  { area: 'api', files: ['api/create', 'api/watch-basics', 'api/service-defaults', 'api/patch'] },
  {
    area: 'dns',
    files: [
      'dns/clusterip-dual-stack',
      'dns/headless-readiness',
      'dns/fallthrough-one-subtree',
      'dns/truncation-headless-60',
      'dns/kubeadm-corefile',
      'dns-recorded/steps-endpoints',
      'field/dns/letter-case-comes-back-as-asked',
    ],
  },
  {
    area: 'proxy',
    files: [
      'proxy/cluster-ip-basic',
      'proxy/dual-stack',
      'proxy/no-endpoints-reject',
      'proxy/node-port-default',
      'proxy/session-affinity',
      'proxy-recorded/recorded-001',
      'field/proxy/refused-or-dropped',
    ],
  },
  {
    area: 'ingress',
    files: [
      'ingress/path-exact-beside-prefix',
      'ingress/tls-certificate-selection',
      'ingress/canary-by-header',
      'ingress/rewrite-with-capture-group',
      'ingress/security-path-injection',
      'ingress-recorded/hosts-11',
      'field/ingress/rewriting-with-captures',
    ],
  },
]

/** The tests through the libraries fail unless these lists name exactly what they skip. */
function undecidedFiles(area: Area['name']): readonly string[] {
  const lines = readFileSync(new URL(`skipped/${area}.txt`, import.meta.url), 'utf8').split('\n')
  return lines.filter((line) => line.includes(': ')).map((line) => line.slice(0, line.indexOf(': ')))
}

const reason = whyNoDaemons()
if (reason !== undefined) console.log(`real-parts.kernel.ts skipped: ${reason}`)

describe.skipIf(reason !== undefined).each(sample)('$area cases on the real parts', ({ area: name, files }) => {
  const ids = new Set([...files, ...(process.env['KUBEWIRE_THOROUGH'] ? undecidedFiles(name) : [])])
  let area: Area
  let run: AreaRun | undefined
  beforeAll(async () => {
    area = await loadArea(name)
  })
  afterAll(() => run?.close())

  it.each([...ids])('%s: every assertion runs and passes', async (id) => {
    const { cases, broken } = casesNamed([id])
    expect(broken).toEqual([])
    const file = cases[0]!
    expect(faultOfFile(area, file)).toBeUndefined()
    run ??= await area.open({ target: 'ours', api: 'mini', via: 'real', settings: {}, progress: () => {} })
    const { probes, hasHung } = await runCase(run, file, 60_000)
    if (hasHung) {
      // The next case must not get this one's answer.
      const hung = run
      run = undefined
      await hung.close()
    }
    expect(probes.filter(({ outcome }) => outcome !== 'passed')).toEqual([])
  })
})
