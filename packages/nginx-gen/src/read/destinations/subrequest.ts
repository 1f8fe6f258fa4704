// The target of a mirror or auth subrequest. Its URL is checked after variables are expanded: only an http or https URL
// without spaces and control characters reaches `proxy_pass`, so a request cannot name a Unix socket or end the request line.

import { parseIp } from '@kubewire/kube-model'
import {
  type Argument,
  block,
  type ConfigNode,
  directive,
  interpolated,
  literal,
  regex,
} from '../../language/syntax/node.ts'
import { snippetDirectives } from '../../language/syntax/snippet.ts'
import type { ControllerOptions } from '../flags/controller-options.ts'
import type { RenderContext } from '../model/annotation.ts'
import { whyForbidden } from './policy.ts'
import { destinationName, renderDestinationResolver } from './query-name.ts'

/** A subrequest whose URL is in the variable `$USE_target`. */
export interface Subrequest {
  readonly use: 'mirror' | 'auth'
  readonly url: string
  /** The name for SNI. */
  readonly host: string | Argument
  /** Header values that may have variables. */
  readonly headers: readonly string[]
  /** Whether the policy was applied elsewhere, or an administrator chose the destination. */
  readonly isTrusted: boolean
}

/** The host and port of a URL; `undefined` if a variable can change them. */
export function fixedAuthority(url: string): { readonly host: string; readonly port: number } | undefined {
  const [, scheme = '', host, port] =
    /^(https?):\/\/([\w.-]+|\[[0-9a-f:.]+\])(?::(\d{1,5}))?(?:[/?]|\$(?:request_)?uri\b|$)/i.exec(url) ?? []
  const defaultPort = scheme.length === 5 ? 443 : 80
  return host === undefined ? undefined : { host: host.replaceAll(/[[\]]/g, ''), port: Number(port ?? defaultPort) }
}

/** Why a tenant's URL is forbidden, as far as its text tells. */
export function whyForbiddenUrl(url: string, use: Subrequest['use'], options: ControllerOptions): string | undefined {
  const { host = '', port = 0 } = fixedAuthority(url) ?? {}
  const address = /^localhost\.?$/i.test(host) ? '127.0.0.1' : host
  return /^[\d.]+$|:/.test(address) ? whyForbidden({ address, port, use }, options) : undefined
}

/** The directives that end the subrequest's location, and the map that they need in `http`. */
export function renderSubrequest(
  { use, url, host, headers, isTrusted }: Subrequest,
  { options, settings }: Pick<RenderContext, 'options' | 'settings'>,
): { readonly location: readonly ConfigNode[]; readonly http: ConfigNode; readonly isDirect: boolean } {
  const fixed = fixedAuthority(url)?.host
  const isUpstream = snippetDirectives(settings['http-snippet']).some(
    ({ name, args }) => name === 'upstream' && args[0] === fixed,
  )
  const isDirect = isTrusted || isUpstream || parseIp(fixed ?? '') !== undefined || !options.host?.hasResolver
  const variable = `$${use}_${isDirect ? 'url' : 'checked_url'}`
  const entries = isDirect ? [directive(`~*^https?://(?!unix:)${urlText}\\z`, `$${use}_target`)] : checkedUrls(use)
  return {
    isDirect,
    location: [
      ...renderHeaderCheck(headers),
      ...(isDirect
        ? []
        : [
            renderDestinationResolver(options),
            directive('proxy_ssl_name', typeof host === 'string' ? interpolated(host) : host),
          ]),
      // A variable also makes nginx resolve the name at the request: an unknown one cannot stop a reload.
      directive('proxy_pass', variable),
    ],
    http: block(
      'map',
      [`$${use}_target`, variable],
      [directive('volatile'), directive('default', literal('')), ...entries],
    ),
  }
}

const urlText = '[^\\x00-\\x20\\x7f]*'

function checkedUrls(use: Subrequest['use']): readonly ConfigNode[] {
  const entry = (scheme: string, portPattern: string, port: string): ConfigNode =>
    directive(
      `~*^(${scheme})://([\\w.-]+)${portPattern}([/?]${urlText}|)\\z`,
      interpolated(`$1://${destinationName('$2', port, use, '$namespace')}:${port}$4`),
    )
  return [entry('http', '()', '80'), entry('https', '()', '443'), entry('https?', ':(\\d{1,5})', '$3')]
}

/** nginx decodes `$uri`, `$remote_user` and others, and does not escape them in a header. */
function renderHeaderCheck(headers: readonly string[]): readonly ConfigNode[] {
  const names = headers.flatMap((text) => [...text.matchAll(/\$\{?([a-z_]\w*)/gi)].map(([, name = '']) => name))
  return [...new Set(names)]
    .filter((name) => !singleLineVariable.test(name))
    .map((name) => block('if', [`$${name}`, '~', regex('[\\x00\\r\\n]')], [directive('return', 400)]))
}

/** nginx takes these from the request as they were sent, or generates them; it folds the lines of `$ssl_client_cert`. */
const singleLineVariable = /^(?:host|scheme|request_uri|escaped_request_uri|ssl_client_cert|(?:http|cookie)_\w+)$/i
