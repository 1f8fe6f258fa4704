// Checks and renders the target URL of a mirror or auth subrequest, for mirror.ts and the external-auth files. The URL
// may contain variables, so nginx checks it after expanding them: only an http or https URL without spaces or control
// characters reaches `proxy_pass`. A client therefore cannot reach a Unix socket or end the request line early.
//
// The *destination policy* (policy.ts) also forbids loopback, link-local addresses and the controller's own ports. To
// apply it to host names, nginx uses the controller as its DNS resolver.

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
import { whyDestinationForbidden } from './policy.ts'
import { encodeDestinationName, renderDestinationResolver } from './query-name.ts'

/** A subrequest. The caller sets `$mirror_target` or `$auth_target` to its URL. */
export interface Subrequest {
  readonly purpose: 'mirror' | 'auth'
  readonly url: string
  /** The server name to send as SNI. */
  readonly sniHost: string | Argument
  /** The values of the subrequest's headers, which may contain variables. */
  readonly headerValues: readonly string[]
  /** Whether to skip the destination policy, because it was already applied or an administrator chose the URL. */
  readonly skipsDestinationPolicy: boolean
}

/**
 * Returns the host and port of an http or https URL, or `undefined` if they cannot be read or a variable can change
 * them. `$uri` and `$request_uri` may follow them directly, because those values start with `/`.
 */
export function parseFixedHostPort(url: string): { readonly host: string; readonly port: number } | undefined {
  const [, scheme = '', host, port] =
    /^(https?):\/\/([\w.-]+|\[[0-9a-f:.]+\])(?::(\d{1,5}))?(?:[/?]|\$(?:request_)?uri\b|$)/i.exec(url) ?? []
  const defaultPort = scheme.toLowerCase() === 'https' ? 443 : 80
  return host === undefined ? undefined : { host: host.replaceAll(/[[\]]/g, ''), port: Number(port ?? defaultPort) }
}

/**
 * Returns why the destination policy forbids the URL in an annotation, or `undefined`. Only IP addresses and
 * `localhost` can be checked here; other names are checked when they are resolved.
 */
export function whyForbiddenUrl(
  url: string,
  purpose: Subrequest['purpose'],
  options: ControllerOptions,
): string | undefined {
  const { host = '', port = 0 } = parseFixedHostPort(url) ?? {}
  const address = /^localhost\.?$/i.test(host) ? '127.0.0.1' : host
  const isIpAddress = /^[\d.]+$|:/.test(address)
  return isIpAddress ? whyDestinationForbidden({ address, port, purpose }, options) : undefined
}

/**
 * Renders the last directives of the subrequest's location, and the `map` for the `http` block that validates its URL.
 *
 * The `map` copies the target URL to the variable that `proxy_pass` uses, or leaves that variable empty if the URL is
 * not acceptable. For `auth`, the variable is one of these (those for `mirror` are named alike):
 *
 * - `$auth_checked_url`: the host is replaced by a special name that the controller resolves, so that it can apply the
 *   destination policy to the addresses. The real host must then be set as the SNI name.
 * - `$auth_url`: the URL is used as it is. `isDirect` in the result is then true.
 */
export function renderSubrequest(
  { purpose, url, sniHost, headerValues, skipsDestinationPolicy }: Subrequest,
  { options, settings }: Pick<RenderContext, 'options' | 'settings'>,
): { readonly location: readonly ConfigNode[]; readonly http: ConfigNode; readonly isDirect: boolean } {
  // `options.host.hasResolver` is true in a running controller that answers nginx's DNS queries.
  const isDirect = skipsDestinationPolicy || needsNoLookup(url, settings['http-snippet']) || !options.host?.hasResolver
  const sniName = typeof sniHost === 'string' ? interpolated(sniHost) : sniHost
  const targetVariable = `$${purpose}_target`
  const passVariable = isDirect ? `$${purpose}_url` : `$${purpose}_checked_url`
  const entries = isDirect
    ? [directive(`~*^https?://(?!unix:)${urlCharactersPattern}\\z`, targetVariable)]
    : resolverUrlEntries(purpose)
  return {
    isDirect,
    location: [
      ...renderHeaderInjectionCheck(headerValues),
      ...(isDirect ? [] : [renderDestinationResolver(options), directive('proxy_ssl_name', sniName)]),
      // With a variable, nginx resolves the name at request time, so a name that does not resolve cannot fail a reload.
      directive('proxy_pass', passVariable),
    ],
    http: block(
      'map',
      [targetVariable, passVariable],
      [directive('volatile'), directive('default', literal('')), ...entries],
    ),
  }
}

/** Reports whether the host of a URL is an IP address, or an `upstream` in the administrator's `http-snippet`. */
function needsNoLookup(url: string, httpSnippet: string): boolean {
  const host = parseFixedHostPort(url)?.host
  const isUpstream = snippetDirectives(httpSnippet).some(({ name, args }) => name === 'upstream' && args[0] === host)
  return isUpstream || parseIp(host ?? '') !== undefined
}

/** A regex for any text without spaces and control characters. */
const urlCharactersPattern = '[^\\x00-\\x20\\x7f]*'

/**
 * Returns `map` entries that replace the URL's host with a name under `destination.invalid`. That name encodes the
 * host, port, purpose and namespace for the controller, which resolves it. For an Ingress in the namespace `shop`:
 *
 * - before: `https://login.example.org/check`
 * - after: `https://login.example.org_.443.auth.shop.destination.invalid:443/check`
 */
function resolverUrlEntries(purpose: Subrequest['purpose']): readonly ConfigNode[] {
  // The regex captures the scheme as `$1`, the host as `$2`, the port as `$3` and the path as `$4`.
  const entry = (scheme: string, portPattern: string, port: string): ConfigNode =>
    directive(
      `~*^(${scheme})://([\\w.-]+)${portPattern}([/?]${urlCharactersPattern}|)\\z`,
      interpolated(`$1://${encodeDestinationName('$2', port, purpose, '$namespace')}:${port}$4`),
    )
  // Without a port, an empty group keeps the path in `$4`.
  const noPort = '()'
  const explicitPort = ':(\\d{1,5})'
  return [entry('http', noPort, '80'), entry('https', noPort, '443'), entry('https?', explicitPort, '$3')]
}

/**
 * Renders checks that return 400 if a variable in a header contains a line break or NUL. nginx decodes `$uri`,
 * `$remote_user` and others, and does not escape them in a header.
 */
function renderHeaderInjectionCheck(headerValues: readonly string[]): readonly ConfigNode[] {
  const names = headerValues.flatMap((text) => [...text.matchAll(/\$\{?([a-z_]\w*)/gi)].map(([, name = '']) => name))
  return [...new Set(names)]
    .filter((name) => !singleLineVariable.test(name))
    .map((name) => block('if', [`$${name}`, '~', regex('[\\x00\\r\\n]')], [directive('return', 400)]))
}

/**
 * Variables that need no such check: nginx generates them or does not decode them. `$ssl_client_cert` has line breaks,
 * but nginx turns them into continuation lines.
 */
const singleLineVariable = /^(?:host|scheme|request_uri|escaped_request_uri|ssl_client_cert|(?:http|cookie)_\w+)$/i
