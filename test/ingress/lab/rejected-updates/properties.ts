// What must hold while an update of an Ingress is rejected. The oracle is two healthy controllers: one with the objects
// before the update, and one with the unspoiled update.

import { isDeepStrictEqual } from 'node:util'
import { snapshotOf } from '@kubewire/kube-model'
import { simulateIngressesOnly, translateCluster } from '@kubewire/nginx-gen/internal'
import { controllerOptions, startController } from '../in-memory-controller.ts'
import { requests, teams, testConfig } from './cases.ts'

/**
 * Returns the response to each request. Its `answer` is the team whose backend it reaches, `refused`, `redirect`,
 * `healthy` or `not found`. `certificate` is the team whose certificate is served.
 */
function simulateResponses(model, isNeeded = () => true) {
  const certificates = new Map(model.tls.certificates.map(({ id, secret }) => [id, secret.namespace]))
  return requests.map((request) => {
    if (!isNeeded(request)) return undefined
    const { decision } = simulateIngressesOnly(model, request)
    const id = model.tls.hosts[request.host] ?? model.tls.hosts[request.host.replace(/^[^.]+/, '*')]
    const certificate = request.scheme === 'https' ? certificates.get(id) : undefined
    return { answer: answerOf(decision), status: decision.status, certificate }
  })
}

function answerOf({ kind, by, status, receivingBackends }) {
  if (kind === 'proxied') return receivingBackends[0].backend.service.namespace
  if (kind === 'redirected') return 'redirect'
  if (kind === 'unknown' || kind === 'no-endpoints') throw new Error(`expected a decided outcome, got ${kind} ${by}`)
  // The status assumes that the client has credentials.
  if (status === 200 && kind !== 'needs-credentials') return 'healthy'
  return by === 'no-rule' ? 'not found' : 'refused'
}

const isHealthProbe = ({ scheme, host, path }) => scheme === 'http' && host === 'other.test' && path === '/healthz'

/** Runs a case on in-memory controllers, and returns the responses in each state. */
export async function simulateCase(generated, fixed) {
  const start = (state) => startController([...fixed, ...generated[state]], { testConfig })
  const known = []
  const responsesOf = ({ pipeline, reports }, isNeeded) => {
    const failure = reports.find(({ kind }) => kind === 'failed')
    if (failure !== undefined) throw failure.error
    const model = pipeline.model()
    const responses =
      known.find(([other]) => isDeepStrictEqual(other, model))?.[1] ?? simulateResponses(model, isNeeded)
    known.push([model, responses])
    return responses
  }
  const controller = await start('before')
  const moveTo = async (state) => {
    await controller.replace([...fixed, ...generated[state]])
    return responsesOf(controller)
  }
  const before = responsesOf(controller)
  const after = responsesOf(await start('after'))
  const meanwhile = await moveTo('spoiled')
  const versionIn = ({ pipeline }) => pipeline.outputs.ingressesToTranslate.get(`${generated.team}/site`)?.version
  const version = versionIn(controller)
  // Nothing may be lost when the controller chooses a version again.
  const later = await moveTo('spoiled')
  const repaired = await moveTo(generated.repair)
  const restarted = await start('spoiled')
  const newPod = responsesOf(
    restarted,
    generated.losesHostSettings || generated.mayLoseHostSettings ? undefined : isHealthProbe,
  )
  return { version, versionInNewPod: versionIn(restarted), before, meanwhile, later, repaired, after, newPod }
}

/** Returns a function that gives the host of a request's server, and the team whose path it has. */
function createRouteFinder(objects) {
  const { value: model } = translateCluster(snapshotOf(objects), controllerOptions)
  const found = new Map()
  return ({ host, path }) => {
    if (!found.has(host + path)) {
      const { server, location } = simulateIngressesOnly(model, { host, path, scheme: 'https' }).decision
      const team = location?.isDefaultBackend ? undefined : location?.route.ingress?.namespace
      found.set(host + path, { team, host: server?.host === '_' ? '' : server?.host })
    }
    return found.get(host + path)
  }
}

