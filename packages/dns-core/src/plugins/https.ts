// The `https` plugin: parses the connection and stream limits of an https:// listener, which the daemon enforces
// (CoreDNS plugin/https).

import { noArguments, oneArgument } from '../chain/arity.ts'
import { type ConfigureInput, definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import { parseIntegerOrError } from './shared/zone-arguments.ts'

/**
 * Settings of the https plugin. An absent `maxConnections` means 200. With 0, connections are limited only by the DNS
 * daemon's overall limit, which it derives from the available memory.
 */
export interface HttpsConfig {
  readonly maxConnections?: number
  /** Concurrent HTTP/2 streams of one connection; absent or 0 means 250. */
  readonly maxStreams?: number
}

export const https: PluginDefinition<HttpsConfig> = definePlugin({
  name: 'https',
  summary: 'Limits of an https:// block.',
  syntax: '',
  args: noArguments,
  properties: {
    max_connections: {
      ...oneArgument,
      syntax: 'N',
      summary: 'Maximum concurrent connections, default 200; 0 leaves only the limit derived from memory.',
    },
    max_streams: {
      ...oneArgument,
      syntax: 'N',
      summary: 'Maximum concurrent HTTP/2 streams per connection, default 250.',
    },
  },
  configure(input) {
    const maxConnections = limitOf(input, 'max_connections')
    // HTTP/2 sends this limit as a 32-bit setting.
    const maxStreams = limitOf(input, 'max_streams', 2 ** 32 - 1)
    return {
      ...(maxConnections === undefined ? {} : { maxConnections }),
      ...(maxStreams === undefined ? {} : { maxStreams }),
    }
  },
  // The plugin handles no queries. `isTransparent` says that it changes no answers, so the server may answer a repeated
  // query from stored bytes without calling it.
  create: () => ({ isTransparent: true }),
})

/**
 * Returns the value of the line `name N` in the first `https` directive, or `undefined` if there is no such line. An
 * invalid or repeated line also gives `undefined`, after `input.fail` has recorded the error without throwing.
 */
function limitOf(input: ConfigureInput, name: string, max: number = Number.POSITIVE_INFINITY): number | undefined {
  const [line, duplicate] = (input.directives[0]?.block ?? []).filter((candidate) => candidate.name.text === name)
  const token = line?.args[0]
  if (token === undefined) return undefined
  // A string result is the error message of Go's `strconv.Atoi`, which is the wording that CoreDNS reports.
  const limit = parseIntegerOrError(token.text, 'Atoi')
  if (typeof limit === 'string') input.fail(`invalid ${name} value '${token.text}': ${limit}`, token)
  else if (limit < 0) input.fail(`${name} must be a non-negative integer: ${limit}`, token)
  else if (limit > max) input.fail(`${name} must not exceed ${max}: ${limit}`, token)
  else if (duplicate !== undefined)
    input.fail(`${name} already defined for this server block`, duplicate.args[0] ?? duplicate.name)
  else return limit
  return undefined
}
