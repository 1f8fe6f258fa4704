// Implements `lint`. It splits the input by environment and by ingress controller, runs the selected rules on each
// part, and merges the findings. A *finding* comes from a rule. A *problem* comes from reading the input, such as a
// YAML error.

import {
  type ClusterSnapshot,
  keyOf,
  type ObjectRef,
  type Problem,
  printRef,
  refOf,
  snapshotOf,
  withDefaultNamespace,
} from '@kubewire/kube-model'
import { type GatewaySnapshot, gatewayKinds } from '@kubewire/kube-model/gateway'
import { type InferredController, isSameInstallation } from '../cluster/controllers.ts'
import { controllersOf, otherControllerOf, type ServedGateways } from '../cluster/gateway-controllers.ts'
import { resolveCluster } from '../cluster/resolve-cluster.ts'
import { ArgumentError } from '../errors.ts'
import type { IngressOptions } from '../input/ingress-input.ts'
import type { Input } from '../input/input.ts'
import { type Source, toInput } from '../input/to-input.ts'
import { coverageNotes, type PartCoverage, summaryNote } from './lint-notes.ts'
import type { LintRule } from './lint-rule.ts'
import { withoutPlaceholderSecrets } from './placeholder-secrets.ts'
import { lintRules } from './registry.ts'
import type { RuleFinding } from './rule-finding.ts'
import { isFailing, runLint } from './run-lint.ts'
import { suppressionProblems } from './suppress-findings.ts'
import { otherControllerSnapshots, setTranslation } from './translation-of.ts'
import { isReportedByLint } from './unread-findings.ts'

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
  /** Called with the name of a rule when it runs. */
  readonly onRule?: (id: string) => void
}

/** The result of `lint`. */
export interface LintResult {
  /** True if no finding or problem should fail a CI run. */
  readonly isClean: boolean
  readonly findings: readonly RuleFinding[]
  /** Unreadable or duplicate documents, those that the API server would reject, and invalid suppressions. */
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
  const whole = input.selected?.whole ?? input
  const isSelected = input.selected?.holds ?? (() => true)
  // A part is a set of objects that is checked on its own. If several directories define the same object, each
  // directory is a part. Otherwise, or with `isComplete`, the whole input is one part.
  const parts = (options.isComplete ? undefined : whole.directories?.()) ?? [whole]
  const results = parts.map((part) => lintPart(part, rules, options))
  // A part may include Gateways and similar objects from other directories, and has no file position for those. Their
  // findings are dropped here, because the part that defines such an object reports them too.
  const isOfSharedObject = ({ object, position }: RuleFinding): boolean =>
    parts.length > 1 && object.kind in gatewayKinds && position === undefined
  // Every Kustomize overlay repeats the findings of its base.
  const findings = withoutDuplicates(results.flatMap((result) => result.findings)).filter(
    (finding) => isSelected(finding.object) && !isOfSharedObject(finding),
  )
  const problems = inputProblems(input, parts, isSelected)
  const isClean = !problems.some(isFailingProblem) && !findings.some(isFailing)
  return { isClean, findings, problems, notes: [...coverageNotes(input, results), summaryNote(input, rules)] }
}

/** Returns the problems from reading the input, duplicate objects, and invalid suppression annotations. */
function inputProblems(
  input: Input,
  parts: readonly Input[],
  isSelected: (ref: ObjectRef) => boolean,
): readonly Problem[] {
  const isDuplicate = ({ code }: Problem): boolean => code === 'CLI_DUPLICATE_OBJECT'
  const objects = new Map(input.objects.map((object) => [printRef(refOf(withDefaultNamespace(object))), object]))
  const ruleIds = lintRules.map(({ id }) => id)
  return [
    ...input.problems.filter((problem) => isReportedByLint(problem) && !isDuplicate(problem)),
    // A duplicate counts only within one part, because different environments may define the same object.
    ...parts.flatMap((part) => part.problems.filter((problem) => isDuplicate(problem) && isSelected(problem.object))),
    ...suppressionProblems([...objects.values()], ruleIds),
  ]
}

function withoutDuplicates(findings: readonly RuleFinding[]): readonly RuleFinding[] {
  return [...new Map(findings.map((finding) => [JSON.stringify(finding), finding])).values()]
}

/**
 * Reports whether a problem fails a run. An unknown field does, because kubectl rejects the object even though the rest
 * of it would work.
 */
export function isFailingProblem({ severity, code }: Problem): boolean {
  return severity === 'error' || code === 'CLI_UNKNOWN_FIELD'
}

