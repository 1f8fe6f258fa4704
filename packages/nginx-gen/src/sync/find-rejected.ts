// Finds what nginx rejects, by testing configurations of parts of the cluster.

import { type Ingress, keyOf, type ObjectKey } from '@kubewire/kube-model'
import { findRejectedObjects } from '../gateway/rejected.ts'
import { collectionOf } from '../quarantine/collection-of.ts'
import { frozenSnapshot } from '../quarantine/frozen-snapshot.ts'
import type { Rejection } from '../quarantine/isolate.ts'
import { withoutLeftOut } from '../quarantine/left-out-settings.ts'
import { recoverState } from '../quarantine/recover.ts'
import { createStateRenderer, isSameIngress, type WantedState } from '../quarantine/render-state.ts'
import type { Pipeline } from './pipeline.ts'
import type { Quarantined } from './quarantine.ts'

/** Runs `nginx -t`; `undefined` if nginx accepts the configuration. */
export type ConfigTest = (candidate: Pick<WantedState, 'text' | 'files'>) => Promise<Rejection | undefined>

/** The entry that quarantines the served version of an Ingress. If that is the last good one, none is served. */
export function quarantinedIngress(
  { outputs, quarantine }: Pipeline,
  key: string,
  reason: string,
): readonly Quarantined[] {
  const served = outputs.served.get(key)
  if (served === undefined) return []
  const good = quarantine.lastGood.ingresses.get(key)
  const servesLastGood = good !== undefined && served.ingress === served.wanted && !isSameIngress(good, served.ingress)
  return [{ kind: 'ingress', key, reason, ingress: served.wanted, servesLastGood }]
}

/** What to quarantine; nothing if nginx accepts the Ingresses, Gateways and settings of the pipeline. */
export async function findRejected(
  pipeline: Pipeline,
  test: ConfigTest,
  parallelTests: number,
): Promise<readonly Quarantined[]> {
  const { quarantine, options } = pipeline
  const { lastGood } = quarantine
  const served = pipeline.outputs.served.values().map(({ ingress }) => ingress)
  const isAccepted = (one: Ingress): boolean => isSameIngress(lastGood.ingresses.get(keyOf(one)) ?? {}, one)
  const renderer = createStateRenderer({ ...options, resolve: () => [] })
  const configMap = options.options.configMap as ObjectKey | undefined
  const frozen = frozenSnapshot(pipeline.view.snapshot())
  const leftOut = new Map(quarantine.list('setting').map(({ key, value }) => [key, value]))
  const render = (ingresses: readonly Ingress[], rejected: Record<string, string> = {}): WantedState => {
    const known = Object.fromEntries(quarantine.list('content').map(({ key, reason }) => [key, reason]))
    const { gateway } = options.options
    renderer.configure({ gateway: gateway && { ...gateway, rejected: { ...known, ...rejected } } })
    const snapshot = withoutLeftOut(
      { ...frozen, ingresses: collectionOf(ingresses) },
      configMap,
      leftOut,
      lastGood.settings,
    )
    return renderer.render(snapshot, () => 'serve')
  }
  renderer.extend(pipeline.extension)
  const bare = render([])
  const accepted = new Map(served.filter(isAccepted).map((one) => [keyOf(one), one]))
  renderer.accept({ ...bare, served: accepted, classes: [], settingTexts: lastGood.settings })
  const contents = bare.model.gateway
    ? await findRejectedObjects(bare.model.gateway, (more) => test(render([], more)))
    : {}
  const found: Quarantined[] = Object.entries(contents).map(([key, reason]) => ({ kind: 'content', key, reason }))
  // The cause is rarely among the accepted Ingresses. Those with snippets may define variables that others read.
  const likely = served.filter(
    (one, at) =>
      at === 0 ||
      !isAccepted(one) ||
      Object.keys(one.metadata?.annotations ?? {}).some((name) => name.endsWith('-snippet')),
  )
  for (const ingresses of likely.length < served.length ? [likely, served] : [served]) {
    if (found.length > 0) break
    const state = render(ingresses)
    const rejection = await test(state)
    if (rejection === undefined) continue
    const dropped = new Set<string>()
    await recoverState(
      {
        ...{ renderer, configMap, leftOut, parallelTests, test },
        snapshot: { ...frozen, ingresses: collectionOf(ingresses) },
        fateOf: (one) => (dropped.has(keyOf(one)) ? 'drop' : 'serve'),
        quarantine: (one, _, { message }) =>
          dropped.add(keyOf(one)) && found.push(...quarantinedIngress(pipeline, keyOf(one), message)),
        onSetting: (key, { message }) =>
          found.push({ kind: 'setting', key, value: leftOut.get(key) ?? '', reason: message }),
      },
      state,
      rejection,
    )
  }
  lastGood.settings = renderer.goodSettings
  return found
}
