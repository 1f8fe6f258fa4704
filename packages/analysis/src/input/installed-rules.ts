// Parses a node's iptables rules, from the file that the user passes with `--rules`, so that packets can be traced
// through them. The file is the output of iptables-save, `iptables -S` or `kubewire proxy render -o save`.

import { parseSave, type Ruleset } from '@kubewire/iptables-gen'
import { listingToSave, unprintedTables } from '@kubewire/iptables-gen/internal'
import { type IpFamily, quoteFound, type WithProblems } from '@kubewire/kube-model'
import { InputError } from '../errors.ts'

/**
 * Parses the rules of one IP family.
 *
 * @throws InputError when the text has no table or no built-in chain, or says that a table could not be printed
 */
export function readInstalledRules(text: string, family: IpFamily, fileName: string): WithProblems<Ruleset> {
  const [unprintedTable] = unprintedTables(text)
  if (unprintedTable !== undefined)
    throw new InputError(
      `${fileName}: table ${unprintedTable} is missing because iptables-save could not print it; the packet cannot be traced`,
    )
  // `listingToSave` converts the output of `iptables -S`, and returns `undefined` if it does not recognize the text.
  const parsed = parseSave(listingToSave(text) ?? familySection(text, family), { family, fileName })
  const tables = Object.values(parsed.value.tables)
  if (tables.length === 0) {
    const firstLine = text.split('\n').find((line) => line.trim() !== '')
    const foundText = firstLine === undefined ? 'nothing' : quoteFound(firstLine)
    throw new InputError(`${fileName}: expected iptables-save output, with tables such as *nat, found ${foundText}`)
  }
  if (!tables.some((chains) => builtInChains.some((name) => chains?.has(name)))) {
    throw new InputError(
      `${fileName}: no built-in chain such as PREROUTING: this is iptables-restore input; \`kubewire proxy render -o save\` prints rules that can be traced`,
    )
  }
  return parsed
}

const builtInChains = ['PREROUTING', 'INPUT', 'FORWARD', 'OUTPUT', 'POSTROUTING']

/**
 * Returns the section for one IP family, or the whole text if it has no heading for that family.
 * `kubewire proxy render` prints both families, under the headings `# IPv4` and `# IPv6`.
 */
function familySection(text: string, family: IpFamily): string {
  const parts = text.split(/^# IPv([46])$/m)
  const index = parts.indexOf(String(family))
  // `split` puts each captured family number at an odd index, followed by its section.
  return index % 2 === 1 ? (parts[index + 1] ?? '') : text
}
