// Extracts releases (the directories and charts to render, see release.ts) from Flux and Argo CD objects.
import { type KubeObject, printRef, refOf, withDefaultNamespace } from '@kubewire/kube-model'
import { parseManifests } from '@kubewire/kube-model/manifest'
import { argoReleases } from './argo.ts'
import { fieldsOf } from './fields.ts'
import { fluxKustomization, helmRelease } from './flux.ts'
import type { ObjectLookup, Release } from './release.ts'
import { classifyFields } from './release-fields.ts'

/** A quick test of whether a text may contain a Flux or Argo CD object. */
export const mentionsRelease: RegExp = /toolkit\.fluxcd\.io|argoproj\.io/

/** Returns the releases in a file's text, without resolving their references to other objects. */
export function releasesIn(text: string, name: string): readonly Release[] {
  if (!mentionsRelease.test(text)) return []
  return parseManifests(text, name).objects.flatMap((object) => releasesOf(object, () => undefined))
}

/**
 * Returns the releases of a Flux Kustomization, HelmRelease or Argo CD Application. Any other kind gives none. `find`
 * looks up the ConfigMaps, Secrets and sources that a Flux object refers to.
 */
export function releasesOf(object: KubeObject, find: ObjectLookup): readonly Release[] {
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
  // `classifyFields` adds two properties. `relevant` is the spec without the fields that cannot affect networking.
  // `unread` names the fields that may affect it, but that rendering does not implement.
  return releases().map((release) => ({ ...release, ...classifyFields(kind, spec) }))
}
