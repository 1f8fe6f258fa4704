// Defines the keys of the ingress controller's ConfigMap for the access log, the error log and syslog.

import { cidrList, flag, integerFrom, oneOf, textMatching } from '../../language/values/values.ts'
import { accessNeutral, defineSetting, type SettingTable } from './define.ts'
import { commaSeparatedList, logFormat } from './values.ts'

export interface LoggingSettings {
  readonly 'disable-access-log': boolean
  readonly 'disable-http-access-log': boolean
  readonly 'disable-stream-access-log': boolean
  readonly 'access-log-path': string
  readonly 'http-access-log-path': string
  readonly 'stream-access-log-path': string
  readonly 'access-log-params': string
  readonly 'enable-access-log-for-default-backend': boolean
  readonly 'enable-auth-access-log': boolean
  readonly 'error-log-path': string
  readonly 'error-log-level': string
  readonly 'log-format-upstream': string
  readonly 'log-format-stream': string
  readonly 'log-format-escape-json': boolean
  readonly 'log-format-escape-none': boolean
  readonly 'skip-access-log-urls': readonly string[]
  readonly 'enable-syslog': boolean
  readonly 'syslog-host': string
  readonly 'syslog-port': number
  readonly 'debug-connections': readonly string[]
}

const logPath = textMatching(/^(?:\/[A-Za-z0-9_./-]*|stderr|stdout|syslog:[A-Za-z0-9_.:=,/[\]-]+)$/, 'an absolute path')
const hostText = textMatching(/^[A-Za-z0-9_.:[\]-]*$/, 'a host')

/** The default of `log-format-upstream`, which despite its name is the format of the whole HTTP access log. */
const defaultHttpLogFormat = [
  '$remote_addr - $remote_user [$time_local] "$request" $status $body_bytes_sent "$http_referer" "$http_user_agent"',
  '$request_length $request_time [$proxy_upstream_name] [$proxy_alternative_upstream_name] $upstream_addr',
  '$upstream_response_length $upstream_response_time $upstream_status $req_id',
].join(' ')

/**
 * Each key is written as `defineSetting(parser, default, description)`. `accessNeutral` tells the command `kubewire
 * diff` that a key cannot affect which requests are allowed.
 */
export const loggingSettings: SettingTable<LoggingSettings> = {
  'disable-access-log': accessNeutral(defineSetting(flag, false, 'logs no requests at all')),
  'disable-http-access-log': accessNeutral(defineSetting(flag, false, 'logs no http requests')),
  'disable-stream-access-log': accessNeutral(defineSetting(flag, false, 'logs no TCP and UDP sessions')),
  'access-log-path': accessNeutral(defineSetting(logPath, '/var/log/nginx/access.log', 'where requests are logged')),
  'http-access-log-path': accessNeutral(defineSetting(logPath, '', 'access log path for HTTP requests')),
  'stream-access-log-path': accessNeutral(defineSetting(logPath, '', 'access log path for TCP and UDP sessions')),
  'access-log-params': accessNeutral(
    defineSetting(
      textMatching(/^(?:(?:buffer|flush|gzip)(?:=[0-9]+[a-zA-Z]*)? ?)*$/, 'buffer=, flush= or gzip='),
      '',
      'further parameters of access_log',
    ),
  ),
  'enable-access-log-for-default-backend': accessNeutral(
    defineSetting(flag, false, 'logs requests to the default backend'),
  ),
  'enable-auth-access-log': accessNeutral(defineSetting(flag, false, 'logs auth subrequests')),
  'error-log-path': accessNeutral(defineSetting(logPath, '/var/log/nginx/error.log', 'where errors are logged')),
  'error-log-level': accessNeutral(
    defineSetting(
      oneOf(['debug', 'info', 'notice', 'warn', 'error', 'crit', 'alert', 'emerg']),
      'notice',
      'minimum severity in the error log',
    ),
  ),
  'log-format-upstream': accessNeutral(defineSetting(logFormat, defaultHttpLogFormat, 'format of the access log')),
  'log-format-stream': accessNeutral(
    defineSetting(
      logFormat,
      '[$remote_addr] [$time_local] $protocol $status $bytes_sent $bytes_received $session_time',
      'format of the log of TCP and UDP sessions',
    ),
  ),
  'log-format-escape-json': accessNeutral(defineSetting(flag, false, 'escapes access log values for JSON')),
  'log-format-escape-none': accessNeutral(defineSetting(flag, false, 'turns off escaping in the access log')),
  'skip-access-log-urls': accessNeutral(defineSetting(commaSeparatedList, [], 'request URIs that are not logged')),
  'enable-syslog': accessNeutral(defineSetting(flag, false, 'logs to a syslog server')),
  'syslog-host': accessNeutral(defineSetting(hostText, '', 'host of the syslog server')),
  'syslog-port': accessNeutral(defineSetting(integerFrom(1, 65535), 514, 'port of the syslog server')),
  'debug-connections': accessNeutral(defineSetting(cidrList, [], 'clients whose connections are logged in detail')),
}
