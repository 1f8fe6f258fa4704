// What nginx decides before it proxies a request to an Ingress: source ranges, authentication and its own answers.

import { type Ingress, type Problem, refOf } from '@kubewire/kube-model'
import type { Model } from '@kubewire/nginx-gen'
import { protectionsOf } from '@kubewire/nginx-gen/gateway'
import type { Decision } from '@kubewire/nginx-gen/internal'
import { admitsAll } from '../input/access.ts'
import { settingOf, type WebRequest } from './entrance.ts'
import { decidingHop, fails, type Hop, type Trouble, unknown } from './hop.ts'
import { nginx } from './ingress-rules.ts'
import { missing, type Scene } from './scene.ts'

/** An annotation or a key of the ConfigMap. */
interface Setting extends Pick<Trouble, 'object' | 'field'> {
  readonly value: string
}

/** A hop unless the request goes on to the backends of its rule for every client. */
export function accessHop(
  scene: Scene,
  model: Model,
  ingress: Ingress,
  decision: Decision,
  { clientIp }: WebRequest,
): Hop | undefined {
  const object = refOf(ingress)
  const { status } = decision
  if (decision.kind === 'denied' && decision.by === 'problem') {
    const what = `the controller denies the request with ${status ?? 503}`
    const hops = decision.problems.map((problem) => problemHop(scene, model, problem, what))
    return decidingHop(hops) ?? fails('route', { what, object, fix: 'see kubewire lint' })
  }
  if (decision.kind === 'proxied' && decision.isPassthrough) return undefined
  const ranges = sourceRanges(model, ingress, decision, clientIp)
  if (ranges !== undefined && clientIp === undefined)
    return unknown('route', {
      ...ranges,
      what: `access depends on the client's address (${ranges.value}), which is not known`,
      fix: 'pass it with --from ADDRESS',
    })
  const fix = 'see the steps of this hop with -v'
  switch (decision.kind) {
    case 'proxied':
    case 'redirected':
    case 'no-endpoints':
      return undefined
    case 'needs-credentials': {
      const isGlobal = decision.by === 'subrequest' && model.settings['global-auth-url']
      const place =
        annotationOf(ingress, credentialAnnotations[decision.by]) ??
        (isGlobal ? settingOf(model, 'global-auth-url') : { object })
      return unknown('route', {
        ...place,
        what: "the client's credentials decide",
        fix: 'try the request with credentials',
      })
    }
    case 'unknown':
      if (decision.by === 'content')
        return fails('route', { what: 'the controller does not proxy the request', object, fix })
      return unknown('route', {
        what:
          decision.by === 'regex'
            ? 'a regular expression of the host cannot be evaluated'
            : 'the location has no backend',
        object,
        fix,
      })
    case 'denied':
      if (decision.by === 'address')
        return fails('route', {
          object,
          ...ranges,
          what: `the controller answers 403 to ${clientIp?.text ?? 'this client'}`,
          fix: "allow the client's range",
        })
      return fails('route', {
        what: status ? `the controller itself answers ${status}` : 'the controller refuses the connection',
        object,
        fix,
      })
  }
}

const credentialAnnotations = { password: 'auth-secret', subrequest: 'auth-url', certificate: 'auth-tls-secret' }

/** The hop for a problem that denies requests or rejects an Ingress. It is certain unless other files could cure it. */
export function problemHop(scene: Scene, model: Model, problem: Problem, what: string): Hop {
  const { object, path: field, message } = problem
  if (problem.missing !== undefined)
    return missing(scene, 'route', problem.missing, { object, field, fix: `create the ${problem.missing.kind}` })
  if (problem.needsSetting !== undefined && !scene.knows('ConfigMap') && model.options.configMap === undefined)
    return unknown('route', {
      what: `${what} under its default settings`,
      object,
      field,
      message,
      fix: "add the controller's ConfigMap to the input",
    })
  // Files often hold a stand-in for credentials, or for the address of what checks them.
  const mayBeStandIn =
    problem.effect === 'denies' &&
    !scene.knows('Secret', object.namespace) &&
    Object.values(credentialAnnotations).some((name) => field === annotationField(name))
  return (mayBeStandIn ? unknown : fails)('route', { what, object, field, message, fix: 'correct the field' })
}

/** The first list of the location that keeps some clients out, and where it is set. */
function sourceRanges(
  model: Model,
  ingress: Ingress,
  { location }: Decision,
  clientIp: WebRequest['clientIp'],
): Setting | undefined {
  const { allowed, denied } = protectionsOf(model, location?.features ?? model.plain, location?.route.rulePath ?? '')
  if (allowed.length > 0 && !admitsAll(allowed, clientIp))
    return {
      ...(annotationOf(ingress, 'allowlist-source-range', 'whitelist-source-range') ??
        settingOf(model, 'whitelist-source-range')),
      value: allowed.join(','),
    }
  if (denied.length === 0) return undefined
  const key = model.settings['denylist-source-range'].length > 0 ? 'denylist-source-range' : 'block-cidrs'
  return { ...(annotationOf(ingress, 'denylist-source-range') ?? settingOf(model, key)), value: denied.join(',') }
}

const annotationField = (name: string): string => `metadata.annotations["${nginx}${name}"]`

/** The first of these annotations that the Ingress has. */
function annotationOf(ingress: Ingress, ...names: readonly string[]): Pick<Trouble, 'object' | 'field'> | undefined {
  const name = names.find((one) => ingress.metadata?.annotations?.[nginx + one] !== undefined)
  return name === undefined ? undefined : { object: refOf(ingress), field: annotationField(name) }
}
