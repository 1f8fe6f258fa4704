// Exempts a server from the access checks and limits that it would inherit from the ConfigMap's `http-snippet`.

import { type ConfigNode, directive, lua } from '../../language/syntax/node.ts'
import { mayContainDirective, snippetDirectives } from '../../language/syntax/snippet.ts'
import type { Settings } from '../../read/config-map/registry.ts'
import type { ControllerOptions } from '../../read/flags/controller-options.ts'

export function renderHttpSnippetOptOut(settings: Settings, { modules }: ControllerOptions): readonly ConfigNode[] {
  const snippet = snippetDirectives(settings['http-snippet'])
  if (snippet.length === 0) return []
  // With `enable-modsecurity`, the server already turns it off.
  const mayTurnOffModsecurity = modules.modsecurity !== undefined && !settings['enable-modsecurity']
  return [
    directive('satisfy', 'any'),
    directive('allow', 'all'),
    // A server cannot remove an inherited `limit_req` or `limit_conn`.
    directive('limit_req_dry_run', 'on'),
    directive('limit_req_log_level', 'info'),
    directive('limit_conn_dry_run', 'on'),
    directive('limit_conn_log_level', 'info'),
    directive('limit_rate', 0),
    // These modules can reject a request whatever `satisfy` says.
    ...(['access_by_lua', 'server_rewrite_by_lua'] as const)
      .filter((hook) => mayContainDirective(snippet, new RegExp(`^${hook}`)))
      .map((hook) => lua(`${hook}_block`, 'return')),
    ...(mayTurnOffModsecurity && mayContainDirective(snippet, /^modsecurity$/)
      ? [directive('modsecurity', 'off')]
      : []),
  ]
}
