// The translation step of `generateNginx`, which turns Kubernetes objects into an nginx configuration. There are two
// ways to get the model of servers and backends: `translateInFull`, and the faster `withNewEndpoints`, which updates
// the result of the previous call if only EndpointSlices have changed.

import type { ClusterSnapshot, Problem } from '@kubewire/kube-model'
import type { ReadObjectsResult } from '@kubewire/kube-model/internal/input'
import type { Renderer } from '../generate/nginx-conf/render.ts'
import type { Translation } from '../generate/translate-cluster.ts'
import type { ControllerOptions } from '../read/flags/controller-options.ts'
import { blankAccessRuleWarnings } from './blank-access-rules.ts'
import { updateModelEndpoints } from './follow-endpoints.ts'
import { misspeltAnnotationWarnings } from './misspelt.ts'
import { prepareStockInput, type StockInput } from './read-input.ts'
import { translateForStock } from './translate-for-stock.ts'
import { weakKeyMaterialWarnings } from './weak-key-material.ts'

/** The result of translating the objects into the model of servers and backends (`translation.value`). */
interface TranslatedInput {
  /** The objects that were translated. Unusable ones have been replaced by objects that deny their requests. */
  readonly input: StockInput
  readonly translation: Translation
  /** Warnings about misspelt or blank annotations on the Ingresses that are served, and about weak keys. */
  readonly warnings: readonly Problem[]
}

/** The intermediate results that a later call of `generateNginx` reuses through its `previous` option. */
export interface CachedResult extends TranslatedInput {
  /** The options of the call, under the name that the controller has for them. */
  readonly flags: Partial<ControllerOptions>
  /** The objects that could be parsed, and the ones that could not (`unreadableInputs`). */
  readonly parsed: ReadObjectsResult
  /** The parsed objects by kind, before `prepareStockInput` adds any, such as an assumed IngressClass. */
  readonly parsedSnapshot: ClusterSnapshot
  readonly renderer: Renderer
}

/** Translates all objects, without reusing an earlier result. */
export function translateInFull(parsed: ReadObjectsResult, flags: Partial<ControllerOptions>): TranslatedInput {
  const input = prepareStockInput(parsed, flags)
  const translation = translateForStock(input.snapshot, input.flags)
  const served = translation.accepted.flatMap(
    ({ name, namespace }) => input.snapshot.ingresses.get(name, namespace) ?? [],
  )
  const prefix = translation.value.options.annotationsPrefix
  return {
    input,
    translation,
    warnings: [
      ...misspeltAnnotationWarnings(served, prefix),
      ...blankAccessRuleWarnings(served, prefix),
      ...weakKeyMaterialWarnings(translation.value, input.snapshot),
    ],
  }
}

/** The kinds for which a change needs a full translation. */
const kindsNeedingRetranslation = [
  'configMaps',
  'ingressClasses',
  'ingresses',
  'namespaces',
  'secrets',
  'services',
] as const

/**
 * Updates the previous translation if only EndpointSlices have changed. Returns `undefined` if a full translation is
 * needed.
 */
export function withNewEndpoints(
  previousResult: CachedResult,
  { unreadableInputs }: ReadObjectsResult,
  parsedSnapshot: ClusterSnapshot,
): TranslatedInput | undefined {
  if (kindsNeedingRetranslation.some((kind) => parsedSnapshot[kind] !== previousResult.parsedSnapshot[kind]))
    return undefined
  const unreadableBefore = previousResult.parsed.unreadableInputs
  if (
    unreadableInputs.length !== unreadableBefore.length ||
    unreadableInputs.some((object, index) => object !== unreadableBefore[index])
  )
    return undefined
  const model = updateModelEndpoints(previousResult.translation.value, previousResult.parsedSnapshot, parsedSnapshot)
  if (model === undefined) return undefined
  const input = {
    ...previousResult.input,
    snapshot: { ...previousResult.input.snapshot, endpointSlices: parsedSnapshot.endpointSlices },
  }
  return { input, translation: { ...previousResult.translation, value: model }, warnings: previousResult.warnings }
}
