// An in-memory model of `iptables-restore --noflush`, for tests of the code that generates its input. It applies the
// input to tables, and checks that the chains and rules it refers to exist. Rules are treated as plain text.

/** The rule lines, without `-A CHAIN`, by table and chain. */
export type RestoreModel = Map<string, Map<string, string[]>>

const builtInChains: { readonly [table: string]: readonly string[] } = {
  filter: ['INPUT', 'FORWARD', 'OUTPUT'],
  nat: ['PREROUTING', 'INPUT', 'OUTPUT', 'POSTROUTING'],
}

/** Returns the model of a kernel with only the empty built-in chains. */
export function emptyRestoreModel(): RestoreModel {
  return new Map(
    Object.entries(builtInChains).map(([table, chains]) => [
      table,
      new Map(chains.map((name) => [name, [] as string[]])),
    ]),
  )
}

/**
 * Applies iptables-restore input. Throws for an unknown table, chain, rule, target or command, and for the deletion of
 * a non-empty chain. The model is then in an undefined state.
 */
export function applyRestore(model: RestoreModel, text: string): void {
  let chains: Map<string, string[]> = new Map()
  // `*TABLE` selects a table, `:CHAIN POLICY` creates or empties a chain, and `COMMIT` ends the table's commands.
  for (const line of text.split('\n')) {
    if (line.startsWith('*')) chains = model.get(line.slice(1)) ?? reject(line, 'no such table')
    else if (line.startsWith(':')) chains.set(line.slice(1, line.indexOf(' ')), [])
    else if (line === 'COMMIT') checkReferences(chains)
    else if (line !== '') applyLine(chains, line)
  }
}

/** Prints the model in iptables-save format, which `parseSave` can read. */
export function printRestoreModel(model: RestoreModel): string {
  const parts: string[] = []
  for (const [table, chains] of model) {
    parts.push(`*${table}`)
    for (const name of chains.keys())
      parts.push(`:${name} ${builtInChains[table]?.includes(name) ? 'ACCEPT' : '-'} [0:0]`)
    for (const [name, rules] of chains) for (const rule of rules) parts.push(`-A ${name} ${rule}`)
    parts.push('COMMIT')
  }
  return `${parts.join('\n')}\n`
}

function applyLine(chains: Map<string, string[]>, line: string): void {
  const [command = '', name = ''] = line.split(' ', 2)
  const rules = chains.get(name) ?? reject(line, 'no such chain')
  // The rule follows the command and the chain name, each of which ends with a space.
  const rule = line.slice(command.length + name.length + 2)
  if (command === '-A') rules.push(rule)
  else if (command === '-I') rules.unshift(rule)
  else if (command === '-D') {
    const index = rules.indexOf(rule)
    if (index < 0) reject(line, 'no such rule')
    rules.splice(index, 1)
  } else if (command === '-X') {
    if (rules.length > 0) reject(line, 'the chain is not empty')
    chains.delete(name)
  } else reject(line, 'unknown command')
}

const builtInTargets = new Set(['ACCEPT', 'DROP', 'RETURN', 'REJECT', 'DNAT', 'MARK', 'MASQUERADE'])

/** Throws if the target of a rule's `-j` or `-g` is neither a known built-in target nor a chain of the table. */
function checkReferences(chains: ReadonlyMap<string, readonly string[]>): void {
  for (const rules of chains.values()) {
    for (const rule of rules) {
      const target = / ?-[jg] (\S+)/.exec(rule)?.[1]
      if (target !== undefined && !builtInTargets.has(target) && !chains.has(target)) reject(rule, 'no such target')
    }
  }
}

function reject(line: string, reason: string): never {
  throw new Error(`iptables-restore would reject "${line}": ${reason}`)
}
