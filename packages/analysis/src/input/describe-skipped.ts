// Formats the notes in which commands such as `audit` and `diff` tell the user which files and objects were skipped
// while reading manifests.

import type { Skipped, SkipReason } from './input.ts'

const descriptions: { readonly [reason in SkipReason]: string } = {
  'not-manifest': 'skipped files that are not manifests',
  encrypted: 'skipped objects that are encrypted with SOPS',
  invalid: 'skipped objects that the API server rejects',
  kustomization: 'kustomizations not rendered',
  patch: 'kustomize patches not applied',
  chart: 'Helm charts not rendered',
  release: 'Flux and Argo CD objects not rendered',
  remote: 'remote resources and charts not downloaded (see --allow-downloads)',
  unlisted: 'skipped files that the kustomization of their directory does not list',
  field: 'Flux and Argo CD objects rendered without some of their fields',
  submodule: 'git submodules that are not checked out',
  template: 'templates not rendered',
}

/** Returns one line for each skip reason, with the count and the first `limit` names. */
export function describeSkipped(skipped: readonly Skipped[], limit = 3): readonly string[] {
  return [...Map.groupBy(skipped, ({ reason }) => reason)].map(([reason, items]) => {
    const names = items.map(({ name, why }) => {
      // `why` is the item's own error message. To keep the line short, only the first item shows it. A `limit` above
      // the default of 3, as with `--verbose`, asks for detail, so every item shows its message.
      const isExplained = limit > 3 || name === items[0]?.name
      return isExplained && why !== undefined ? `${name}: ${shortenMiddle(why)}` : name
    })
    return `${descriptions[reason]}: ${printCountAndNames(names, limit)}`
  })
}

/** Shortens a long error message in the middle, because kubectl and helm print the cause last. */
function shortenMiddle(why: string): string {
  return why.length <= 1000 ? why : `${why.slice(0, 300)} … ${why.slice(-700)}`
}

/** Formats the count of distinct names and the first `limit` of them, like `5 (a, b, c, …)`. */
export function printCountAndNames(all: readonly string[], limit = 3): string {
  const names = [...new Set(all)]
  return `${names.length} (${names.slice(0, limit).join(', ')}${names.length > limit ? ', …' : ''})`
}
