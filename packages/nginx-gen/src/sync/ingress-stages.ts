// The stages of Ingresses: read each one, translate each group, and put the routes of those that need no server block.

import { compareText, deepEqual, type Ingress, objectKey, type Problem } from '@kubewire/kube-model'
import { errorHandling } from '../annotations/default-backend.ts'
import { serverWishes } from '../annotations/server.ts'
import { featureOf } from '../model/annotation.ts'
import { type Backend, defaultBackendName } from '../model/backend.ts'
import { oncePerObject } from '../model/once-per-object.ts'
import { catchAllHost, type Server } from '../model/server.ts'
import { areRedirectsServers, blockPatterns, coveringPatterns, isPattern, whyNoRouter } from '../routes/plan-hosts.ts'
import { routesOf } from '../routes/routing.ts'
import { finishBackend } from '../translate/backends.ts'
import type { ReadIngress } from '../translate/drafts.ts'
import { ingressHosts } from '../translate/gateway-problems.ts'
import { type Hosts, modelOf, translateHosts } from '../translate/model-parts.ts'
import { ageOf, compareIngresses } from '../translate/select.ts'
import { keepsLastGood } from '../translate/translate.ts'
import type { Stage, Table } from './graph.ts'
import { hostsOf, IngressGroups } from './ingress-groups.ts'
import { objectOf } from './inputs.ts'
import type { StageParts } from './stage-parts.ts'

/** Which hosts need nginx.conf, beyond those that do for a reason of their own. */
export interface Layout {
  /** Every host has a server block. */
  readonly isWhole: boolean
  readonly patterns: readonly string[]
  readonly areRedirectsServers: boolean
  readonly hasWildcardPassthrough: boolean
}

interface Group extends Hosts {
  /** The servers that need a block for a reason of their own. */
  readonly blocks: readonly Server[]
  /** Absent if the group is part of the frame under every layout. */
  readonly routes: ReturnType<typeof routesOf> | undefined
}

/** What later stages use. */
export interface IngressStages {
  readonly ingresses: Stage
  readonly layoutStage: Stage
  readonly groups: IngressGroups
  readonly layout: Table<Layout>
  /** Joins all groups, or those that are part of the frame. */
  hosts(which: 'all' | 'frame'): Hosts
}

/** Groups do not depend on the real default backend, which has a cell of its own. */
const fallback: Backend = {
  ...{ name: defaultBackendName, service: undefined, port: '', endpoints: [], alternatives: [] },
  ...{ balancing: { kind: 'round-robin' }, affinity: undefined, canary: undefined },
}

/** Adds the stages to the graph. */
export function addIngressStages(parts: StageParts): IngressStages {
  const { graph, outputs, settings } = parts
  const groups = new IngressGroups()
  const changed = new Map<string, ReadIngress | undefined>()
  const readings = graph.table<ReadIngress>({
    onChange: (key, _, reading) => changed.set(key, reading) && regroup.dirty.add(''),
  })
  const translated = graph.table<Group>({ onChange: (key) => place.dirty.add(key) })
  const shaping = graph.table<Group>()
  const layout = graph.table<Layout>({ isEqual: deepEqual })
  const inFrame = graph.table<Group>()

  const ingresses = graph.stage((key) => {
    const reading = readServed(key, parts)
    if (reading !== undefined) readings.put(key, reading)
  })
  const regroup = graph.stage(() => {
    for (const group of groups.update(changed)) translate.dirty.add(group)
    changed.clear()
  })
  const translate = graph.stage((key) => {
    if (groups.members(key).length === 0) return
    const group = translateGroup(groups.members(key), parts)
    translated.put(key, group)
    if (group.blocks.length > 0 || group.servers.some(({ server }) => [server.host, ...server.aliases].some(isPattern)))
      shaping.put(key, group)
  })
  const layoutStage = graph.stage(() => {
    const { model, isRouted, routingOf } = settings()
    const blocks = shaping.values().flatMap((group) => group.blocks)
    const servers = shaping.values().flatMap((group) => group.servers.map(({ server }) => server))
    const builtIn = builtInHosts().servers.map(({ server }) => server)
    layout.put('', {
      isWhole:
        !isRouted ||
        whyNoRouter(model) !== undefined ||
        blocks.some(({ host }) => host === catchAllHost) ||
        builtIn.some((server) => routingOf(model).lookAt(server).reason !== undefined),
      patterns: blockPatterns(servers, blocks).toSorted(),
      areRedirectsServers: areRedirectsServers(model, blocks),
      hasWildcardPassthrough: servers.some(({ host, passthrough }) => passthrough !== undefined && isPattern(host)),
    })
  })
  const coverageOf = oncePerObject(({ patterns }: Layout) => coveringPatterns(patterns))
  const place = graph.stage((key) => {
    const [group] = translated.peek(key)
    const current = group && layout.get('')
    if (group === undefined || current === undefined) return
    const isInFrame =
      current.isWhole ||
      current.hasWildcardPassthrough ||
      (current.areRedirectsServers && group.redirects.length > 0) ||
      group.servers.some(({ server }) => coverageOf(current)(server) !== undefined)
    if (isInFrame || group.routes === undefined) inFrame.put(key, group)
    else outputs.putRoutes(group.routes.table, group.routes.used.values())
  })

  const builtInHosts = (): Hosts => translateHosts([], settings(), { fallback, slicesOf: () => [] }, [])
  const hosts = (which: 'all' | 'frame'): Hosts => {
    const all = (which === 'all' ? translated : inFrame).values()
    const servers = all.flatMap((group) => group.servers)
    if (!servers.some(({ server }) => server.host === catchAllHost)) servers.push(...builtInHosts().servers)
    return {
      ingresses: all.flatMap((group) => group.ingresses).sort(byAge),
      servers: servers.sort((a, b) => compareText(a.server.host, b.server.host)),
      redirects: all.flatMap((group) => group.redirects).sort((a, b) => compareText(a.redirect.to, b.redirect.to)),
    }
  }
  return { ingresses, layoutStage, groups, layout, hosts }
}

