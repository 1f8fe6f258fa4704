// The settings and request headers of each backend protocol, from the table that nginx.conf is rendered from.

import { type HeaderCell, headerRows, type SettingCell, settingRows } from '@kubewire/nginx-gen/internal'
import { page, table } from './registry-pages.ts'

const modules = ['proxy', 'grpc', 'fastcgi'] as const
const protocols = ['HTTP, HTTPS', 'GRPC, GRPCS', 'FCGI']

/** The text of `docs/reference/ingress-protocols.md`. */
export function printProtocolsPage(): string {
  const intro =
    'How annotations and ConfigMap keys apply to each `backend-protocol`. A route to an HTTP/2 backend counts as gRPC.\n' +
    '[Snippets and FastCGI parameters](ingress-proxying.md#grpc-and-fastcgi) can change a cell.'
  const settings = settingRows.map((row) => [
    [...row.annotations, ...(row.settings ?? [])].map((name) => `\`${name}\``).join(', '),
    ...modules.map((module) => printSetting(row[module])),
  ])
  const headers = headerRows.map((row) => [row.title, ...modules.map((module) => printHeader(row[module]))])
  return page('Backend protocols', intro, [
    ...['## Settings', '', ...table(['annotation or ConfigMap key', ...protocols], settings)],
    ...['## Request headers', '', ...table(['headers', ...protocols], headers)],
  ])
}

function printSetting({ exception, note = '' }: SettingCell): string {
  return exception === undefined ? `applies ${note}`.trim() : `**ignored:** ${exception}`
}

function printHeader(cell: HeaderCell): string {
  if (cell.action === 'set') return 'replaced'
  return `**${cell.action === 'pass' ? 'as the client sent' : 'removed'}:** ${cell.exception}`
}
