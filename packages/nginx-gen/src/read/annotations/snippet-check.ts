// Checks the text of a snippet annotation for snippets.ts. A snippet must parse on its own, so that it cannot close the
// enclosing block, and must not use the listed directives that run code, read files or affect the whole nginx process.
// It must not proxy to a Unix socket either.

import { isKeyValueBlock } from '../../language/syntax/directives.ts'
import type { ConfigTree } from '../../language/syntax/node.ts'
import { parseConfig } from '../../language/syntax/parse.ts'

const forbiddenDirective =
  /^(?:load_module|include|alias|root|ssl_engine|env|user|js_.*|perl.*|.*_by_lua.*|lua_.*|proxy_pass_unix|working_directory|daemon|master_process|pid|error_log)$/

/**
 * Returns why a snippet is rejected, or `undefined` if it is acceptable. With `allowsUnsafe`, only its syntax is
 * checked.
 */
export function whySnippetRejected(text: string, allowsUnsafe: boolean): string | undefined {
  const parsed = parseConfig(text)
  const [problem] = parsed.problems
  if (problem !== undefined) return `expected nginx configuration: ${problem.message}`
  const name = allowsUnsafe ? undefined : findForbiddenDirective(parsed.value)
  return name === undefined
    ? undefined
    : `the directive ${name} is not allowed in a snippet unless the controller runs with --allow-unsafe-snippet-directives`
}

/** Returns the first forbidden directive at any depth, as the error message names it: `root`, `proxy_pass to unix:`. */
function findForbiddenDirective(tree: ConfigTree): string | undefined {
  for (const node of tree) {
    if (node.kind === 'lua') return node.name
    if (node.kind !== 'directive' && node.kind !== 'block') continue
    if (forbiddenDirective.test(node.name)) return node.name
    const [target] = node.args
    const isUnixSocket = target?.kind !== 'list' && /unix:/i.test(target?.text ?? '')
    if (node.name.endsWith('_pass') && isUnixSocket) return `${node.name} to unix:`
    if (node.kind !== 'block') continue
    // The lines of a block such as `map` start with keys, so `root` is not a directive there. nginx still
    // honours `include` in such a block, so that is checked separately.
    const nested = isKeyValueBlock(node.name) ? undefined : findForbiddenDirective(node.children)
    if (nested !== undefined) return nested
    if (node.children.some((child) => 'name' in child && child.name === 'include')) return 'include'
  }
  return undefined
}

/** The text for the annotation reference that says how snippet annotations differ from those of ingress-nginx. */
export const snippetDifference =
  'Lua, include, root and alias need --allow-unsafe-snippet-directives; argument values are only checked when nginx loads the snippet'