function byAge(a: ReadIngress, b: ReadIngress): number {
  return compareIngresses(a.ingress, b.ingress)
}

/** Reads an Ingress, or its last good version if it is rejected, quarantined or waiting for a certificate. */
function readServed(key: string, { view, quarantine, outputs, settings }: StageParts): ReadIngress | undefined {
  const { context, reader, isSelected } = settings()
  const wanted = objectOf(view.snapshot().ingresses, key)
  const quarantined = quarantine.ofIngress(key, wanted)
  if (wanted === undefined) return undefined
  const problems: Problem[] = []
  const isWaiting = ({ metadata, spec }: Ingress): boolean =>
    (spec?.tls ?? []).filter(({ secretName = '' }) => {
      context.snapshot.secrets.get(secretName, metadata?.namespace)
      return view.unreadSecrets().has(objectKey(metadata?.namespace, secretName))
    }).length > 0
  let reading = quarantined === undefined && isSelected(wanted, problems) ? reader(wanted) : undefined
  const needsLastGood =
    quarantined?.servesLastGood ??
    (reading === undefined ? problems.some(keepsLastGood) : reading.isRefused || isWaiting(wanted))
  outputs.putProblems([...problems, ...(reading?.problems ?? [])])
  if (needsLastGood) {
    const good = quarantine.lastGoodOf(wanted, context)
    reading = good !== undefined && isSelected(good, []) ? reader(good, true) : undefined
  }
  if (reading === undefined || reading.isRefused) return undefined
  outputs.served.put(key, { ingress: reading.ingress, wanted })
  return reading
}

function translateGroup(members: readonly ReadIngress[], { outputs, settings }: StageParts): Group {
  const base = settings()
  // Otherwise an endpoint change recomputes only the backend.
  const hasEndpoints = members.some(
    ({ features }) =>
      featureOf(features, errorHandling).service !== undefined || featureOf(features, serverWishes).passthrough,
  )
  const problems: Problem[] = []
  const slicesOf = hasEndpoints ? base.slicesOf : () => []
  const { backends, ingresses, redirects, ...all } = translateHosts(
    members.toSorted(byAge),
    base,
    { fallback, slicesOf },
    problems,
  )
  const hasCatchAll = members.some((one) => hostsOf(one).includes(catchAllHost))
  const servers = all.servers.filter(({ server }) => hasCatchAll || server.host !== catchAllHost)
  const model = modelOf(base, { ingresses, servers, redirects })
  outputs.putProblems(problems)
  outputs.putResources(model)
  for (const [name, draft] of backends) {
    const origin = draft.origin && { isClaim: draft.origin.isClaim, ...ageOf(draft.origin.ingress) }
    if (name !== defaultBackendName) outputs.claims.put(name, { backend: finishBackend(draft), origin, hasEndpoints })
  }
  for (const [host, owner] of ingressHosts(model)) outputs.hosts.put(host, owner)
  for (const { route, field } of model.servers.flatMap(({ locations }) => locations))
    if (route.match === 'regex' && route.ingress !== undefined)
      outputs.patterns.put(`^${route.path}`, {
        ingress: { key: objectKey(route.ingress.namespace, route.ingress.name), field },
      })
  if (!base.isRouted) return { ingresses, servers, redirects, blocks: [], routes: undefined }
  const routing = base.routingOf(model)
  const blocks = model.servers.filter((server) => routing.lookAt(server).reason !== undefined)
  const isInFrame =
    hasCatchAll ||
    blocks.length + model.streamSnippets.length > 0 ||
    model.servers.some(({ passthrough }) => passthrough)
  return {
    ingresses,
    servers,
    redirects,
    blocks,
    routes: isInFrame ? undefined : routesOf(model.servers, model.wwwRedirects, routing),
  }
}
