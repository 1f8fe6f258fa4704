// Rewords advice for `kubewire test`, which takes from a scenario what other commands take from flags.

const rewordings: readonly (readonly [RegExp, string])[] = [
  [/ Use --debug flag to render out invalid YAML/g, ''],
  [/, or pipe rendered manifests to -f -/g, ''],
  [/ask with --from /g, 'set from to '],
  [/expected --from /g, 'expected from to be '],
  [/ask with --credentials all/g, 'set credentials: [all]'],
  [/of this hop with -v/g, 'of this hop with kubewire explain -v'],
  [/put the name in the URL: (\S+) --resolve \S+/g, 'put the name in the URL: $1'],
]

export const inScenarioTerms = (text: string): string =>
  rewordings.reduce((reworded, [pattern, replacement]) => reworded.replaceAll(pattern, replacement), text)
