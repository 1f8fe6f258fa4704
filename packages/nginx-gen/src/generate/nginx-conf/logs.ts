// Renders `log_format`, `access_log` and `error_log` from the ConfigMap settings, for the main context and the `http`
// and `stream` blocks. `paths` has the controller's replacements for the default log files and for `/dev/stdout`, which
// nginx may be unable to open.

import { familyOf } from '@kubewire/kube-model'
import {
  type Argument,
  type ConfigNode,
  directive,
  interpolated,
  list,
  literal,
  word,
} from '../../language/syntax/node.ts'
import type { Model } from '../../read/model/model.ts'
import type { ConfigPaths } from './paths.ts'

/** Renders the log format and the access log of the `http` block. */
export function renderHttpLogs({ settings }: Model, paths: ConfigPaths): readonly ConfigNode[] {
  const format = directive(
    'log_format',
    'upstreaminfo',
    ...escapeParameter(settings),
    interpolated(settings['log-format-upstream']),
  )
  if (settings['disable-access-log'] || settings['disable-http-access-log'])
    return [format, directive('access_log', 'off')]
  const path = settings['http-access-log-path'] || settings['access-log-path']
  const params = settings['access-log-params'].split(' ').filter((text) => text !== '')
  const target = settings['enable-syslog'] ? syslogTarget(settings) : literal(accessLogPath(path, paths))
  const logParams = settings['enable-syslog'] ? [] : params.map(literal)
  // `$loggable` is 0 for the URLs in the setting `skip-access-log-urls`.
  return [format, directive('access_log', target, 'upstreaminfo', ...logParams, 'if=$loggable')]
}

/** Renders the log format and the access log of the `stream` block. */
export function renderStreamLogs({ settings }: Model, paths: ConfigPaths): readonly ConfigNode[] {
  const format = directive('log_format', 'log_stream', interpolated(settings['log-format-stream']))
  if (settings['disable-access-log'] || settings['disable-stream-access-log'])
    return [format, directive('access_log', 'off')]
  const path = settings['stream-access-log-path'] || settings['access-log-path']
  const params = settings['access-log-params'].split(' ').filter((text) => text !== '')
  return [format, directive('access_log', literal(accessLogPath(path, paths)), 'log_stream', ...params.map(literal))]
}

/** Renders `error_log`. The main context, `http` and `stream` all use the same directive. */
export function renderErrorLog({ settings, options }: Model, paths: ConfigPaths): ConfigNode {
  const target = settings['enable-syslog'] ? syslogTarget(settings) : literal(errorLogPath(settings, paths))
  return directive('error_log', target, options.debugLog ? 'debug' : settings['error-log-level'])
}

/** Returns `path`, or its replacement from `paths` if it is standard output or the default access log. */
function accessLogPath(path: string, paths: ConfigPaths): string {
  if (isStdout(path)) return paths.stdout ?? '/dev/stdout'
  if (path !== '/var/log/nginx/access.log') return path
  return paths.accessLog ?? path
}

function errorLogPath(settings: Model['settings'], paths: ConfigPaths): string {
  const path = settings['error-log-path']
  if (isStdout(path)) return paths.stdout ?? '/dev/stdout'
  // If `/dev/stdout` needs a replacement, nginx may be unable to open `/dev/stderr` too. The keyword `stderr` makes it
  // write to standard error without opening a path.
  if (path === '/dev/stderr' && paths.stdout !== undefined) return 'stderr'
  return path === '/var/log/nginx/error.log' ? (paths.errorLog ?? path) : path
}

function isStdout(path: string): boolean {
  return path === 'stdout' || path === '/dev/stdout'
}

function escapeParameter(settings: Model['settings']): Argument[] {
  if (settings['log-format-escape-none']) return [word('escape=none')]
  return settings['log-format-escape-json'] ? [word('escape=json')] : []
}

function syslogTarget(settings: Model['settings']): Argument {
  const host = settings['syslog-host'] || '127.0.0.1'
  const address = familyOf(host) === 6 ? `[${host}]` : host
  // Joins the parts into one argument, with no separator.
  return list('', 'syslog:server=', literal(address), ':', settings['syslog-port'])
}
