// Extracts releases (the directories and charts to render, see release.ts) from Flux and Argo CD objects.
import { type KubeObject, printRef, refOf, withDefaultNamespace } from '@kubewire/kube-model'
import { parseManifests } from '@kubewire/kube-model/manifest'
import { fieldsOf } from '../fields.ts'
import { translateArgoApplication } from './argo.ts'
import { translateFluxKustomization, translateHelmRelease } from './flux.ts'
import type { ObjectLookup, Release } from './release.ts'
import { classifySpecFields } from './release-fields.ts'

/** A quick test of whether a text may contain a Flux or Argo CD object. */
export const fluxOrArgoPattern: RegExp = /toolkit\.fluxcd\.io|argoproj\.io/

/** Returns the releases in a file's text, without resolving their references to other objects. */
export function parseReleases(text: string, name: string): readonly Release[] {
  if (!fluxOrArgoPattern.test(text)) return []
  return parseManifests(text, name).objects.flatMap((object) => translateToReleases(object, () => undefined))
}

/**
 * Returns the releases of a Flux Kustomization, HelmRelease or Argo CD Application. Any other kind gives none.
 * `findObject` looks up the ConfigMaps, Secrets and sources that a Flux object refers to.
 */
export function translateToReleases(object: KubeObject, findObject: ObjectLookup): readonly Release[] {
  const { apiVersion = '', kind = '' } = object
  const ref = refOf(withDefaultNamespace(object))
  const owner = { ref: printRef(ref), name: ref.name, namespace: ref.namespace ?? 'default' }
  const spec = fieldsOf((object as { spec?: unknown }).spec)
  const releases = (): readonly Release[] => {
    switch (`${kind}.${apiVersion.split('/')[0]}`) {
      case 'Kustomization.kustomize.toolkit.fluxcd.io':
        return [translateFluxKustomization(owner, spec, findObject)]
      case 'HelmRelease.helm.toolkit.fluxcd.io':
        return [translateHelmRelease(owner, spec, findObject)]
      case 'Application.argoproj.io':
        return translateArgoApplication(owner, spec)
      default:
        return []
    }
  }
  return releases().map((release) => ({ ...release, ...classifySpecFields(kind, spec) }))
}
