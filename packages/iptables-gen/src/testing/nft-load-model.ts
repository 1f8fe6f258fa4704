// An in-memory model of how `nft -f` changes the `kube-proxy` table, for testing generated nft transactions without a
// kernel. It detects some of the errors that would make a transaction fail, and shows the resulting table. Rules are
// kept as text, and only the names of the chains, sets and maps that they refer to are checked.

/** The modelled table, by name of chain, set or map. */
export interface NftLoadModel {
  /** `hook` is the hook declaration of a base chain, and empty for other chains. */
  readonly chains: Map<string, { readonly hook: string; readonly rules: readonly string[] }>
  /**
   * The sets and maps. `definition` is the body without the elements, such as `type ipv4_addr;`. `elements` maps the
   * key of each element to its full text.
   */
  readonly setsAndMaps: Map<string, { readonly definition: string; readonly elements: Map<string, string> }>
}

/** Returns the model of a kernel without the table. */
export function emptyNftLoadModel(): NftLoadModel {
  return { chains: new Map(), setsAndMaps: new Map() }
}

/**
 * Applies one transaction to `model`. Throws on the errors that are modelled, such as a reference to a missing chain.
 * Unlike the kernel, it does not roll back, so the model must not be used after an error.
 */
export function applyNftLoad(model: NftLoadModel, text: string): void {
  for (const line of text.split('\n')) if (line !== '') applyLine(model, line)
  // At the end of the transaction, every chain, set or map that a rule or element refers to must exist.
  for (const [name, { rules }] of model.chains)
    for (const rule of rules)
      for (const referenced of referencedNames(rule)) assertNameExists(model, referenced, `chain ${name}`)
  for (const [name, { elements }] of model.setsAndMaps)
    for (const element of elements.values())
      for (const referenced of referencedNames(element)) assertNameExists(model, referenced, `map ${name}`)
}

/** Prints the model in a canonical order, for comparison. */
export function printNftLoadModel({ chains, setsAndMaps }: NftLoadModel): string {
  const lines = [
    ...[...chains].map(([name, { hook, rules }]) => `chain ${name} ${hook}\n${rules.join('\n')}`),
    ...[...setsAndMaps].map(
      ([name, { definition, elements }]) => `${name} ${definition}\n${[...elements.values()].sort().join('\n')}`,
    ),
  ]
  return lines.sort().join('\n')
}

function applyLine(model: NftLoadModel, line: string): void {
  // A line is `VERB KIND FAMILY kube-proxy NAME BODY`, such as `add rule ip kube-proxy services jump x`.
  const [, verb = '', kind = '', rest = ''] = /^(add|delete|flush) (\w+) ip6? kube-proxy ?(.*)$/.exec(line) ?? []
  const [, name = '', body = ''] = /^(\S+) ?(.*)$/.exec(rest) ?? []
  const command = `${verb} ${kind}`
  if (command === 'add chain') addChain(model, name, body)
  else if (command === 'add rule') addRules(model, name, [body])
  else if (command === 'add set' || command === 'add map') addSetOrMap(model, name, body)
  else if (command === 'add element') addElements(model, name, withoutBraces(body))
  else if (command === 'delete element') deleteElement(model, name, withoutBraces(body))
  else if (command === 'flush chain') setRules(model, name, [])
  else if (command === 'delete chain') deleteChain(model, name)
  else if (command === 'delete set' || command === 'delete map') model.setsAndMaps.delete(name)
  else if (command === 'delete table') for (const map of Object.values(model)) map.clear()
  else if (command !== 'add table') throw new Error(`not known: ${line}`)
}

function withoutBraces(text: string): string {
  return text.slice('{ '.length, -' }'.length)
}

function addChain(model: NftLoadModel, name: string, body: string): void {
  // The body is `{ RULE; RULE; }`. That of a base chain starts with its hook: `type nat hook output priority -100; `.
  const [, hook = '', rules = ''] = /^\{ (type \w+ hook \w+ priority -?\d+; )?(.*)\}$/.exec(body) ?? []
  if (!model.chains.has(name)) model.chains.set(name, { hook, rules: [] })
  if (rules.trim() !== '') addRules(model, name, rules.trim().replace(/;$/, '').split('; '))
}

function addRules(model: NftLoadModel, name: string, rules: readonly string[]): void {
  setRules(model, name, [...(model.chains.get(name)?.rules ?? []), ...rules])
}

function setRules(model: NftLoadModel, name: string, rules: readonly string[]): void {
  const chain = model.chains.get(name)
  if (chain === undefined) throw new Error(`no chain ${name}`)
  model.chains.set(name, { ...chain, rules })
}

/** Deletes a chain. Like the kernel, it fails unless the chain exists and is empty. */
function deleteChain(model: NftLoadModel, name: string): void {
  if (model.chains.get(name)?.rules.length !== 0) throw new Error(`chain ${name} is not there, or not empty`)
  model.chains.delete(name)
}

function addSetOrMap(model: NftLoadModel, name: string, body: string): void {
  // The body is `{ DEFINITION; elements = { A, B }; }`, in which the elements are optional.
  const [, definition = '', elements] = /^\{ (.*?;) ?(?:elements = \{ (.*) \}; )?\}$/.exec(body) ?? []
  const existing = model.setsAndMaps.get(name)
  if (existing !== undefined && withoutTimeout(existing.definition) !== withoutTimeout(definition))
    throw new Error(`${name} is another one`)
  model.setsAndMaps.set(name, { definition, elements: existing?.elements ?? new Map() })
  if (elements !== undefined) addElements(model, name, elements)
}

// Removes the timeout, the only part of a definition that may change when a set is added again.
function withoutTimeout(definition: string): string {
  return definition.replace(/ timeout \w+;/, '')
}

function addElements(model: NftLoadModel, name: string, list: string): void {
  const container = model.setsAndMaps.get(name)
  if (container === undefined) throw new Error(`no set or map ${name}`)
  for (const element of list.split(', ')) {
    const key = elementKeyOf(element)
    const existing = container.elements.get(key)
    if (existing !== undefined && existing !== element) throw new Error(`${key} is in ${name} with another value`)
    container.elements.set(key, element)
  }
}

function deleteElement(model: NftLoadModel, name: string, key: string): void {
  if (model.setsAndMaps.get(name)?.elements.delete(key) !== true) throw new Error(`${key} is not in ${name}`)
}

/** Returns the key of an element, which is written `KEY [comment "…"] [: VALUE]`. */
function elementKeyOf(element: string): string {
  return element.replace(/ (?:comment "|: ).*$/, '')
}

/** Returns the chains (`jump NAME`, `goto NAME`), sets and maps (`@NAME`) that a rule or element refers to. */
function referencedNames(text: string): readonly string[] {
  return [...text.matchAll(/(?:goto|jump|@)\s?([^\s,}]+)/g)].map(([, name = '']) => name)
}

function assertNameExists({ chains, setsAndMaps }: NftLoadModel, name: string, referrer: string): void {
  if (!chains.has(name) && !setsAndMaps.has(name)) throw new Error(`${referrer} names ${name}, which is not there`)
}
