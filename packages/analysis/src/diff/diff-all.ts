// One comparison for a pull request: exposure first, then every other change, then what was not compared.

import { escapeLine, groupBy, type Problem, printRef, refOf } from '@kubewire/kube-model'
import type { Corefile } from '../input/cluster-dns.ts'
import { listNames } from '../input/describe-skipped.ts'
import type { IngressOptions } from '../input/ingress-input.ts'
import type { Input } from '../input/input.ts'
import type { ProxySettings } from '../input/proxy-input.ts'
import { type Source, toInput } from '../input/to-input.ts'
import { rulesOf } from '../policy/network-policy.ts'
import { networkPolicies } from '../policy/policy-index.ts'
import { markdownList, printJson } from '../report/escape.ts'
import { connectionChanges } from './connections.ts'
import { diffDns, diffIngress, diffProxy, policiesNotCompared } from './diff.ts'
import { diffEffects, type Effect, type EffectChange, leafEffects, printChanges } from './effect.ts'
import { environmentPairs } from './environment-pairs.ts'
import { exposureChanges } from './exposure.ts'
import { withSortedKeys } from './flatten-value.ts'
import { fateOf, resolverEffects, verdictChanges } from './verdicts.ts'

/** The result of `diff`. */
export interface NetworkDiff {
  /** Whether anything differs, including networking objects that could not be compared. */
  readonly hasChanges: boolean
  /** What becomes reachable from outside the cluster. */
  readonly exposed: readonly EffectChange[]
  /** Authentication, source ranges, TLS and NetworkPolicy isolation that no longer apply. */
  readonly lostProtections: readonly EffectChange[]
  /** Connections that no longer work, from outside or inside. */
  readonly cut: readonly EffectChange[]
  /** Connections inside the cluster that NetworkPolicy now allows. */
  readonly opened: readonly EffectChange[]
  /** Every other change of policies, routes, Service rules and DNS records. */
  readonly changes: readonly EffectChange[]
  /** Descriptions of input that could not be compared and may differ. */
  readonly notCompared: readonly string[]
  /** Whether some of that does differ, or a connection may be cut and the input does not decide it. */
  readonly hasUncomparedChanges?: boolean
  /** What could not be read, on either side. */
  readonly problems: readonly Problem[]
}

/** Compares the networking of two sets of manifests, and puts changes of exposure first. */
export function diff(
  before: Source,
  after: Source,
  options: {
    readonly ingress?: IngressOptions
    readonly proxy?: ProxySettings
    readonly corefile?: Corefile | undefined
  } = {},
): NetworkDiff {
  const inputs = [toInput(before), toInput(after)] as const
  const { doubts: _, ...whole } = compare(inputs, options)
  const { pairs, left } = environmentPairs(inputs)
  const environments = pairs.map(({ directory, inputs: own }) => ({ directory, result: compare(own, options) }))
  const sections = sectionNames.map((section) => {
    const known = new Set(whole[section].map((change) => JSON.stringify(change)))
    const more = environments.flatMap(({ directory, result }) =>
      result[section]
        .filter((change) => !known.has(JSON.stringify(change)))
        .map((change) => ({ ...change, subject: `${change.subject} in ${directory}` })),
    )
    return [section, [...whole[section], ...more]] as const
  })
  const shadowed = `objects with several definitions that differ: ${left.length} (${left.join(', ')})`
  return {
    ...whole,
    ...Object.fromEntries(sections),
    hasChanges: whole.hasChanges || left.length > 0 || sections.some(([, changes]) => changes.length > 0),
    notCompared: [
      ...new Set([
        ...(left.length > 0 ? [shadowed] : []),
        ...whole.notCompared,
        ...environments.flatMap(({ result }) => result.doubts),
      ]),
    ],
    hasUncomparedChanges:
      whole.hasUncomparedChanges === true ||
      left.length > 0 ||
      environments.some(({ result }) => result.doubts.length > 0),
  }
}

