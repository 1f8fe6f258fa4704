// Applies the snippet defaults of the ingress-nginx version that the cluster runs, for `explain`. Older releases accept
// snippet annotations that the current defaults reject.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { controllerWithSettings } from '../../audit/ingress-changes.ts'
import type { InferredController } from '../../cluster/controllers.ts'
import type { KnownPod } from '../../input/known-pods.ts'
import { applicableVersionChanges, detectRunningVersions } from '../../versions/running-version.ts'
import type { ExplainContext } from '../explain-context.ts'

const snippetKeys = ['allow-snippet-annotations', 'annotations-risk-level']

/**
 * For each controller, caches the copies of it that use older defaults. The map's key is the number of snippet defaults
 * that have changed since the older release. Releases with the same number have the same defaults.
 */
const variantCache = memoizeByIdentity((_: InferredController) => new Map<number, InferredController>())

/**
 * Returns the controller with the snippet defaults of the release that its Pods run, and adds a note if they differ
 * from the current ones.
 */
export function withVersionSnippetDefaults(
  { input, notes }: ExplainContext,
  controller: InferredController,
  pods: readonly KnownPod[],
): InferredController {
  // Read the version from the image tag of the first Pod.
  const pod = { kind: 'Pod', spec: pods[0]?.spec }
  const [version] = detectRunningVersions('ingress-nginx', [pod])
  // A change's `setting` is the ConfigMap key and value that restore the old behaviour. The empty string stands for the
  // configuration, on which the changes of snippet defaults do not depend.
  const snippetChanges = applicableVersionChanges('ingress-nginx', version, '').filter(({ setting }) =>
    snippetKeys.includes(setting?.[0] ?? ''),
  )
  if (version === undefined || snippetChanges.length === 0) return controller
  const minorVersion = version.number.split('.', 2).join('.')
  notes.add(`the controller is ingress-nginx ${minorVersion}, so its defaults for snippets apply`)
  const older =
    variantCache(controller).get(snippetChanges.length) ?? controllerWithSettings(input, controller, snippetChanges)
  variantCache(controller).set(snippetChanges.length, older)
  return older
}
