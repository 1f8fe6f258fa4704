// Helpers that the tests of `diff` share.
import type { KubeObject } from '@kubewire/kube-model'
import type { EffectChange } from '../diff/report/effect.ts'
import { configMap, object } from './objects.ts'

/**
 * Formats each change as `subject | question | before → after`, omitting the namespace `default`. A missing side is
 * printed as `–`.
 */
export function summarizeChanges(changes: readonly EffectChange[]): readonly string[] {
  return changes.map(({ subject, question, before = '–', after = '–' }) =>
    `${subject} | ${question} | ${before} → ${after}`.replaceAll('default/', ''),
  )
}

/** Builds the ingress controller's ConfigMap. */
export const controllerSettings = (data: object): KubeObject =>
  configMap('ingress-nginx/ingress-nginx-controller', data)

/** Builds a Secret, and base64-encodes the plain text in `data`. */
export function secret(key: string, data: { readonly [key: string]: string }): KubeObject {
  const encoded = Object.fromEntries(Object.entries(data).map(([name, text]) => [name, btoa(text)]))
  return object('v1 Secret', key, undefined, {}, { data: encoded })
}
