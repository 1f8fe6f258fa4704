// Validates what an extension's `render` and `transform` return. An extension may be untyped JavaScript, and the
// renderer and the printer skip what they do not know, which could be a protection.
//
// An Event shows only the first 80 characters of a message.

import { quoteFound } from '@kubewire/kube-model'
import { expectSynchronous, nestedValuesOf } from '@kubewire/kube-model/internal'
import type { Argument, ConfigNode, ConfigTree, TextArgument } from '../../language/syntax/node.ts'
import { locationSections, type PlacedOutput } from '../../read/model/placed-output.ts'

/** @throws Error if an output is malformed. `source` names the function that returned them. */
export function checkOutputs(outputs: readonly PlacedOutput[], source: string): void {
  checkResult(outputs, source, () => {
    for (const output of outputs) checkOutput(output)
  })
}

/** @throws Error if the result of `transform` is malformed */
export function checkTransformed(tree: ConfigTree): void {
  checkResult(tree, 'transform', () => checkNodes(tree, 'the result of transform'))
}

/** A promise never passes `check`, so only a malformed result is searched for promises. */
function checkResult(result: unknown, source: string, check: () => void): void {
  try {
    check()
  } catch (error) {
    expectSynchronous(result, source, nestedValuesOf(result))
    throw error
  }
}

function checkOutput(output: PlacedOutput): void {
  switch (output?.kind) {
    case 'location':
      if (!locationSections.includes(output.slot))
        throw new Error(`unknown section ${quoteFound(output.slot)} in at; expected ${locationSections.join(', ')}`)
      checkNodes(output.nodes, 'at')
      return
    case 'server':
    case 'http':
      checkNodes(output.nodes, output.kind === 'server' ? 'inServer' : 'inHttp')
      return
    case 'request-header':
      checkText(output.name)
      if (!isText(output.value)) checkArgument(output.value, 'requestHeader')
      return
    case 'host-redirect':
      checkText(output.path)
      checkArgument(output.target, 'a redirect')
      return
    default:
      fail('at, inServer, inHttp or requestHeader from render', output)
  }
}

function checkNodes(nodes: ConfigTree, parent: string): void {
  if (!Array.isArray(nodes)) fail(`a list of directives in ${parent}`, nodes)
  for (const node of nodes) checkNode(node, parent)
}

function checkNode(node: ConfigNode, parent: string): void {
  switch (node?.kind) {
    case 'directive':
    case 'block':
      checkText(node.name)
      if (!Array.isArray(node.args)) fail(`a list of arguments in ${node.name}`, node.args)
      for (const argument of node.args) checkArgument(argument, node.name)
      if (node.kind === 'block') checkNodes(node.children, node.name)
      return
    case 'comment':
    case 'raw':
      checkText(node.text)
      return
    case 'lua':
      checkText(node.name)
      checkText(node.code)
      return
    default:
      fail(`a directive or block in ${parent}`, node)
  }
}

function checkArgument(argument: Argument, parent: string): void {
  if (argument?.kind !== 'list') checkTextArgument(argument, parent)
  else for (const item of argument.items) checkTextArgument(item, parent)
}

const textKinds: readonly TextArgument['kind'][] = ['word', 'literal', 'interpolated', 'regex']

function checkTextArgument(argument: TextArgument, parent: string): void {
  if (!textKinds.includes(argument?.kind)) fail(`an argument in ${parent}`, argument)
  checkText(argument.text)
}

function isText(value: unknown): boolean {
  return typeof value === 'string' || typeof value === 'number'
}

function checkText(text: unknown): void {
  if (!isText(text)) fail('text', text)
}

const kindNames: ReadonlyMap<unknown, string> = new Map([
  ['directive', 'a directive'],
  ['block', 'a block'],
  ['location', 'the result of at'],
  ['server', 'the result of inServer'],
  ['http', 'the result of inHttp'],
])

function fail(expected: string, found: unknown): never {
  throw new Error(`expected ${expected}, got ${describe(found)}`)
}

function describe(found: unknown): string {
  if (Array.isArray(found)) return 'a list'
  if (typeof found === 'string' || typeof found === 'function') return `a ${typeof found}`
  if (typeof found !== 'object' || found === null) return String(found)
  return 'kind' in found ? (kindNames.get(found.kind) ?? `the kind ${String(found.kind)}`) : 'an object'
}
