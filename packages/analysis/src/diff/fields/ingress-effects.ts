// Who serves requests, and with which settings: every path of every host, over HTTP and, where the host has TLS, HTTPS.

import type { ClusterSnapshot } from '@kubewire/kube-model'
import { deepEqual, groupBy, joinHostPort } from '@kubewire/kube-model'
import { backendsByName, type Model, type Server } from '@kubewire/nginx-gen'
import { askIngresses } from '@kubewire/nginx-gen/internal'
import type { Controller } from '../../input/find-controller.ts'
import { unknownTargets } from '../../input/slices-of.ts'
import { printAnswer } from '../../layers/ask-request.ts'
import { explainDataPlane } from '../../layers/ingress-backend.ts'
import type { Effect } from '../report/effect.ts'
import { diffEffects, type EffectChange, leafEffects } from '../report/effect.ts'
import { settingEffects } from './setting-effects.ts'

/** Compares the models; hosts that are the same in both are not looked at further. */
export function ingressChanges(before: Controller, after: Controller): readonly EffectChange[] {
  return diffEffects(effectsAgainst(before, after), effectsAgainst(after, before))
}

function effectsAgainst(
  { snapshot, translation: { value: model } }: Controller,
  { translation: { value: other } }: Controller,
): readonly Effect[] {
  const twins = new Map(other.servers.map((server) => [server.host, server]))
  const changed = model.servers.filter(
    (server) => !deepEqual(hostFacts(model, server), hostFacts(other, twins.get(server.host))),
  )
  // A backend that comes or goes shows in the route or setting that names it.
  const kept = model.backends.filter(({ name }) => backendsByName(other).has(name))
  return [
    ...hostEffects(snapshot, { ...model, servers: changed }),
    ...kept.flatMap(({ name, endpoints, service, port: _inTheName, servicePort: _likewise, ...rest }) =>
      leafEffects(`backend ${name}`, {
        ...rest,
        endpoints: endpoints.map(({ address, port }) => joinHostPort(address, port)).sort(),
        ...unknownTargets(snapshot, service && snapshot.services.get(service.name, service.namespace)),
      }),
    ),
  ]
}

function hostFacts(model: Model, server: Server | undefined): unknown {
  const backends = backendsByName(model)
  const names = (server?.locations ?? []).flatMap(({ route }) => [
    route.backend,
    ...(backends.get(route.backend)?.alternatives ?? []),
  ])
  return [server, names.map((name) => backends.get(name))]
}

/** The routes and settings of a model's hosts, and a sample request for each scheme and path. */
function hostEffects(snapshot: ClusterSnapshot, model: Model): readonly Effect[] {
  return [...model.servers.flatMap(routeEffects), ...requestEffects(model), ...settingEffects(snapshot, model)]
}

function routeEffects({ host, locations }: Server): readonly Effect[] {
  const routes = locations.map(({ route }) => route)
  return [...groupBy(routes, ({ rulePath }) => rulePath)].map(([place, ofPath]) => ({
    subject: `host ${host}`,
    place,
    question: 'backend',
    answer: [...groupBy(ofPath, ({ backend }) => backend)]
      .map(([backend, own]) => `${backend} (${own.map(({ match, path }) => `${match} ${path}`).join(', ')})`)
      .join(', '),
  }))
}

function requestEffects(model: Model): readonly Effect[] {
  return model.servers.flatMap(({ host, locations }) => {
    const schemes = Object.hasOwn(model.tls.hosts, host) ? (['http', 'https'] as const) : (['http'] as const)
    const name = host === '_' ? 'unknown.example.org' : host.replace(/^\*/, 'any')
    const paths = new Set(locations.flatMap(({ route }) => examplesOf(route.rulePath, route.match)))
    return schemes.flatMap((scheme) =>
      [...paths].map((path): Effect => {
        const request = { scheme, host: name, path }
        const { trace, decision } = askIngresses(model, request)
        const { backends: serving } = decision
        // The certificate is that of the host, whatever the path.
        const behind = explainDataPlane(model, serving, { ...request, scheme: 'http' })
        return {
          subject: `host ${host}`,
          question: `GET ${scheme}://${name}${path}`,
          answer: [
            printAnswer(model, trace.outcome, serving),
            ...behind.map(({ where, what }) => `${where}: ${what}`),
          ].join('; '),
        }
      }),
    )
  })
}

/** Request paths that a rule's path is about: itself, and something below a prefix; of an expression its plain start. */
function examplesOf(path: string, match: Model['servers'][number]['locations'][number]['route']['match']): string[] {
  if (match === 'exact') return [path]
  if (match === 'prefix') return [path, `${path.replace(/\/$/, '')}/below`]
  const [plain = '/'] = /^\/[\w/.-]*/.exec(path) ?? []
  return [plain, `${plain.replace(/\/$/, '')}/below`]
}
