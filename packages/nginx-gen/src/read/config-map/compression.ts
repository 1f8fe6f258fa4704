// Defines and renders the gzip and Brotli keys of the main ConfigMap. Brotli needs an optional nginx module.
// registry.ts merges these keys with the others.

import { type Directive, directive, literal } from '../../language/syntax/node.ts'
import { flag, integerFrom } from '../../language/values/values.ts'
import type { InstalledModules } from '../flags/optional-modules.ts'
import { accessNeutral, defineModuleSetting, defineSetting, type SettingTable } from './define.ts'
import { regexOrEmpty, spaceSeparated } from './values.ts'

export interface CompressionSettings {
  readonly 'use-gzip': boolean
  readonly 'gzip-level': number
  readonly 'gzip-min-length': number
  readonly 'gzip-types': string
  readonly 'gzip-disable': string
  readonly 'enable-brotli': boolean
  readonly 'brotli-level': number
  readonly 'brotli-min-length': number
  readonly 'brotli-types': string
}

const compressibleMimeTypes = [
  'application/atom+xml application/javascript application/x-javascript application/json application/rss+xml',
  'application/vnd.ms-fontobject application/x-font-ttf application/x-web-app-manifest+json application/xhtml+xml',
  'application/xml font/opentype image/svg+xml image/x-icon text/css text/javascript text/plain text/x-component',
].join(' ')

const gzipOnDirectives = [
  directive('gzip', 'on'),
  directive('gzip_http_version', '1.1'),
  directive('gzip_proxied', 'any'),
  directive('gzip_vary', 'on'),
]

/**
 * Most keys are written as `defineSetting(parser, default, description)`. `defineModuleSetting` first names the nginx
 * module that the key needs. `accessNeutral` tells the command `kubewire diff` that a key cannot affect which requests
 * are allowed.
 *
 * In a definition that is written out, `value` is the parser, `fallback` the default, and `place` the nginx context for
 * the result of `render`.
 */
export const compressionSettings: SettingTable<CompressionSettings> = {
  'use-gzip': {
    access: 'harmless',
    value: flag,
    fallback: false,
    summary: 'compresses responses with gzip',
    place: 'http',
    render: (on) => (on ? gzipOnDirectives : []),
  },
  'gzip-level': accessNeutral(defineSetting(integerFrom(1, 9), 1, 'gzip compression level, 1 to 9')),
  'gzip-min-length': accessNeutral(defineSetting(integerFrom(0), 256, 'shortest response that is compressed, bytes')),
  'gzip-types': accessNeutral(
    defineSetting(spaceSeparated, compressibleMimeTypes, 'content types that are compressed'),
  ),
  'gzip-disable': accessNeutral(defineSetting(regexOrEmpty, '', 'regex of user agents that get no gzip')),
  'enable-brotli': accessNeutral(
    defineModuleSetting(
      'brotli',
      flag,
      false,
      'compresses responses with Brotli; needs libnginx-mod-http-brotli-filter',
    ),
  ),
  'brotli-level': accessNeutral(
    defineModuleSetting('brotli', integerFrom(0, 11), 4, 'Brotli compression level, 0 to 11'),
  ),
  'brotli-min-length': accessNeutral(
    defineModuleSetting('brotli', integerFrom(0), 20, 'shortest response that is compressed, bytes'),
  ),
  'brotli-types': accessNeutral(
    defineModuleSetting(
      'brotli',
      spaceSeparated,
      `application/xml+rss ${compressibleMimeTypes}`,
      'content types that are compressed',
    ),
  ),
}

/**
 * Renders the directives of the enabled compression methods, except those in `gzipOnDirectives`, which the definition
 * of `use-gzip` renders.
 */
export function renderCompression(settings: CompressionSettings, modules: InstalledModules): Directive[] {
  return [...renderGzip(settings), ...(modules.brotli ? renderBrotli(settings) : [])]
}

/** Renders all compression directives for a location that overrides the settings of the `http` block. */
export function renderCompressionOverride(settings: CompressionSettings, modules: InstalledModules): Directive[] {
  return [
    ...(settings['use-gzip'] ? gzipOnDirectives : [directive('gzip', 'off')]),
    // Brotli has no directive of its own for `Vary: Accept-Encoding`, and relies on `gzip_vary`.
    ...(settings['enable-brotli'] && !settings['use-gzip'] ? [directive('gzip_vary', 'on')] : []),
    ...(modules.brotli && !settings['enable-brotli'] ? [directive('brotli', 'off')] : []),
    ...renderCompression(settings, modules),
  ]
}

function renderBrotli(settings: CompressionSettings): Directive[] {
  if (!settings['enable-brotli']) return []
  return [
    directive('brotli', 'on'),
    directive('brotli_comp_level', settings['brotli-level']),
    directive('brotli_min_length', settings['brotli-min-length']),
    directive('brotli_types', ...settings['brotli-types'].split(/ +/).map(literal)),
  ]
}

function renderGzip(settings: CompressionSettings): Directive[] {
  if (!settings['use-gzip']) return []
  const disabledUserAgents = settings['gzip-disable']
  return [
    directive('gzip_comp_level', settings['gzip-level']),
    ...(disabledUserAgents === '' ? [] : [directive('gzip_disable', literal(disabledUserAgents))]),
    directive('gzip_min_length', settings['gzip-min-length']),
    directive('gzip_types', ...settings['gzip-types'].split(/ +/).map(literal)),
  ]
}
