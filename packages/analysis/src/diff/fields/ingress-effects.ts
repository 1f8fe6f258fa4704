// The backend and the settings of every path of every host, and the endpoints of each backend.

import type { ClusterSnapshot } from '@kubewire/kube-model'
import { deepEqual, groupBy, joinHostPort } from '@kubewire/kube-model'
import { backendsByName, type Model, type Server } from '@kubewire/nginx-gen'
import type { Controller } from '../../input/find-controller.ts'
import { unknownTargets } from '../../input/slices-of.ts'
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

/** A canary is attached to a backend, and shows among the settings of the paths that lead there. */
function hostFacts(model: Model, server: Server | undefined): unknown {
  const backends = backendsByName(model)
  const canaries = (server?.locations ?? []).flatMap(({ route }) => backends.get(route.backend)?.alternatives ?? [])
  return [server, canaries.map((name) => [name, backends.get(name)?.canary])]
}

/** The routes and settings of a model's hosts. */
function hostEffects(snapshot: ClusterSnapshot, model: Model): readonly Effect[] {
  return [...model.servers.flatMap(routeEffects), ...settingEffects(snapshot, model)]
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
