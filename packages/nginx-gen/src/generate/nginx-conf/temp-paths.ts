// nginx creates all five of its temporary directories at every start, by default where only root may write.

import { type ConfigNode, directive, literal } from '../../language/syntax/node.ts'
import { parseConfig } from '../../language/syntax/parse.ts'

/** @param httpSnippet - a path that it sets is skipped, because nginx rejects a duplicate */
export function renderTempPaths(pathOf: (name: string) => string, httpSnippet = ''): ConfigNode[] {
  const inSnippet = parseConfig(httpSnippet).value.flatMap((node) => (node.kind === 'directive' ? node.name : []))
  return ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
    .filter((name) => !inSnippet.includes(`${name}_temp_path`))
    .map((name) => directive(`${name}_temp_path`, literal(pathOf(name.replace('_', '-')))))
}
