// Fails the update if rejecting the Ingresses for which the extension throws would harm others. The caller then restores
// the last good extension, or else nginx keeps its configuration and a new Pod is not ready.
//
// The stage runs before hosts are translated, because open sessions are checked against those.

import { deepEqual, type Ingress, keyOf } from '@kubewire/kube-model'
import { catchAllHost } from '../../read/model/server.ts'
import { annotationTextsOf } from '../../read/protections/declared.ts'
import type { ParsedIngress } from '../../read/translate/drafts.ts'
import type { PipelineTable } from '../graph/graph.ts'
import type { IngressVersion } from '../quarantine/quarantine.ts'
import type { ChosenIngress } from './outputs.ts'
import type { PipelineSettings, StageContext } from './stage-parts.ts'

/** An Ingress that is closed or not served, because the extension throws. */
interface DroppedIngress {
  readonly key: string
  /** Those of the last good version, or of the current one if there is none. The same holds for `protectionScopes`. */
  readonly hosts: readonly string[]
  /** The `scope` of each of the extension's protective annotations that it has. */
  readonly protectionScopes: readonly string[]
  readonly message: string
  /** Whether the extension also throws for the last good version, so that no edit of the Ingress is the cause. */
  readonly isLastGoodBroken: boolean
}

/** Returns the function that the stage `ingresses` calls for each Ingress that is closed or not served. */
export function addExtensionStage(
  parts: StageContext,
  versions: PipelineTable<ChosenIngress>,
): (inCluster: Ingress) => void {
  const { graph, outputs, quarantine } = parts
  const dropped = graph.table<DroppedIngress>({ onChange: () => stage.dirtyKeys.add('') })
  // The extension may throw only for a while, so the next attempt reads the dropped Ingresses again.
  const fail = (message: string): never => {
    graph.invalidate('dropped-ingresses')
    throw new Error(message)
  }
  const stage = graph.stage('extension-errors', () => {
    const { extension, configMapData } = parts.settings()
    const { lastGood } = quarantine
    const isStarting = lastGood.extension === undefined && lastGood.ingresses.size === 0
    // An nginx that runs without an extension has none of its protections to lose.
    if (!isStarting && lastGood.extension === undefined && isProtective(extension)) return
    const losses = dropped
      .values()
      .filter(({ key }) => isStarting || outputs.servedIngresses.committed(key)?.isDenied === false)
    const isReconfigured =
      !isStarting && (extension !== lastGood.extension || !deepEqual(configMapData, lastGood.settings))
    // A new extension or ConfigMap that breaks several served Ingresses is more likely at fault than they are.
    const [first, second] = losses.filter(({ isLastGoodBroken }) => isReconfigured && isLastGoodBroken)
    if (first !== undefined && second !== undefined)
      fail(`the Ingress ${first.key} and other served ones would be rejected: ${first.message}`)
    // A protective annotation can apply to whole hosts (`inServer`), whereas a closed version closes only its paths.
    // The scope `location` is trusted where a tenant could otherwise block all updates.
    const guards = losses.filter((loss) =>
      loss.protectionScopes.some((scope) => scope !== 'location' || loss === first),
    )
    if (guards.length === 0) return
    // A host may be shared later. Restoring the last good extension holds up no update.
    if (first?.protectionScopes.includes('ingress') && extension !== lastGood.extension)
      fail(`the Ingress ${first.key} would be rejected, and may protect a whole host: ${first.message}`)
    // A canary gets requests only through its main Ingress.
    const servedHosts = new Set(
      versions.entries().flatMap(([key, { parsed }]) => (parsed.isCanary || dropped.get(key) ? [] : serversOf(parsed))),
    )
    const guard = guards.find(({ hosts }) => hosts.some((host) => servedHosts.has(host)))
    if (guard !== undefined)
      fail(`the Ingress ${guard.key} would be rejected, and may protect a shared host: ${guard.message}`)
  })
  return (inCluster) => {
    const entry = parts.settings().extension && findExtensionError(inCluster, parts)
    if (entry === undefined) return
    graph.recordRead('dropped-ingresses')
    dropped.put(entry.key, entry)
  }
}

function findExtensionError(inCluster: Ingress, parts: StageContext): DroppedIngress | undefined {
  const { quarantine, settings } = parts
  const key = keyOf(inCluster)
  const entry = quarantine.current({ kind: 'ingress', key })
  const rejectedVersions = entry?.kind === 'ingress' ? entry.rejectedVersions : []
  const whyThrows = (version: IngressVersion, ingress: Ingress | undefined): string | undefined => {
    if (ingress === undefined || !settings().isSelected(ingress, /* problems */ [])) return undefined
    const ofRender = rejectedVersions.find((one) => one.version === version && one.thrown !== undefined)
    return ofRender?.reason ?? whyResolveThrows(ingress, settings())
  }
  const lastGood = quarantine.storedLastGood(inCluster)
  const ofLastGood = whyThrows('last-good', lastGood)
  const message = ofLastGood ?? whyThrows('wanted', inCluster)
  if (message === undefined) return undefined
  const parsed = settings().ingressReader(lastGood ?? inCluster, /* skipsRiskChecks */ true)
  // A canary gives its hosts no settings.
  const protectionScopes = parsed.isCanary ? [] : listProtectionScopes(parsed.ingress, parts)
  return { key, hosts: serversOf(parsed), protectionScopes, message, isLastGoodBroken: ofLastGood !== undefined }
}

/** The default backend of an Ingress without rules is served by the catch-all server. */
function serversOf({ hosts }: ParsedIngress): readonly string[] {
  return hosts.length === 0 ? [catchAllHost] : hosts
}

export function isProtective(extension: PipelineSettings['extension']): boolean {
  return extension?.families?.some(({ annotations }) => annotations.some(({ protective }) => protective)) === true
}

export function whyResolveThrows(ingress: Ingress, { ingressReader }: PipelineSettings): string | undefined {
  const { problems } = ingressReader(ingress, /* skipsRiskChecks */ true)
  return problems.find(({ code }) => code === 'NGX_EXTENSION')?.message
}

function listProtectionScopes(ingress: Ingress, { quarantine, settings }: StageContext): readonly string[] {
  const texts = annotationTextsOf(ingress, settings().context.options)
  const families = (quarantine.lastGood.extension ?? settings().extension)?.families ?? []
  return families
    .flatMap(({ annotations }) => annotations)
    .filter(({ protective, names }) => protective && names.some((name) => texts.has(name)))
    .map(({ scope }) => scope)
}
