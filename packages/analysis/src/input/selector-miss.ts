// Finds the workload that a Service's selector was probably meant to match, when it matches no Pod.
import { keyOf, type Labels, printRef, type Service } from '@kubewire/kube-model'
import type { KnownPod } from './known-pods.ts'
import { findMisspeltLabel, type PodIndex } from './pod-index.ts'

/** The workload that is closest to matching a selector, and how it differs. */
export interface SelectorNearMatch {
  /** A Pod or Pod template. Its `ref` and `object` are those of the workload, or of the Pod itself. */
  readonly pod: KnownPod
  /** Such as `Deployment shop/api has app=api-v2`. */
  readonly description: string
  /**
   * A corrected selector that matches the workload. Absent if the differing label is probably set at run time, or if
   * the workload is in another namespace.
   */
  readonly correctedSelector?: Labels
  /**
   * True if the selector is taken to be wrong even though the analysed manifests may omit some Pods: it has a typo, or
   * the workload has the Service's name and a counterpart of an unmatched label.
   */
  readonly isSelectorWrong: boolean
}

// Operators and sidecars move these labels between Pods, for example to mark the primary of a database.
const runTimeLabel = /role|leader|master|primary|active|standby/i

function isSetAtRunTime([key, value]: readonly [string, string]): boolean {
  const namesApplication = /^(?:app|name|run)\b/.test(key)
  return !namesApplication && runTimeLabel.test(`${key}=${value}`)
}

/**
 * Returns the closest workload in the Service's namespace, or else one in another namespace that matches the selector.
 * Returns `undefined` if there is no candidate, or if the closest one already matches.
 */
export function findSelectorNearMatch(pods: PodIndex, service: Service): SelectorNearMatch | undefined {
  const { selector = {} } = service.spec ?? {}
  if (Object.keys(selector).length === 0) return undefined
  const pod = closestPod(pods, service, selector)
  if (pod !== undefined) return compareLabels(pod, service, selector)
  // `undefined` searches all namespaces.
  const [elsewhere] = pods.select(undefined, { matchLabels: selector })
  if (elsewhere === undefined) return undefined
  return {
    pod: elsewhere,
    description: `${printRef(elsewhere.ref)} matches, but is in another namespace`,
    isSelectorWrong: false,
  }
}

const hasSameName = ({ object }: KnownPod, service: Service): boolean => keyOf(object) === keyOf(service)

/** Returns the first Pod in the Service's namespace with the highest `similarity`, unless that is 0. */
function closestPod(pods: PodIndex, service: Service, selector: Labels): KnownPod | undefined {
  let closest: KnownPod | undefined
  let bestScore = 0
  const selectorLabels = Object.entries(selector)
  // A label that differs only by a typo, or a workload that has the Service's name, counts for more than one matching
  // label. A value under another key counts for less.
  const similarity = (pod: KnownPod): number => {
    let score = 0
    for (const [key, value] of selectorLabels) {
      if (pod.labels[key] === value) score += 2
      else if (Object.values(pod.labels).includes(value)) score += 1
    }
    if (findMisspeltLabel(selector, pod.labels) !== undefined) score += 3
    if (hasSameName(pod, service)) score += 2.5
    return score
  }
  for (const candidate of pods.select(service.metadata?.namespace ?? 'default', {})) {
    const score = similarity(candidate)
    if (score <= bestScore) continue
    closest = candidate
    bestScore = score
  }
  return closest
}

/** Describes how the Pod's labels differ from the selector, and corrects it. Returns `undefined` if they match. */
function compareLabels(pod: KnownPod, service: Service, selector: Labels): SelectorNearMatch | undefined {
  const selectorLabels = Object.entries(selector)
  const { labels } = pod
  const unmatched = selectorLabels.filter(([key, value]) => labels[key] !== value)
  if (unmatched.length === 0) return undefined
  const typo = findMisspeltLabel(selector, labels)
  const differences = unmatched.map((label) => ({ key: label[0], counterpart: counterpartOf(label, labels, typo) }))
  const parts = differences.map(({ key, counterpart }) => counterpart?.join('=') ?? `no label ${key}`)
  const description = `${printRef(pod.ref)} has ${parts.join(' and ')}`
  if (typo === undefined && unmatched.every(isSetAtRunTime)) return { pod, description, isSelectorWrong: false }
  const matched = selectorLabels.filter((label) => !unmatched.includes(label))
  const counterparts = differences.map(({ counterpart }) => counterpart).filter((one) => one !== undefined)
  const corrected = [...matched, ...counterparts]
  return {
    pod,
    description,
    // If nothing of the selector remains, select all of the Pod's labels.
    correctedSelector: corrected.length > 0 ? Object.fromEntries(corrected) : labels,
    isSelectorWrong: typo !== undefined || (hasSameName(pod, service) && counterparts.length > 0),
  }
}

/**
 * Returns the Pod label that corresponds to an unmatched label of the selector: the one with the same key or, if the
 * Pod lacks that key, one with the same value or the one that differs by a typo.
 *
 * @param typo - the Pod label, as `key=value`, that differs from the selector's by a typo
 */
function counterpartOf(
  [key, value]: readonly [string, string],
  podLabels: Labels,
  typo: string | undefined,
): [key: string, value: string] | undefined {
  const entries = Object.entries(podLabels)
  if (key in podLabels) return entries.find(([podKey]) => podKey === key)
  return entries.find(([podKey, podValue]) => podValue === value || `${podKey}=${podValue}` === typo)
}

/** Formats labels in the syntax of `kubectl -l`. */
export function printLabels(labels: Labels): string {
  return Object.entries(labels)
    .map((label) => label.join('='))
    .join(',')
}
