// Rewrites the lines of `notCompared`, which describe the input that `diff` could not compare, as sentences for a pull
// request comment. The lines themselves must keep their format, because programs parse them.

/** For each title of a `notCompared` line, why the effect of its items is unknown. */
const reasons = new Map([
  ['objects of other APIs that differ', 'Kubewire does not evaluate this API'],
  ['objects and files that were not rendered or read that differ', 'Kubewire could not render or read this'],
  [
    'settings of proxies and network plugins that differ',
    'Kubewire does not evaluate the settings of this proxy or network plugin',
  ],
  [
    'labels that other policies may select by that differ',
    'A policy that Kubewire does not evaluate may select by this label',
  ],
  ['annotations that other controllers act on that differ', 'Another controller acts on this annotation'],
  ['objects with several definitions that differ', 'The files define this more than once'],
  ['changed files that nothing renders', 'No environment renders this'],
  ['changed values files that no environment reads', 'No environment reads these values'],
  [
    'changes that take effect in no environment',
    'This takes effect in no environment, but may where the chart gets fewer values',
  ],
])

/**
 * Converts a line of the form `TITLE: COUNT (ITEMS)`, optionally preceded by `in ENVIRONMENTS: `, into sentences. Any
 * other line only gets a capital letter and a full stop.
 */
export function uncomparedSentence(line: string): string {
  const [, environments, rest = line] = /^in ([\w./, -]+): (.*)$/s.exec(line) ?? []
  const [, title, list] = /^([^:]+): \d+ \((.*)\)$/s.exec(rest) ?? []
  const startSentence = (text: string): string =>
    environments ? `In ${environments}, ${text}` : text.replace(/^[a-z](?=[a-z]* )/, (letter) => letter.toUpperCase())
  if (title === undefined || list === undefined) return `${startSentence(rest).replace(/\.$/, '')}.`
  // For example, `NAME (changed) [PATHS]` becomes `NAME changed in PATHS`, and `NAME (added)` becomes `NAME was added`.
  const items = list
    .replaceAll(/ \(changed\) \[(.*?)\](?=, [^[\]]* \((?:changed|added|removed)\)|$)/g, ' changed in $1')
    .replaceAll(' (changed)', ' changed')
    .replaceAll(/ \((added|removed)\)/g, ' was $1')
  const reason = reasons.get(title)
  if (reason === undefined) return `${startSentence(title)}: ${items}.`
  const change = items === list ? `${items} changed` : items
  return `${environments ? startSentence(change) : change}. ${reason}.`
}
