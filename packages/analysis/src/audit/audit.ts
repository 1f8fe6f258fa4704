// The public `audit` function, which lists the ingress-nginx features that a cluster would need after a migration.

import { keyOf, type Problem } from '@kubewire/kube-model'
import { resolveCluster } from '../cluster/resolve-cluster.ts'
import { describeSkipped, printCountAndNames } from '../input/describe-skipped.ts'
import type { IngressOptions } from '../input/ingress-input.ts'
import { isUnreadableInput } from '../input/input.ts'
import { withAssumedSecrets } from '../input/referenced-secrets.ts'
import { type Source, toInput } from '../input/to-input.ts'
import type { AuditEntry } from './audit-entry.ts'
import { buildAudit } from './build-audit.ts'

const maxNamesPerReason = 50

/** The result of `audit`: the ingress-nginx features in use, and what could not be audited. */
export interface AuditResult {
  readonly entries: readonly AuditEntry[]
  /** Descriptions of input that could not be audited and may use further features. */
  readonly notAudited: readonly string[]
  /** Errors for the files and objects that could not be read. */
  readonly problems: readonly Problem[]
}

/**
 * Lists the ingress-nginx annotations, ConfigMap keys and implicit behaviours in use, with how ingress-ts (Kubewire's
 * ingress controller) treats each and its equivalent in Gateway API. Pass the entries to `printAudit` for a report.
 *
 * @param source - Manifest text, an array of objects, or the result of `readManifests` or `clusterInput`.
 * @param options - The controller's flags, such as its Ingress class and ConfigMap.
 */
export function audit(source: Source, options: IngressOptions = {}): AuditResult {
  const input = toInput(source)
  // Files rarely contain the Secrets of logins, which an operator or another repository may create.
  const completed = input.isCluster ? input : withAssumedSecrets(input)
  // `translation.value` is the model that the controller builds from the Ingresses of its class. The Ingresses of any
  // other class, or of none, are in `ignoredIngresses`.
  const { snapshot, translation, ignoredIngresses } = resolveCluster(completed, { ingress: options }).replacement()
  const otherClassNote = `the annotation values of Ingresses of another class or of none (see --ingress-class): ${printCountAndNames(ignoredIngresses.map(keyOf))}`
  const skippedManifests = (input.skipped ?? []).filter(({ reason }) => reason !== 'not-manifest')
  return {
    entries: buildAudit(snapshot, translation, translation.value.options.configMap),
    notAudited: [
      ...(ignoredIngresses.length > 0 ? [otherClassNote] : []),
      ...describeSkipped(skippedManifests, maxNamesPerReason),
    ],
    problems: input.problems.filter(isUnreadableInput),
  }
}
