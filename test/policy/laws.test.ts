// What must hold for every input, on seeded clusters with policies, TLS and broken annotations.
import { diff, readManifests } from '@kubewire/analysis'
import { explainAnyPath, explainVerdict } from '@kubewire/analysis/internal'
import { expect, it } from 'vitest'
import { forSeeds } from './for-seeds.ts'
import { object, policy, seededAttempt, seededCluster } from './referee-cluster.ts'

const timeout = 180_000 + 1000 * Number(process.env.KUBEWIRE_FUZZ_SECONDS ?? 0)
const read = (objects) => readManifests(objects.map((one) => JSON.stringify(one)).join('\n'))

function policyIn(random, namespace) {
  const from = random.pick([
    [{ podSelector: { matchLabels: { app: 'toolbox' } } }],
    [{ namespaceSelector: {} }],
    [{ ipBlock: { cidr: '192.0.2.0/24' } }],
    [],
  ])
  const ports = random.some([{ port: 8080 }, { port: 'web' }, { port: 9000 }, { port: 53, protocol: 'UDP' }], 0.5)
  return random.chance(0.2)
    ? policy('tea/out', 'toolbox', { policyTypes: ['Egress'], egress: [{ ports }] })
    : policy(`${namespace}/in`, random.pick(['', 'a', 'b']), { ingress: [{ from, ports }] })
}

function generate(random) {
  const withTls = (one) =>
    one.kind === 'Ingress' && random.chance(0.3)
      ? {
          ...one,
          spec: { ...one.spec, tls: [{ hosts: one.spec.rules.flatMap(({ host }) => host ?? []), secretName: 'tls' }] },
        }
      : one
  const policies = random.some(['tea', 'milk', 'cups'], 0.6).map((namespace) => policyIn(random, namespace))
  const objects = [
    ...new Map([...seededCluster(random).map(withTls), ...policies].map((one) => [idOf(one), one])).values(),
  ]
  const questions = Array.from({ length: 40 }, () => seededAttempt(random, objects)).map(
    ({ question, headers: { host, ...headers }, path }) =>
      host === undefined
        ? question
        : {
            from: random.pick([question.from, '']),
            to: `${random.pick(['http', 'https'])}://${host}${path}`,
            headers: Object.entries(headers).map((pair) => pair.join(': ')),
          },
  )
  return { objects, questions, options: { isComplete: random.chance(0.5) } }
}

const idOf = ({ kind, metadata }) => `${kind} ${metadata.namespace}/${metadata.name}`

async function verdicts(input, questions, options) {
  const all = []
  for (const question of questions) all.push((await explainVerdict(input, question, options)).verdict)
  return all
}

// In the order of the old names, and with words that messages have too.
const newNames = {
  cups: 'asterisk-snippet',
  milk: 'endpoint-service',
  tea: 'portal',
  main: 'does-not-exist',
  next: 'unknown',
  absent: 'support',
  gone: 'referencegrant',
}
const renamed = (value) =>
  JSON.parse(JSON.stringify(value).replaceAll(/\b(?:cups|milk|tea|main|next|absent|gone)\b/g, (name) => newNames[name]))

it('names, the order of documents and an unrelated namespace change no verdict', { timeout }, () =>
  forSeeds(async (random) => {
    const { objects, questions, options } = generate(random)
    const wanted = await verdicts(read(objects), questions, options)
    const shuffled = objects
      .map((one) => [random.next(), one])
      .sort(([a], [b]) => a - b)
      .map(([, one]) => one)
    const unrelated = JSON.parse(
      JSON.stringify(generate(random).objects.filter(({ metadata }) => metadata.namespace === 'milk'))
        .replaceAll('milk', 'far')
        .replaceAll('10.244.2.', '10.244.3.')
        .replaceAll('203.0.113.', '203.0.113.1')
        .replaceAll('"nodePort":31', '"nodePort":32'),
    )
    const labelled = (all) => all.map((verdict, at) => `${questions[at].from} ${questions[at].to} ${verdict}`)
    for (const [name, changed, asked] of [
      ['renamed', renamed(objects), renamed(questions)],
      ['reordered', shuffled, questions],
      ['extended', [...objects, object('v1 Namespace', undefined, 'far'), ...unrelated], questions],
    ])
      expect(labelled(await verdicts(read(changed), asked, options)), name).toEqual(labelled(wanted))
  }),
)

/** One object removed, edited, or replaced by its namesake in another cluster. */
function changedCluster(random, objects) {
  const kind = random.pick(['Pod', 'Service', 'Ingress', 'Ingress', 'HTTPRoute', 'NetworkPolicy'])
  const other = generate(random).objects
  const chosen = random.pick(
    [...objects, ...other].filter((one) => one.kind === kind || one.metadata.name === 'toolbox'),
  )
  const rest = objects.filter((one) => idOf(one) !== idOf(chosen))
  if (chosen.metadata.name === 'toolbox')
    return [
      ...rest,
      {
        ...chosen,
        spec: {
          ...chosen.spec,
          ...random.pick([{ dnsPolicy: 'Default' }, { dnsConfig: { options: [{ name: 'ndots', value: '0' }] } }]),
        },
      },
    ]
  if (other.includes(chosen)) return [...rest, chosen]
  return random.chance(0.5) ? rest : [...rest, JSON.parse(JSON.stringify(chosen).replace(/:(?:9000|80)\b/, ':82'))]
}

it('diff reports every verdict that changes, and cuts only what explain does', { timeout }, () =>
  forSeeds(async (random) => {
    const { objects, questions, options } = generate(random)
    const before = read(objects)
    const was = await verdicts(before, questions, options)
    for (let round = 0; round < 3; round++) {
      const after = read(changedCluster(random, objects))
      const result = diff(before, after)
      if (!result.hasChanges) expect(await verdicts(after, questions, options)).toEqual(was)
      for (const change of result.cut) {
        const question = questionOf(change)
        if (question === undefined) continue
        const { verdict, summary } = await explainVerdict(after, question, { isComplete: true })
        expect(['fails', 'partly'], `${JSON.stringify(change)}\n${summary}`).toContain(verdict)
      }
    }
  }),
)

/** The connection of an entry. Those of a range of clients or of a way in that no longer has an address name none. */
function questionOf({ subject, question, url, after, witness }) {
  const [kind, key] = subject.split(' ')
  // A URL that is cut at only one of its addresses has no command.
  if (url !== undefined) return after === undefined && witness.command ? { to: url } : undefined
  if (kind === 'host') return { to: question.split(' ')[0], headers: question.split(', ').slice(1) }
  if (kind === 'Pod' || subject === 'cluster DNS') return { from: 'pod/tea/toolbox', to: 'a.tea.svc:80' }
  const [, port, client = 'tea/toolbox'] = /^TCP (\d+)(?:$| from Pod ([^ ,]+))/.exec(question) ?? []
  return kind === 'Service' && port ? { from: `pod/${client}`, to: `svc/${key}:${port}` } : undefined
}

it('no Service that a connection reaches is isolated', { timeout }, () =>
  forSeeds(async (random) => {
    const { objects, questions, options } = generate(random)
    const input = read(objects)
    for (const question of questions) {
      const { summary, backends } = await explainVerdict(input, question, options)
      for (const { service } of backends.slice(0, 1))
        expect(
          explainAnyPath(input, { from: question.from, to: `svc/${service.namespace}/${service.name}` }, options)
            .verdict,
          summary,
        ).not.toBe('fails')
    }
  }),
)
