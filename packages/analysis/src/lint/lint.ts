// Implements `lint`. It splits the input by environment and by ingress controller, runs the selected rules on each
// part, and merges the findings.

import {
  type ClusterSnapshot,
  type Ingress,
  keyOf,
  type Problem,
  printRef,
  refOf,
  snapshotOf,
  withDefaultNamespace,
} from '@kubewire/kube-model'
import { type GatewaySnapshot, gatewayKinds } from '@kubewire/kube-model/gateway'
import { classOf } from '@kubewire/kube-model/infer'
import { ArgumentError } from '../errors.ts'
import { isReadKind } from '../input/api-versions.ts'
import { listNames } from '../input/describe-skipped.ts'
import { controllersOf, type InferredController } from '../input/find-controller.ts'
import type { IngressOptions } from '../input/ingress-input.ts'
import type { Input } from '../input/input.ts'
import { type Source, toInput } from '../input/to-input.ts'
import { isVendorNetworking, vendorAnnotations } from '../input/vendor-objects.ts'
import type { LintRule } from './lint-rule.ts'
import { lintRules } from './registry.ts'
import type { RuleFinding } from './rule-finding.ts'
import { isFailing, runLint } from './run-lint.ts'
import { suppressionProblems } from './suppress-findings.ts'
import { ofOtherControllers, setTranslation } from './translation-of.ts'
import { isUnread } from './unread-findings.ts'

/** Options of `lint`. */
export interface LintOptions {
  /** The names of the rules to run. Default: all. */
  readonly only?: readonly string[]
  /** The names of rules not to run. */
  readonly skip?: readonly string[]
  /**
   * Declares that the files describe the whole cluster, so a missing Pod, Service or Secret does not exist. By default,
   * a finding about a missing object is only a note.
   */
  readonly isComplete?: boolean
  /**
   * The ingress controller's options. Without `ingressClass`, every class that appears to be ingress-nginx is checked.
   */
  readonly ingress?: IngressOptions
  /** The current date as `YYYY-MM-DD`. Without it, suppressions do not expire. */
  readonly today?: string
  readonly onRule?: (id: string) => void
}

/** The result of `lint`. */
export interface LintResult {
  /** True if no finding or problem should fail a CI run. */
  readonly isClean: boolean
  readonly findings: readonly RuleFinding[]
  /** Documents that could not be read or that the API server would reject, and invalid suppressions. */
  readonly problems: readonly Problem[]
  /** Sentences that say what was checked and what was not. */
  readonly notes: readonly string[]
}

/**
 * Checks manifests for networking misconfigurations, such as a selector that matches no Pod or an Ingress that refers
 * to a missing Service. Use `isClean` to decide whether a CI run passes, and `printFindings` to format the findings.
 *
 * @throws ArgumentError when a rule name is unknown
 */
export function lint(source: Source, options: LintOptions = {}): LintResult {
  const rules = chooseRules(options)
  const input = toInput(source)
  // If `-n` or `-l` narrowed the input, the rules still see all of it, and only the findings are filtered.
  const { whole = input, holds: isSelected = () => true } = input.selected ?? {}
  // A part is a set of objects that is checked on its own. If several directories define the same object, each
  // directory is a part. Otherwise, or with `isComplete`, the whole input is one part.
  const parts = (options.isComplete ? undefined : whole.directories?.()) ?? [whole]
  const results = parts.map((part) => lintPart(part, rules, options))
  // Removes duplicates, because every Kustomize overlay repeats the findings of its base.
  const findings = [
    ...new Map(results.flatMap((result) => result.findings).map((one) => [JSON.stringify(one), one])).values(),
  ]
    // A part borrows Gateways and similar objects from other directories, and has no position for them. Drop those
    // findings, because the part that defines the object reports them.
    .filter(
      ({ object, position }) =>
        isSelected(object) && !(parts.length > 1 && object.kind in gatewayKinds && position === undefined),
    )
  const isDuplicate = ({ code }: Problem): boolean => code === 'CLI_DUPLICATE_OBJECT'
  const objects = new Map(input.objects.map((object) => [printRef(refOf(withDefaultNamespace(object))), object]))
  const problems = [
    ...input.problems.filter((problem) => isUnread(problem) && !isDuplicate(problem)),
    // A duplicate counts only within one part, because different environments may define the same object.
    ...parts.flatMap((part) => part.problems.filter((problem) => isDuplicate(problem) && isSelected(problem.object))),
    ...suppressionProblems(
      [...objects.values()],
      lintRules.map(({ id }) => id),
    ),
  ]
  const otherIngresses = results
    .flatMap((result) => result.unchecked)
    .map((one) => `${printRef(refOf(one))} of class ${classOf(one) ?? 'none'}`)
  const count = (wanted: string): number =>
    input.objects.filter((object) => object.kind === wanted && isReadKind(object)).length
  const foreign = [...new Set(results.flatMap((result) => result.foreignGateways))]
  const routes = ['HTTP', 'GRPC', 'TLS', 'TCP', 'UDP'].reduce((sum, name) => sum + count(`${name}Route`), 0)
  const policies = count('NetworkPolicy')
  const annotations = results.flatMap((result) => result.unchecked).flatMap(vendorAnnotations)
  const vendors = input.objects.filter(isVendorNetworking).map((one) => printRef(refOf(one)))
  const notes = [
    ...(foreign.length > 0
      ? [`Gateways of other controllers and their routes checked by the specification only: ${listNames(foreign)}`]
      : []),
    ...(parts.length > 1
      ? [
          `some objects are defined in several directories, so each of the ${parts.length} was checked on its own, and "the files" means that directory`,
        ]
      : []),
    ...(otherIngresses.length > 0
      ? [`Ingresses of other controllers checked by the specification only: ${listNames(otherIngresses)}`]
      : []),
    ...(annotations.length > 0 ? [`annotations of other controllers not evaluated: ${listNames(annotations)}`] : []),
    ...(vendors.length > 0 ? [`policies and routes of other APIs not evaluated: ${listNames(vendors)}`] : []),
    `checked ${counted(count('Service'), 'Service')}${routes > 0 ? `, ${counted(routes, 'route')}` : ''}${policies > 0 ? `, ${policies} ${policies === 1 ? 'NetworkPolicy' : 'NetworkPolicies'}` : ''} and ${counted(count('Ingress'), 'Ingress')} among ${counted(input.objects.length, 'object')} with ${counted(rules.length, 'rule')}`,
  ]
  return { isClean: !problems.some(isRejection) && !findings.some(isFailing), findings, problems, notes }
}

