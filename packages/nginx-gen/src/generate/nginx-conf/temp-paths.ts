// Renders the `*_temp_path` directives of an `http` block. All five are needed, because nginx creates these directories
// at every start, and by default in a location that only root can write to.

import { type ConfigNode, directive, literal } from '../../language/syntax/node.ts'
import { parseConfig } from '../../language/syntax/parse.ts'

/**
 * Renders one directive for each temporary directory.
 *
 * @param pathOf - returns the directory for a name such as `client-body` or `proxy`
 * @param httpSnippet - paths that this snippet sets are skipped, because nginx rejects a duplicate directive
 */
export function renderTempPaths(pathOf: (name: string) => string, httpSnippet = ''): ConfigNode[] {
  const inSnippet = parseConfig(httpSnippet).value.flatMap((node) => (node.kind === 'directive' ? node.name : []))
  return ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
    .filter((name) => !inSnippet.includes(`${name}_temp_path`))
    .map((name) => directive(`${name}_temp_path`, literal(pathOf(name.replace('_', '-')))))
}
