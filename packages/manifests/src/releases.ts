// The releases of an object.
import { type KubeObject, printRef, refOf, withDefaultNamespace } from '@kubewire/kube-model'
import { parseManifests } from '@kubewire/kube-model/manifest'
import { argoReleases } from './argo.ts'
import { fieldsOf } from './fields.ts'
import { fluxKustomization, helmRelease } from './flux.ts'
import type { Lookup, Release } from './release.ts'
import { sortFields } from './release-fields.ts'

/** Whether a text may hold a Flux or Argo CD object. */
export const mentionsRelease: RegExp = /toolkit\.fluxcd\.io|argoproj\.io/

/** The releases in a file as it is written, without the objects that they refer to. */
export function releasesIn(text: string, name: string): readonly Release[] {
  if (!mentionsRelease.test(text)) return []
  return parseManifests(text, name).objects.flatMap((object) => releasesOf(object, () => undefined))
}

/** None for other kinds than Flux's Kustomization and HelmRelease, and Argo CD's Application. */
export function releasesOf(object: KubeObject, find: Lookup): readonly Release[] {
  const { apiVersion = '', kind = '' } = object
  const ref = refOf(withDefaultNamespace(object))
  const owner = { ref: printRef(ref), name: ref.name, namespace: ref.namespace ?? 'default' }
  const spec = fieldsOf((object as { spec?: unknown }).spec)
  const releases = (): readonly Release[] => {
    switch (`${kind}.${apiVersion.split('/')[0]}`) {
      case 'Kustomization.kustomize.toolkit.fluxcd.io':
        return [fluxKustomization(owner, spec, find)]
      case 'HelmRelease.helm.toolkit.fluxcd.io':
        return [helmRelease(owner, spec, find)]
      case 'Application.argoproj.io':
        return argoReleases(owner, spec)
      default:
        return []
    }
  }
  return releases().map((release) => ({ ...release, ...sortFields(kind, spec) }))
}
