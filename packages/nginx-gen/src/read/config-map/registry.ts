// Merges the key definitions of the other files in this directory into one table, which the parser, the renderer and
// the reference documentation iterate over.

import { type AuthSettings, authSettings } from './auth.ts'
import { type CompressionSettings, compressionSettings } from './compression.ts'
import type { SettingTable } from './define.ts'
import { type ExtraSettings, extraSettings } from './extras.ts'
import { type HeaderSettings, headerSettings } from './headers.ts'
import { type LoggingSettings, loggingSettings } from './logging.ts'
import { type ProxySettings, proxySettings } from './proxy.ts'
import { type SecuritySettings, securitySettings } from './security.ts'
import { type TlsSettings, tlsSettings } from './tls.ts'
import { type WorkerSettings, workerSettings } from './workers.ts'

/** The parsed value of every key of the main ConfigMap, under the key's name, as in `settings['use-gzip']`. */
export interface Settings
  extends AuthSettings,
    CompressionSettings,
    ExtraSettings,
    HeaderSettings,
    LoggingSettings,
    ProxySettings,
    SecuritySettings,
    TlsSettings,
    WorkerSettings {}

/** The definition of every key of the main ConfigMap, in the order in which their directives are written. */
export const settings: SettingTable<Settings> = {
  ...workerSettings,
  ...loggingSettings,
  ...compressionSettings,
  ...headerSettings,
  ...proxySettings,
  ...tlsSettings,
  ...authSettings,
  ...securitySettings,
  ...extraSettings,
}
