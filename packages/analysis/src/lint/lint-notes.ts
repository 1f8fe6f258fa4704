// Writes the `notes` of a lint result: the sentences that say what was checked and what was not.

import { type Ingress, printRef, refOf } from '@kubewire/kube-model'
import { classOf } from '@kubewire/kube-model/infer'
import { isAnalysedKind } from '../input/api-versions.ts'
import { printCountAndNames } from '../input/describe-skipped.ts'
import type { Input } from '../input/input.ts'
import { vendorAnnotations } from '../input/vendor-annotations.ts'
import { isVendorNetworking } from '../input/vendor-objects.ts'
import type { LintRule } from './lint-rule.ts'

/** What could not be simulated in one part of the input. A part is the whole input, or one directory of it. */
export interface PartCoverage {
  /** The Ingresses that no simulated controller serves. */
  readonly otherIngresses: readonly Ingress[]
  /** The Gateways that the simulated controller does not handle, each as `namespace/name of class CLASS`. */
  readonly otherGateways: readonly string[]
}

/** Says what was checked only in part, or not at all. */
export function coverageNotes(input: Input, results: readonly PartCoverage[]): readonly string[] {
  const gateways = [...new Set(results.flatMap((result) => result.otherGateways))]
  const ingresses = results.flatMap((result) => result.otherIngresses)
  const ingressNames = ingresses.map((ingress) => `${printRef(refOf(ingress))} of class ${classOf(ingress) ?? 'none'}`)
  const vendorObjects = input.objects.filter(isVendorNetworking).map((object) => printRef(refOf(object)))
  const noteOn = (title: string, names: readonly string[]): readonly string[] =>
    names.length > 0 ? [`${title}: ${printCountAndNames(names)}`] : []
  const directoriesNote = `some objects are defined in several directories, so each of the ${results.length} was checked on its own, and "the files" means that directory`
  return [
    ...noteOn('Gateways of other controllers and their routes checked by the specification only', gateways),
    ...(results.length > 1 ? [directoriesNote] : []),
    ...noteOn('Ingresses of other controllers checked by the specification only', ingressNames),
    ...noteOn('annotations of other controllers not evaluated', ingresses.flatMap(vendorAnnotations)),
    ...noteOn('policies and routes of other APIs not evaluated', vendorObjects),
  ]
}

/** Returns a sentence such as `checked 2 Services and 1 Ingress among 5 objects with 3 rules`. */
export function summaryNote({ objects }: Input, rules: readonly LintRule[]): string {
  const count = (kind: string): number =>
    objects.filter((object) => object.kind === kind && isAnalysedKind(object)).length
  const routes = ['HTTP', 'GRPC', 'TLS', 'TCP', 'UDP'].reduce((sum, name) => sum + count(`${name}Route`), 0)
  const policies = count('NetworkPolicy')
  const checked = [printCount(count('Service'), 'Service')]
  if (routes > 0) checked.push(printCount(routes, 'route'))
  if (policies > 0) checked.push(printCount(policies, 'NetworkPolicy', 'NetworkPolicies'))
  const ingresses = printCount(count('Ingress'), 'Ingress', 'Ingresses')
  return `checked ${checked.join(', ')} and ${ingresses} among ${printCount(objects.length, 'object')} with ${printCount(rules.length, 'rule')}`
}

function printCount(count: number, singular: string, plural = `${singular}s`): string {
  return `${count} ${count === 1 ? singular : plural}`
}