/** Returns one line for each violated property, with its first request. */
export function findViolations(generated, fixed, responses) {
  const { team, addsProtection, losesHostSettings, closedHosts, closedPrefix, mayMoveAppRoot } = generated
  const isStayingAlias = ({ host }) =>
    generated.stayingAliases.some((alias) => [host, host.replace(/^[^.]+/, '*')].includes(alias))
  const [routeBefore, routeAfter] = [generated.routingBefore, generated.routingAfter].map((objects) =>
    createRouteFinder([...fixed, ...objects]),
  )
  const violations = new Map()
  // nginx never sees a snippet that loses to that of an older Ingress.
  if (responses.version === 'wanted') return []
  for (const [at, request] of requests.entries()) {
    const { version: _, versionInNewPod, ...states } = responses
    const seen = Object.fromEntries(Object.entries(states).map(([state, all]) => [state, all[at]]))
    const { before, meanwhile, after, newPod } = seen
    const check = (property, holds) => {
      if (!holds && !violations.has(property)) violations.set(property, JSON.stringify({ request, ...seen }))
    }
    const isSame = (a, b) => a.answer === b.answer && a.status === b.status && a.certificate === b.certificate
    check(
      'a corrected or reverted update gives the responses of the oracle',
      isSame(seen.repaired, seen[generated.repair]),
    )
    check('the responses are stable', isSame(seen.later, meanwhile))
    if (isHealthProbe(request)) {
      const wasHealthy = before.answer === 'healthy' && after.answer === 'healthy'
      const isOpen = ({ answer, status }) => (wasHealthy ? answer !== 'refused' : status !== 503)
      check('the health path stays open', isOpen(meanwhile) && (versionInNewPod === undefined || isOpen(newPod)))
    }
    if (!losesHostSettings && before.answer === 'refused' && after.answer === 'refused')
      check('what both versions deny is not served', !teams.includes(meanwhile.answer))
    if (generated.mayLoseHostSettings && responses.version !== 'last-good' && isSame(meanwhile, newPod)) continue
    if (losesHostSettings) {
      check('without usable host settings, the responses are those of a new Pod', isSame(meanwhile, newPod))
      continue
    }
    if (addsProtection && after.answer === 'refused' && teams.includes(meanwhile.answer))
      check(
        'nothing opens',
        routeAfter(request).team !== team ||
          (isStayingAlias(request) && meanwhile.answer === before.answer && meanwhile.answer !== team),
      )
    if (!addsProtection && !generated.mayAddProtection)
      check('without a new protection, the last good version stays', responses.version === 'last-good')

    const keepsCertificate = [before.certificate, after.certificate].includes(meanwhile.certificate)
    if (before.answer !== after.answer || (meanwhile.answer === before.answer && keepsCertificate)) continue
    const route = routeAfter(request)
    if (route.team === undefined || route.team === team || route.team !== routeBefore(request).team) continue
    if (mayMoveAppRoot && request.path === '/' && [before.status, meanwhile.status].includes(302)) continue
    // A redirect to HTTPS may come before the check.
    if (before.answer === 'refused' && meanwhile.status === 308) continue
    const hasMoved = route.host !== routeBefore(request).host
    const isOwnPath = generated.pathsOnMovedAliases.some((path) => request.path.startsWith(path))
    if (hasMoved && isOwnPath && meanwhile.status === 503) continue
    const servers = isStayingAlias(request) ? [route.host, routeBefore(request).host] : [route.host]
    const mayClose =
      servers.some((host) => closedHosts.includes(host)) || (closedPrefix && request.path.startsWith(closedPrefix))
    if (mayClose && ['refused', 'healthy'].includes(meanwhile.answer)) continue
    check(
      before.answer === 'refused' ? 'nothing else opens' : 'nothing else closes',
      meanwhile.answer === before.answer,
    )
    check('other paths keep their certificate', keepsCertificate)
  }
  return [...violations].map(([property, details]) => `${property}: ${details}`)
}
