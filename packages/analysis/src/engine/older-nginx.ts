// Older releases of ingress-nginx accept what the current defaults reject.
// Source: the changelogs of ingress-nginx 1.9.0 and 1.12.0.
import { type ConfigMap, snapshotOf } from '@kubewire/kube-model'
import { type Controller, findController } from '../input/find-controller.ts'
import { oncePer } from '../input/knows.ts'
import type { KnownPod } from '../input/pod-index.ts'
import type { Scene } from './scene.ts'

/** Each with the minor version of 1.x that changed it. */
const formerDefaults = [
  ['allow-snippet-annotations', 'true', 9],
  ['annotations-risk-level', 'Critical', 12],
] as const

/** By the number of former defaults that apply. */
const olderOf = oncePer((_: Controller) => new Map<number, Controller>())

/** The controller with the defaults of the release that its Pods run. */
export function withOwnDefaults(
  { input, notes }: Scene,
  controller: Controller,
  pods: readonly KnownPod[],
): Controller {
  const [, major, minor] =
    /ingress-nginx\/controller[\w-]*:v?([01])\.(\d+)/.exec(JSON.stringify(pods[0]?.spec) ?? '') ?? []
  const defaults = formerDefaults.filter(([, , until]) => major === '0' || Number(minor) < until)
  if (defaults.length === 0) return controller
  notes.add(`the controller is ingress-nginx ${major}.${minor}, so its defaults for snippets apply`)
  const known = olderOf(controller).get(defaults.length)
  if (known !== undefined) return known
  const { configMap = 'ingress-nginx/ingress-nginx-controller' } = controller.options
  const [namespace = '', name = ''] = configMap.split('/')
  const data = { ...Object.fromEntries(defaults), ...input.snapshot.configMaps.get(name, namespace)?.data }
  const settings: ConfigMap = { kind: 'ConfigMap', metadata: { name, namespace }, data }
  const { configMaps } = snapshotOf([...input.snapshot.configMaps, settings])
  const older = findController(
    { ...input, snapshot: { ...input.snapshot, configMaps } },
    { ...controller.options, configMap },
  )
  olderOf(controller).set(defaults.length, older)
  return older
}
