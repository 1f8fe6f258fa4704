// Snapshot → model, in one pass over everything. Deterministic; never throws for what users write.

import { type ClusterSnapshot, compareText, deepEqual, type ObjectRef, type Problem } from '@kubewire/kube-model'
import { defaultExtendedOptions, type ExtendedOptions } from '../model/extended-options.ts'
import type { Model } from '../model/model.ts'
import { defaultBackend, finishBackend } from './backends.ts'
import { indexSlices } from './endpoints.ts'
import { withGateways } from './gateway.ts'
import { modelOf, translateBase, translateHosts } from './model-parts.ts'
import { selectIngresses } from './select.ts'
import { streamServices } from './stream.ts'

/** What a translation gives. */
export interface Translation {
  readonly value: Model
  readonly problems: readonly Problem[]
  /** Ingresses of ours that are served, oldest first. */
  readonly accepted: readonly ObjectRef[]
  /** Ingresses of ours that are rejected for what they hold; a daemon may serve their last good version. */
  readonly refused: readonly ObjectRef[]
}

/** Translates one snapshot after the other. */
export interface Translator {
  translate(snapshot: ClusterSnapshot): Translation
}

/**
 * Translates the Ingresses of a cluster into the model that configuration and data plane are made of.
 *
 * One bad Ingress or annotation never affects others: it is refused, denied (503) or ignored, as its definition says.
 *
 * @param snapshot - the cluster; the main ConfigMap is the one that `options.configMap` names
 * @param options - flags; the original's defaults for what is absent
 * @returns the model, with every problem met (`NGX_*`)
 * @see ingress-nginx 1.15 internal/ingress/controller
 * @example
 * const { value: model, problems } = translateIngresses(snapshotOf(objects), { watchWithoutClass: true })
 * console.log(printConfig(renderConfig(model)))
 */
export function translateIngresses(snapshot: ClusterSnapshot, options: Partial<ExtendedOptions> = {}): Translation {
  const [namespace = '', name = ''] = (options.configMap ?? '').split('/')
  const data = name === '' ? undefined : snapshot.configMaps.get(name, namespace)?.data
  const base = translateBase(snapshot, { ...defaultExtendedOptions, ...options }, data)
  const { context, reader } = base
  const selected = selectIngresses(snapshot, context.options)
  const read = selected.value.map((ingress) => reader(ingress))
  const problems = [...base.settingProblems, ...selected.problems, ...read.flatMap((one) => one.problems)]
  const slicesOf = indexSlices(snapshot)
  const fallback = defaultBackend(context, slicesOf, problems)
  const hosts = translateHosts(
    read.filter((one) => !one.isRefused),
    base,
    { fallback, slicesOf },
    problems,
  )
  problems.push(...base.referenceProblems)
  const translation: Translation = {
    value: {
      ...modelOf(base, hosts),
      backends: [...hosts.backends.values()].map(finishBackend).sort((a, b) => compareText(a.name, b.name)),
      stream: streamServices(context, slicesOf, problems),
    },
    problems,
    accepted: hosts.ingresses.map((one) => one.ref),
    refused: [
      ...selected.problems.filter(keepsLastGood).map(({ object }) => object),
      ...read.filter((one) => one.isRefused).map((one) => one.ref),
    ],
  }
  return withGateways(translation, context, reader, slicesOf)
}

/** Whether an Ingress with this problem of selection may keep its last good version. A forbidden catch-all may not. */
export function keepsLastGood({ path }: Problem): boolean {
  return path !== 'spec.defaultBackend'
}

/**
 * Creates a translator for a stream of snapshots. It says of each snapshot what `translateIngresses` says, and servers
 * and backends that are equal to those of the model before are the same objects.
 */
export function createTranslator(options: Partial<ExtendedOptions> = {}): Translator {
  let before: Model | undefined
  const shared = <T>(now: readonly T[], old: readonly T[] = [], nameOf: (one: T) => string): readonly T[] => {
    const byName = new Map(old.map((one) => [nameOf(one), one]))
    return now.map((one) => (deepEqual(one, byName.get(nameOf(one))) ? (byName.get(nameOf(one)) as T) : one))
  }
  return {
    translate: (snapshot) => {
      const { value, ...rest } = translateIngresses(snapshot, options)
      before = {
        ...value,
        servers: shared(value.servers, before?.servers, ({ host }) => host),
        backends: shared(value.backends, before?.backends, ({ name }) => name),
      }
      return { ...rest, value: before }
    },
  }
}
