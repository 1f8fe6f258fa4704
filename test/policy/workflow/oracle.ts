// Decides with `explain` which connections a change starts or stops. It reads all objects as one complete cluster, and
// uses none of the samples or comparisons of `diff`.

import { ArgumentError, type Input, type Question, readManifests } from '@kubewire/analysis'
import { explainVerdict } from '@kubewire/analysis/internal'
import { type Fields, namespaceOf, textAt, valuesAt } from '../../releases/fields.ts'

const textsAt = (value: unknown, path: string, fallback: string): readonly string[] =>
  valuesAt(value, path).length > 0 ? valuesAt(value, path).map(String) : [fallback]

function urls(hosts: readonly string[], paths: readonly string[]): readonly string[] {
  return hosts.flatMap((host) =>
    paths.flatMap((path) => ['http', 'https'].map((scheme) => `${scheme}://${host.replace('*', 'any')}${path}`)),
  )
}

function urlsOf(object: Fields): readonly string[] {
  const rules = valuesAt(object, 'spec.rules')
  const anyHost = 'any.example.com'
  switch (object['kind']) {
    case 'Ingress':
      return rules.flatMap((rule) => urls(textsAt(rule, 'host', anyHost), textsAt(rule, 'http.paths.path', '/')))
    case 'HTTPRoute':
    case 'GRPCRoute':
      return rules.flatMap((rule) =>
        urls(textsAt(object, 'spec.hostnames', anyHost), textsAt(rule, 'matches.path.value', '/')),
      )
    case 'Gateway':
      return valuesAt(object, 'spec.listeners').flatMap((listener) =>
        textAt(listener, 'protocol') === 'TCP' ? `${anyHost}:${textAt(listener, 'port')}` : [],
      )
    default:
      return []
  }
}

/** Returns the connections from outside to each URL, and from each workload to each Service port. */
function connectionsOf(objects: readonly Fields[]): readonly Question[] {
  const ofKinds = (...kinds: string[]): readonly Fields[] =>
    objects.filter((one) => kinds.includes(textAt(one, 'kind')))
  const clients = ofKinds('Deployment', 'StatefulSet', 'DaemonSet').map(
    (one) => `${textAt(one, 'kind').toLowerCase()}/${namespaceOf(one)}/${textAt(one, 'metadata.name')}`,
  )
  const ports = ofKinds('Service').flatMap((one) =>
    valuesAt(one, 'spec.ports.port').map((port) => `${textAt(one, 'metadata.name')}.${namespaceOf(one)}:${port}`),
  )
  return [
    ...[...new Set(objects.flatMap(urlsOf))].map((to) => ({ from: '198.51.100.7', to, credentials: ['all'] })),
    ...clients.flatMap((from) => ports.map((to) => ({ from, to }))),
  ]
}

async function reaches(input: Input, question: Question): Promise<boolean> {
  try {
    return (await explainVerdict(input, question, { isComplete: true })).verdict === 'reaches'
  } catch (error) {
    if (error instanceof ArgumentError) return false
    throw error
  }
}

const read = (objects: readonly Fields[]): Input =>
  readManifests(objects.map((one) => JSON.stringify(one)).join('\n---\n'))

export async function createOracle(objects: readonly Fields[]) {
  const input = read(objects)
  const connections: { question: Question; works: boolean }[] = []
  for (const question of connectionsOf(objects)) connections.push({ question, works: await reaches(input, question) })
  return {
    /** The URLs that work before the change. */
    workingUrls: connections
      .filter(({ question, works }) => works && question.credentials)
      .map((one) => one.question.to),
    /** Describes a connection that starts or stops reaching. A URL is an end that always exists. */
    async findChangedConnection(changedObjects: readonly Fields[]): Promise<string | undefined> {
      const changed = read(changedObjects)
      const remaining = new Set(connectionsOf(changedObjects).map(({ from, to }) => `${from} ${to}`))
      for (const { question, works } of connections) {
        const { from, to, credentials } = question
        const hasBothEnds = credentials !== undefined || remaining.has(`${from} ${to}`)
        if (hasBothEnds && (await reaches(changed, question)) !== works)
          return `${from} → ${to} ${works ? 'stops' : 'starts'} reaching`
      }
      return undefined
    },
  }
}
