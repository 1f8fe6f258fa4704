// What the tests of `diff` share.
import type { KubeObject } from '@kubewire/kube-model'
import type { EffectChange } from '../diff/report/effect.ts'
import { configMap, object } from './objects.ts'

/** Each change as `subject | question | before → after`, without the namespace `default`. An absent side is `–`. */
export function told(changes: readonly EffectChange[]): readonly string[] {
  return changes.map(({ subject, question, before = '–', after = '–' }) =>
    `${subject} | ${question} | ${before} → ${after}`.replaceAll('default/', ''),
  )
}

/** The ConfigMap of the ingress controller. */
export const controllerSettings = (data: object): KubeObject =>
  configMap('ingress-nginx/ingress-nginx-controller', data)

/** A Secret; `data` is plain text. */
export function secret(key: string, data: { readonly [key: string]: string }): KubeObject {
  const encoded = Object.fromEntries(Object.entries(data).map(([name, text]) => [name, btoa(text)]))
  return object('v1 Secret', key, undefined, {}, { data: encoded })
}