function chooseRules({ only = [], skip = [] }: LintOptions): readonly LintRule[] {
  const unknown = [...skip, ...only].find((id) => !lintRules.some((rule) => rule.id === id))
  if (unknown !== undefined) throw new ArgumentError(`unknown lint rule ${JSON.stringify(unknown)}`)
  return lintRules.filter(({ id }) => !skip.includes(id) && (only.length === 0 || only.includes(id)))
}

interface PartResult extends PartCoverage {
  readonly findings: readonly RuleFinding[]
}

/**
 * Runs the rules once for each controller that can be simulated, on its own Ingresses. Those controllers are
 * ingress-nginx and Kubewire's own ingress-ts. The remaining Ingresses get only the `anyClassRules`.
 */
function lintPart(input: Input, rules: readonly LintRule[], options: LintOptions): PartResult {
  const runOptions = { ...options, isComplete: options.isComplete === true || input.isCluster === true }
  const translated = runOptions.isComplete ? input : withoutPlaceholderSecrets(input)
  // `watchWithoutClass` is forced on, so that Ingresses without a class are checked too. The rule `ingress-of-nobody`
  // reports that they may not be served. It is skipped if the user has set that option, because they are served then.
  const cluster = resolveCluster(translated, { ...options, ingress: { ...options.ingress, watchWithoutClass: true } })
  const ofClasses = cluster.controllers()
  const [main] = ofClasses
  const ofGateways = controllersOf(cluster.gateways())
  const controllers = [
    ...ofClasses,
    ...ofGateways.filter((one) => !ofClasses.some((other) => isSameInstallation(one, other))),
  ]
  const enabledRules = rules.filter(({ id }) => id !== 'ingress-of-nobody' || !options.ingress?.watchWithoutClass)
  const snapshots = controllers.map((controller) => registerControllerSnapshot(controller, input, cluster.gateways()))
  const otherIngresses = main.ignoredIngresses.filter(
    ({ metadata }) => !snapshots.some(({ ingresses }) => ingresses.get(metadata?.name ?? '', metadata?.namespace)),
  )
  const findings = snapshots.flatMap((snapshot) => runLint({ ...input, snapshot }, enabledRules, runOptions))
  if (otherIngresses.length > 0) {
    const snapshot = {
      ...main.snapshot,
      secrets: input.snapshot.secrets,
      ingresses: snapshotOf(otherIngresses).ingresses,
    }
    // The rules look the snapshot up in this set, and then do not assume the behaviour of ingress-nginx.
    otherControllerSnapshots.add(snapshot)
    const generalRules = enabledRules.filter(({ id }) => anyClassRules.includes(id))
    for (const finding of runLint({ ...input, snapshot }, generalRules, runOptions)) findings.push(finding)
  }
  return {
    findings: withoutDuplicates(findings),
    otherGateways: otherGateways(main, cluster.gateways()),
    otherIngresses,
  }
}

// The rules that also apply to the Ingresses of other controllers.
const anyClassRules = ['ingress-backend-missing', 'tls-secret-missing']

function otherGateways({ snapshot }: InferredController, served: ServedGateways): readonly string[] {
  const handled = new Set([...served.values()].map(({ gateway }) => gateway.object))
  return [...((snapshot as GatewaySnapshot).gateways ?? [])]
    .filter((one) => !handled.has(one))
    .map((one) => `${keyOf(one)} of class ${one.spec?.gatewayClassName}`)
}

/**
 * Returns a snapshot with only this controller's Ingresses. It also registers the controller's translation (its model
 * of the cluster), which the rules look up by that snapshot.
 */
function registerControllerSnapshot(
  controller: InferredController,
  input: Input,
  served: ServedGateways,
): ClusterSnapshot {
  const { snapshot, translation, ignoredIngresses } = controller
  const { gateway } = translation.value
  const ports = gateway?.ports.filter((port) => !otherControllerOf(served, port.gateway, controller)) ?? []
  // Requests to the Gateways of another controller do not get this one's settings.
  const hasOtherPorts = gateway !== undefined && ports.length < gateway.ports.length
  const ignored = new Set(ignoredIngresses)
  const view = {
    ...snapshot,
    // The translation may lack those with placeholders.
    secrets: input.snapshot.secrets,
    ingresses: snapshotOf([...snapshot.ingresses].filter((one) => !ignored.has(one))).ingresses,
  }
  setTranslation(
    view,
    hasOtherPorts ? { ...translation, value: { ...translation.value, gateway: { ...gateway, ports } } } : translation,
  )
  return view
}
