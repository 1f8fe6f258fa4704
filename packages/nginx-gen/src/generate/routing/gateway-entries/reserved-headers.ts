// Lists the *reserved* request headers of a Gateway API rule: those that nginx sets or clears. The list is stored in
// the routing table when a route is rendered.
//
// CGI programs and nginx variables treat `X_Real_IP` and `X-Real-IP` alike, so a client could spoof a reserved header
// by using underscores. `drop_aliases` in Lua therefore drops such spellings from a request.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { printConfig } from '../../../language/syntax/print.ts'
import type { RequestHeader } from '../../nginx-conf/request-headers.ts'
import type { SettingsClass } from '../classes/settings-class.ts'
import type { ActionEntry } from './gateway-entry.ts'

/** Matches a directive that sets or clears a request header, and captures the header's name. */
const headerDirective = /(?:_set_header|more_(?:set|clear)_input_headers)\s+(?:-r\s+)?["']?([\w-]+)/g

/**
 * Returns the request headers that a settings class sets or clears, including those in auth subrequests and snippets.
 */
const headerNamesSetBy = memoizeByIdentity(({ location, server }: SettingsClass) => {
  const matches = printConfig([location, ...server]).matchAll(headerDirective)
  return Array.from(matches, ([, name = '']) => name)
})

/**
 * Returns the reserved header names of one backendRef as JSON, such as `{"names":{"x-real-ip":"x-real-ip"}}`.
 *
 * @param managedHeaders - the headers that nginx sets for the backend
 * @param action - the rule's filters: `request` has its header changes, and `auth.copied` names the headers that are
 * copied from the auth service's response
 */
export function printReservedHeaders(
  settingsClass: SettingsClass,
  managedHeaders: readonly RequestHeader[],
  action: ActionEntry | undefined,
): string {
  const changed = [...managedHeaders, ...(action?.request ?? [])].map(({ name }) => name)
  const names = [
    'Content-Length',
    'Transfer-Encoding',
    ...changed,
    ...(action?.auth?.copied ?? []),
    ...headerNamesSetBy(settingsClass),
  ]
  const entries = names.map((name) => name.toLowerCase()).map((name) => [name.replaceAll('_', '-'), name])
  // The names are nested, because Lua adds fields such as `version` to the top level of a table entry.
  return JSON.stringify({ names: Object.fromEntries(entries.sort()) })
}
