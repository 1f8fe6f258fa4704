// Each daemon against a real API server whose CA is an intermediate, with a kubeconfig that lacks the root.

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createRealCluster } from '../conformance/proxy/cluster.ts'
import { whyNoOriginals } from '../harness/api-server.ts'
import { servingFlags, trustingKubeconfig } from '../harness/cluster-pki.ts'
import { whyNoDaemons } from '../harness/guards.ts'
import { dnsSubject } from './dns-subject.ts'
import { ingressSubject } from './ingress-subject.ts'
import { createTestNode, type TestNode } from './node.ts'
import { proxySubject } from './proxy-subject.ts'

const reason = whyNoDaemons() ?? whyNoOriginals('kube-apiserver', 'server')
if (reason !== undefined) console.log(`intermediate-ca.kernel.ts skipped: ${reason}`)

describe.skipIf(reason !== undefined)('with an intermediate CA', () => {
  let node: TestNode
  let directory: string
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'kwtest-intermediate-'))
    const policy = { apiVersion: 'audit.k8s.io/v1', kind: 'Policy', rules: [{ level: 'Metadata', users: ['admin'] }] }
    writeFileSync(join(directory, 'policy'), JSON.stringify(policy))
    const audit = [`--audit-policy-file=${directory}/policy`, `--audit-log-path=${directory}/audit.log`]
    node = await createTestNode((netns) => createRealCluster(netns, [...servingFlags(directory), ...audit]))
    writeFileSync(node.cluster.kubeconfig, trustingKubeconfig('https://127.0.0.1:6443', 'admin'))
  })
  afterAll(async () => {
    await node?.close()
    rmSync(directory, { recursive: true })
  })

  it.each([
    ['coredns-ts', dnsSubject, 1],
    ['kube-proxy-ts', proxySubject, 3],
    ['ingress-ts', ingressSubject, 5],
  ])('%s serves and follows changes, on one connection and under its own name', async (name, createSubject, first) => {
    const subject = createSubject(node)
    await subject.addService(first)
    await subject.configure(1, 'good')
    const { program, isReady, request } = await subject.start()
    await program.waitUntil(isReady, 90_000)
    await subject.addService(first + 1)
    for (const service of [first, first + 1])
      await program.waitUntil(async () => (await request(service, 500)) === undefined, 90_000)
    const { stdout } = await node.netns.run('ss', ['-Htnp', 'state', 'established', 'dport', '6443'])
    expect(stdout.split('\n').filter((line) => line.includes(`pid=${program.pid},`))).toHaveLength(1)
    expect(readFileSync(join(directory, 'audit.log'), 'utf8')).toContain(`"userAgent":"${name}/v`)
    await program.stop()
  })
})
