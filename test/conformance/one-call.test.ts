// The conformance cases through `createResolver`, `generateRules` and `generateNginx`, which no daemon uses. A call may
// differ from its daemon only where `problems` says what it lacks.

import { createResolver } from '@kubewire/dns-core'
import { fillCorefile, questionBytes, readReply, runDnsCase } from '@kubewire/dns-core/cases'
import { buildNftTable, buildRuleset, generateRules, printSave } from '@kubewire/iptables-gen'
import { configureCase, familiesOf, nodeOf } from '@kubewire/iptables-gen/cases'
import { planNftLoad } from '@kubewire/iptables-gen/internal'
import { parseCidr, snapshotOf } from '@kubewire/kube-model'
import { controllerOptionsOfArgs, generateNginx, parseConfig, translateIngresses } from '@kubewire/nginx-gen'
import { createObjectCompleter, fillPlaceholders, simulateProbe } from '@kubewire/nginx-gen/cases'
import { sourceTree } from '@kubewire/nginx-gen/internal'
import { describe, expect, it } from 'vitest'
import { loadArea } from './area-table.ts'
import { casesOfArea } from './find-cases.ts'
import { makeCertificates } from './ingress/certificates.ts'
import { wordFormat } from './proxy/case-file.ts'

async function casesOf(area) {
  return casesOfArea(await loadArea(area)).cases.map((file) => [`${file.suite}/${file.name}`, file])
}

function afterStep(objects, { apply = [], delete: gone = [] }) {
  const id = ({ kind, name, namespace = '' }) => `${kind} ${namespace}/${name}`
  const ids = new Set([...gone, ...apply.map(({ kind, metadata }) => ({ kind, ...metadata }))].map(id))
  return [...objects.filter(({ kind, metadata }) => !ids.has(id({ kind, ...metadata }))), ...apply]
}

function failuresOf(probes) {
  return probes.filter(({ outcome }) => outcome === 'failed').map(({ probe, detail }) => `${probe}: ${detail}`)
}

const [dnsCases, proxyCases, ingressCases] = await Promise.all(['dns', 'proxy', 'ingress'].map(casesOf))

describe('createResolver', () => {
  it.each(dnsCases.filter(([, { data }]) => !data.noApiServer))('%s', async (_, file) => {
    const codes = new Set()
    const start = async (scenario) => {
      const options = {
        corefile: fillCorefile(scenario.corefile, { port: 53, port2: 5353, kubeconfig: '/kubeconfig', dir: '.' }),
        files: scenario.files,
        env: scenario.env,
        localAddresses: scenario.serverAddresses,
      }
      let objects = scenario.cluster
      let resolver = createResolver(objects, options)
      return {
        async ask(query) {
          for (const { code } of resolver.problems) codes.add(code)
          const client = { address: query.client ?? '127.0.0.1', transport: query.transport ?? 'udp' }
          const messages = await resolver.answerBytes(questionBytes(query, 4711), client)
          return messages.length === 0 ? undefined : readReply(messages)
        },
        async change(step) {
          objects = afterStep(objects, step)
          resolver = createResolver(objects, options)
        },
        close: async () => {},
      }
    }
    const unexplained = failuresOf(await runDnsCase({ start }, file))
      // Without a clock, the serial is always 0.
      .filter((failure) => !/SOA: serial: [^;]*$/.test(failure))
      .filter((failure) => !(codes.has('DNS_NEEDS_NETWORK') && /got SERVFAIL|\.example\. /.test(failure)))
    expect(unexplained).toEqual([])
  })
})

describe('generateRules', () => {
  it.each(proxyCases.filter(([, file]) => wordFormat(file) === undefined))('%s', (_, { data }) => {
    const { config, cluster = [], steps = [] } = data
    let objects = afterStep(cluster, { apply: [nodeOf(config, cluster)] })
    for (const step of [{}, ...steps]) {
      objects = afterStep(objects, step)
      for (const family of familiesOf(config)) {
        // The other tests of this directory hold these two functions to the cases.
        const options = configureCase(config)(nodeOf(config, objects), family)
        const snapshot = snapshotOf(objects)
        const { ruleset, ports } = buildRuleset(snapshot, options)
        const cidrs = [...snapshot.serviceCidrs].flatMap(({ spec }) => spec.cidrs.map(parseCidr))
        const table = buildNftTable(ports, { ...options, serviceCidrs: cidrs.filter((one) => one.family === family) })
        expect(generateRules(objects, { ...options, installed: printSave(ruleset) }).text).toBe('')
        expect(generateRules(objects, { ...options, mode: 'nftables' }).text).toBe(planNftLoad(undefined, table))
      }
    }
  })
})

describe('generateNginx', async () => {
  // The daemon makes a self-signed one.
  const { cert, key } = (await makeCertificates([{ name: 'default', cn: 'default.example' }])).get('default')
  const defaultCertificate = {
    kind: 'Secret',
    metadata: { namespace: 'kubewire-test', name: 'default' },
    stringData: { 'tls.crt': cert, 'tls.key': key },
  }

  it.each(ingressCases.filter(([, { data }]) => data.requests !== undefined))('%s', async (_, file) => {
    const certificates = await makeCertificates(file.data.certificates ?? [])
    const {
      cluster = [],
      configMap = {},
      flags = [],
      requests,
      backends = [],
    } = fillPlaceholders(file.data, { certificates })
    const main = {
      kind: 'ConfigMap',
      metadata: { namespace: 'kubewire-test', name: 'ingress-config' },
      data: configMap,
    }
    const objects = [...cluster, main, defaultCertificate].map(createObjectCompleter())
    const options = { configMap: 'kubewire-test/ingress-config', ...controllerOptionsOfArgs(flags) }
    const worldOf = (options) => {
      const { files, problems } = generateNginx(objects, options)
      // The model only names the backends.
      const model = translateIngresses(snapshotOf(objects), { ...options, balancing: 'static' }).value
      return { tree: sourceTree(parseConfig(files.at(-1).content).value), model, backends, problems }
    }
    const plain = worldOf(options)
    const withDefault = worldOf({ defaultCertificate: 'kubewire-test/default', ...options })
    const lacking = plain.problems.filter(({ code, severity }) => code === 'NGX_NEEDS_MODULE' && severity === 'error')
    const probes = requests.map((given, at) => {
      const spec = fillPlaceholders(given, { certificates, n: 0 })
      const probe = simulateProbe(`requests[${at}]`, spec, plain)
      if (spec.scheme !== 'https' || probe.outcome !== 'failed') return probe
      return simulateProbe(probe.probe, spec, withDefault)
    })
    const isRedirectByBlock = plain.problems.some(({ message }) => message.includes('ssl-redirect for the name'))
    const isExplained = (failure) =>
      (lacking.length > 0 && failure.endsWith('answers 503')) ||
      (isRedirectByBlock && /^[^\n]*(?:expected|found) 30[18]/.test(failure))
    expect(failuresOf(probes).filter((failure) => !isExplained(failure))).toEqual([])
  })
})