/**
 * Reports whether a problem fails a run. An unknown field does, because kubectl rejects the object even though the rest
 * of it would work.
 */
export function isRejection({ severity, code }: Problem): boolean {
  return severity === 'error' || code === 'CLI_UNKNOWN_FIELD'
}

function counted(count: number, noun: string): string {
  return `${Math.max(count, 0)} ${noun}${count === 1 ? '' : noun.endsWith('s') ? 'es' : 's'}`
}

function chooseRules({ only = [], skip = [] }: LintOptions): readonly LintRule[] {
  const unknown = [...skip, ...only].find((id) => !lintRules.some((rule) => rule.id === id))
  if (unknown !== undefined) throw new ArgumentError(`unknown lint rule ${JSON.stringify(unknown)}`)
  return lintRules.filter(({ id }) => !skip.includes(id) && (only.length === 0 || only.includes(id)))
}

function lintPart(
  input: Input,
  rules: readonly LintRule[],
  options: LintOptions,
): {
  readonly findings: readonly RuleFinding[]
  readonly unchecked: readonly Ingress[]
  readonly foreignGateways: readonly string[]
} {
  // Ingresses without a class are checked too. The rule `ingress-of-nobody` reports that they may not be served.
  const controllers = controllersOf(input, { ...options.ingress, watchWithoutClass: true })
  const [main] = controllers
  const wanted = rules.filter(({ id }) => id !== 'ingress-of-nobody' || !options.ingress?.watchWithoutClass)
  const run = { ...options, isComplete: options.isComplete === true || input.isCluster === true }
  const views = controllers.map(viewOf)
  // The Ingresses that no simulated controller serves. Only `anyClassRules` are run on them.
  const otherIngresses = main.others.filter(
    ({ metadata }) => !views.some(({ ingresses }) => ingresses.get(metadata?.name ?? '', metadata?.namespace)),
  )
  const others = { ...main.snapshot, ingresses: snapshotOf(otherIngresses).ingresses }
  ofOtherControllers.add(others)
  const findings = [
    ...views.flatMap((snapshot) => runLint({ ...input, snapshot }, wanted, run)),
    ...(otherIngresses.length === 0
      ? []
      : runLint(
          { ...input, snapshot: others },
          wanted.filter(({ id }) => anyClassRules.includes(id)),
          run,
        )),
  ]
  return {
    findings: [...new Map(findings.map((one) => [JSON.stringify(one), one])).values()],
    foreignGateways: foreignGateways(main),
    unchecked: otherIngresses,
  }
}

// The rules that also apply to the Ingresses of other controllers.
const anyClassRules = ['ingress-backend-missing', 'tls-secret-missing']

function foreignGateways({ snapshot, translation }: InferredController): readonly string[] {
  const handled = new Set(translation.value.gateway?.resolution.gateways.map(({ object }) => object))
  return [...((snapshot as GatewaySnapshot).gateways ?? [])]
    .filter((one) => !handled.has(one))
    .map((one) => `${keyOf(one)} of class ${one.spec?.gatewayClassName}`)
}

/**
 * Returns a snapshot with only this controller's Ingresses. It also registers the controller's translation (its model
 * of the cluster), which the rules look up by that snapshot.
 */
function viewOf({ snapshot, translation, others }: InferredController): ClusterSnapshot {
  const foreign = new Set(others)
  const view = {
    ...snapshot,
    ingresses: snapshotOf([...snapshot.ingresses].filter((one) => !foreign.has(one))).ingresses,
  }
  setTranslation(view, translation)
  return view
}
