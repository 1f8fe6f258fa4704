// Finds the workload that a Service's selector was probably meant to match, when it matches no Pod. `explain` and
// `lint` use it to suggest a fix.
import { keyOf, type Labels, printRef, type Service } from '@kubewire/kube-model'
import { type KnownPod, misspeltLabel, type PodIndex } from './pod-index.ts'

/** The workload that is closest to matching a selector, and how it differs. */
export interface SelectorMiss {
  readonly pod: KnownPod
  /** Such as `Deployment shop/api has app=api-v2`. */
  readonly text: string
  /**
   * A corrected selector that matches the workload. Absent if the differing label is probably set at run time, or if
   * the workload is in another namespace.
   */
  readonly selector?: Labels
  /** True if the selector is wrong even if some Pods are missing from the input. */
  readonly isCertain: boolean
}

// Operators and sidecars move these labels between Pods, for example to mark the primary of a database.
const runTimeLabel = /role|leader|master|primary|active|standby/i

/**
 * Returns the closest workload in the Service's namespace, or else one in another namespace that matches the selector.
 * Returns `undefined` if there is no candidate, or if the closest one already matches.
 */
export function selectorMiss(pods: PodIndex, service: Service): SelectorMiss | undefined {
  const { selector = {} } = service.spec ?? {}
  const wanted = Object.entries(selector)
  const hasSameName = ({ object }: KnownPod): boolean => keyOf(object) === keyOf(service)
  // A matching label scores 2, because it is counted by both filters. Its value under another key scores 1. A typo (3)
  // or the Service's own name (2.5) outweighs one matching label.
  const similarity = (pod: KnownPod): number =>
    wanted.filter(([key, value]) => pod.labels[key] === value).length +
    wanted.filter(([, value]) => Object.values(pod.labels).includes(value)).length +
    (misspeltLabel(selector, pod.labels) === undefined ? 0 : 3) +
    (hasSameName(pod) ? 2.5 : 0)
  let pod: KnownPod | undefined
  let best = 0
  for (const one of wanted.length === 0 ? [] : pods.select(service.metadata?.namespace ?? 'default', {})) {
    const score = similarity(one)
    if (score > best) [pod, best] = [one, score]
  }
  if (pod === undefined) {
    const [elsewhere] = wanted.length === 0 ? [] : pods.select(undefined, { matchLabels: selector })
    return (
      elsewhere && {
        pod: elsewhere,
        text: `${printRef(elsewhere.ref)} matches, but is in another namespace`,
        isCertain: false,
      }
    )
  }
  const { labels } = pod
  const missed = wanted.filter(([key, value]) => labels[key] !== value)
  if (missed.length === 0) return undefined
  const typo = misspeltLabel(selector, labels)
  // For each label that does not match, finds the Pod's counterpart: the same key, or else the same value or a typo.
  const replacements = missed.map(([key, value]) =>
    Object.entries(labels).find(([name, text]) =>
      key in labels ? name === key : text === value || `${name}=${text}` === typo,
    ),
  )
  const parts = missed.map(([key], at) => replacements[at]?.join('=') ?? `no label ${key}`)
  const text = `${printRef(pod.ref)} has ${parts.join(' and ')}`
  if (
    typo === undefined &&
    missed.every((label) => runTimeLabel.test(label.join('=')) && !/^(?:app|name|run)\b/.test(label[0]))
  )
    return { pod, text, isCertain: false }
  const kept = [
    ...wanted.filter((label) => !missed.includes(label)),
    ...replacements.filter((one) => one !== undefined),
  ]
  return {
    pod,
    text,
    selector: kept.length > 0 ? Object.fromEntries(kept) : labels,
    isCertain: typo !== undefined || (hasSameName(pod) && replacements.some((one) => one !== undefined)),
  }
}

/** Formats labels in the syntax of `kubectl -l`. */
export function printLabels(labels: Labels): string {
  return Object.entries(labels)
    .map((label) => label.join('='))
    .join(',')
}
