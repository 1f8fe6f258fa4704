// What the daemons need from the machine, found by file so that it also holds beyond Debian. Plain Node without dependencies.

import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'

const nginxFiles = [
  ...['ndk_http', 'ngx_http_lua', 'ngx_http_headers_more_filter', 'ngx_stream', 'ngx_stream_js'].map(
    (name) => `/usr/lib/nginx/modules/${name}_module.so`,
  ),
  '/usr/share/lua/5.1/resty/core.lua',
]

/**
 * @param {readonly string[]} names
 * @returns {string[]} those that are not on the PATH
 */
export function missingPrograms(names) {
  const directories = (process.env['PATH'] ?? '').split(delimiter)
  return names.filter((name) => !directories.some((directory) => existsSync(join(directory, name))))
}

/** @returns {string[]} */
export function missingIngressParts() {
  return [...missingPrograms(['nginx', 'openssl', 'curl']), ...nginxFiles.filter((path) => !existsSync(path))]
}

/** @returns {string[]} */
export function missingProxyParts() {
  return missingPrograms(['iptables-nft', 'iptables-legacy', 'nft', 'conntrack'])
}
