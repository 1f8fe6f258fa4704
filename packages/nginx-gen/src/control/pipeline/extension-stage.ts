// Fails the update if a new version of the extension throws for served Ingresses whose rejection would harm others. The
// caller then restores the last good version. With an unchanged extension, the Ingresses are rejected.
//
// The stage runs before hosts are translated, because open sessions are checked against those.

import { type Ingress, keyOf } from '@kubewire/kube-model'
import type { Annotation } from '../../read/model/annotation.ts'
import { catchAllHost } from '../../read/model/server.ts'
import { annotationTextsOf } from '../../read/protections/declared.ts'
import { protectsHosts } from '../../read/protections/extension-hosts.ts'
import type { ParsedIngress } from '../../read/translate/drafts.ts'
import type { PipelineTable } from '../graph/graph.ts'
import type { ChosenIngress } from './outputs.ts'
import type { PipelineSettings, StageContext } from './stage-parts.ts'

/** An Ingress for whose last good version the extension throws, so that no edit of the Ingress is the cause. */
interface BrokenIngress {
  readonly key: string
  readonly hosts: readonly string[]
  /** The extension's protective annotations that it has. */
  readonly protections: readonly Annotation<unknown>[]
  readonly message: string
}

/** Returns the function that the stage `ingresses` calls for each Ingress that is closed or not served. */
export function addExtensionStage(
  parts: StageContext,
  versions: PipelineTable<ChosenIngress>,
): (inCluster: Ingress) => void {
  const { graph, outputs, quarantine } = parts
  const broken = graph.table<BrokenIngress>({ onChange: () => stage.dirtyKeys.add('') })
  const stage = graph.stage('extension-errors', () => {
    const { extension } = parts.settings()
    const { lastGood } = quarantine
    if (extension === lastGood.extension) return
    // An nginx that runs without an extension has none of its protections to lose.
    if (lastGood.extension === undefined && isProtective(extension)) return
    const [first, second] = broken
      .values()
      .filter(({ key }) => outputs.servedIngresses.committed(key)?.isDenied === false)
    if (first === undefined) return
    const { key, hosts, protections, message } = first
    // A new version that breaks several served Ingresses is more likely at fault than they are.
    if (second !== undefined) throw new Error(`the Ingress ${key} and other served ones would be rejected: ${message}`)
    if (protections.length === 0) return
    if (protections.some(protectsHosts))
      throw new Error(`the Ingress ${key} would be rejected, and its hosts closed: ${message}`)
    // Despite its scope, the annotation may use `inServer`. A canary gets requests only through its main Ingress.
    const isShared = versions
      .entries()
      .some(
        ([other, { parsed }]) =>
          other !== key && !parsed.isCanary && serversOf(parsed).some((host) => hosts.includes(host)),
      )
    if (isShared) throw new Error(`the Ingress ${key} would be rejected, and may protect a shared host: ${message}`)
  })
  return (inCluster) => {
    const entry = parts.settings().extension && findExtensionError(inCluster, parts)
    if (entry !== undefined) broken.put(entry.key, entry)
  }
}

function findExtensionError(inCluster: Ingress, parts: StageContext): BrokenIngress | undefined {
  const { quarantine, settings } = parts
  const key = keyOf(inCluster)
  const entry = quarantine.current({ kind: 'ingress', key })
  const lastGood = quarantine.storedLastGood(inCluster)
  if (lastGood === undefined || !settings().isSelected(lastGood, /* problems */ [])) return undefined
  const rejectedVersions = entry?.kind === 'ingress' ? entry.rejectedVersions : []
  const ofRender = rejectedVersions.find(({ version, thrown }) => version === 'last-good' && thrown !== undefined)
  const message = ofRender?.reason ?? whyResolveThrows(lastGood, settings())
  if (message === undefined) return undefined
  const parsed = settings().ingressReader(lastGood, /* skipsRiskChecks */ true)
  // A canary gives its hosts no settings.
  const protections = parsed.isCanary ? [] : listProtections(lastGood, parts)
  return { key, hosts: serversOf(parsed), protections, message }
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

function listProtections(ingress: Ingress, { quarantine, settings }: StageContext): readonly Annotation<unknown>[] {
  const texts = annotationTextsOf(ingress, settings().context.options)
  const families = (quarantine.lastGood.extension ?? settings().extension)?.families ?? []
  return families
    .flatMap(({ annotations }) => annotations)
    .filter(({ protective, names }) => protective && names.some((name) => texts.has(name)))
}