function compare(
  inputs: readonly [Input, Input],
  options: NonNullable<Parameters<typeof diff>[2]>,
): NetworkDiff & { readonly doubts: readonly string[] } {
  const parts = [
    diffIngress(...inputs, options.ingress),
    diffProxy(...inputs, options.proxy),
    diffDns(...inputs, options.corefile),
  ]
  const exposure = exposureChanges(...inputs, options.ingress)
  const connections = connectionChanges(...inputs)
  const modelled = parts.flatMap((part) => part.changes)
  const ofRequests = modelled.filter(({ verdict }) => verdict === 'lost-protection')
  // In a move to Gateway API, only the requests show whether a protection has moved too.
  const hasMoved = inputs.filter(({ snapshot }) => snapshot.ingresses.size > 0).length === 1
  const ofObjects = exposure.lostProtections.filter(({ url }) => !(hasMoved && url !== undefined))
  const verdicts = verdictChanges(...inputs, options)
  const unrendered = onlyUnrendered(inputs[1], inputs[0])
  const closed = groupBy(exposure.closed, ({ url, after }) => {
    if (after !== undefined) return 'cut'
    return unrendered.length > 0 ? 'not known' : url === undefined ? 'cut' : fateOf(url, inputs[1], options)
  })
  const doubtful = [
    ...withUnknownSide(closed.get('not known') ?? [], 'after', unrendered),
    ...verdicts.doubtful,
    ...connections.doubtful,
  ]
  const doubts =
    doubtful.length === 0
      ? []
      : [
          `connections that may be cut (see the other changes): ${listNames(
            doubtful.map(({ subject }) => subject),
            20,
          )}`,
        ]
  const groups = {
    exposed: withUnknownSide(exposure.exposed, 'before', onlyUnrendered(inputs[0], inputs[1])),
    lostProtections: [...ofRequests, ...ofObjects, ...connections.lostIsolation],
    cut: [...(closed.get('cut') ?? []), ...connections.cut, ...verdicts.cut],
    opened: connections.opened,
    changes: [
      ...doubtful.map((change) => ({
        ...change,
        after: change.after ?? 'unknown: something that is not evaluated may serve it',
      })),
      ...(closed.get('served') ?? []).map((change) => ({ ...change, after: 'another rule serves it' })),
      ...verdicts.other,
      ...diffEffects(resolverEffects(inputs[0], inputs[1]), resolverEffects(inputs[1], inputs[0])),
      ...diffEffects(policyEffects(inputs[0]), policyEffects(inputs[1])),
      ...modelled.filter(({ verdict }) => verdict !== 'lost-protection'),
    ],
  }
  const compared = policiesNotCompared(inputs)
  const notCompared = [...new Set(parts.flatMap((part) => part.notCompared))].filter((line) => !compared.includes(line))
  return {
    hasChanges:
      Object.values(groups).some(({ length }) => length > 0) || parts.some((part) => part.hasUncomparedChanges),
    ...groups,
    notCompared: [...doubts, ...notCompared, ...connections.notCompared, ...verdicts.notCompared],
    hasUncomparedChanges: doubts.length > 0 || parts.some((part) => part.hasUncomparedChanges),
    doubts,
    problems: parts[0]?.problems ?? [],
  }
}

/** The parts that may hold Services and routes, and that only `input` has without rendering them. */
function onlyUnrendered({ skipped = [] }: Input, other: Input): readonly string[] {
  const shared = new Set(other.skipped?.map(({ name, id = name }) => id))
  return skipped
    .filter(({ reason, digest }) => digest !== undefined && !['encrypted', 'not-manifest', 'field'].includes(reason))
    .map(({ name, id = name }) => id)
    .filter((id) => !shared.has(id))
}

/** What a side seems to lack may be in its parts that were not rendered. */
function withUnknownSide(
  changes: readonly EffectChange[],
  side: 'before' | 'after',
  unrendered: readonly string[],
): readonly EffectChange[] {
  if (unrendered.length === 0) return changes
  const doubt = `none, unless in what was not rendered: ${listNames(unrendered)}`
  return changes.map((change) => ({ ...change, [side]: change[side] ?? doubt }))
}

function policyEffects({ objects }: Input): readonly Effect[] {
  return networkPolicies(objects).flatMap((policy) => {
    const rules = (['ingress', 'egress'] as const).map((direction) => [
      direction,
      rulesOf(policy, direction) && withSortedKeys(policy.spec?.[direction] ?? []),
    ])
    return leafEffects(printRef(refOf(policy)), {
      podSelector: JSON.stringify(withSortedKeys(policy.spec?.podSelector ?? {})),
      ...Object.fromEntries(rules),
    })
  })
}

const titles = {
  exposed: 'Newly reachable from outside',
  lostProtections: 'Protections lost',
  cut: 'Connections cut',
  opened: 'Connections opened',
  changes: 'Other changes',
} as const

const sectionNames = Object.keys(titles) as (keyof typeof titles)[]

/** Prints the result of `diff` for a terminal, for a pull request comment, or as JSON. */
export function printDiff(result: NetworkDiff, format: 'text' | 'markdown' | 'json'): string {
  if (format === 'json') return printJson(result)
  const { notCompared } = result
  const keys = sectionNames.filter((key) => result[key].length > 0)
  const sections = keys.map((key) => {
    const body = printChanges(result[key], format)
    if (format === 'text') return `${titles[key]}:\n${body.replaceAll(/^(?=.)/gm, '  ')}`
    const isFolded = key === 'changes' && keys.length > 1
    return isFolded
      ? `<details><summary>${titles[key]} (${result[key].length})</summary>\n\n${body}\n</details>\n`
      : `### ${titles[key]}\n\n${body}`
  })
  const none = result.hasChanges
    ? 'Something differs that could not be compared.\n'
    : `No difference${notCompared.length === 0 ? '' : ' in what was compared'}.\n`
  const gaps =
    format === 'markdown'
      ? markdownList('Not compared:', notCompared)
      : notCompared.map((line) => `not compared: ${escapeLine(line)}\n`).join('')
  return (sections.join('\n') || none) + gaps
}
