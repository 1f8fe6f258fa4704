// Tests each group of ConfigMap keys: it is in the registry, parses valid values, and keeps its default for invalid
// ones.

import { describe, expect, it } from 'vitest'
import { authSettings } from './auth.ts'
import { compressionSettings } from './compression.ts'
import type { Setting } from './define.ts'
import { extraSettings } from './extras.ts'
import { headerSettings } from './headers.ts'
import { loggingSettings } from './logging.ts'
import { defaultSettings, parseSettings } from './parse.ts'
import { proxySettings } from './proxy.ts'
import { type Settings, settings } from './registry.ts'
import { securitySettings } from './security.ts'
import { tlsSettings } from './tls.ts'
import { workerSettings } from './workers.ts'

/** The group's name, its keys, a sample key, a valid value, its parsed form, and an invalid value. */
const areas: readonly (readonly [string, object, keyof Settings, string, unknown, string])[] = [
  ['auth', authSettings, 'global-auth-method', 'HEAD', 'HEAD', 'HEAD; evil on'],
  ['compression', compressionSettings, 'gzip-level', ' 5 ', 5, 'five'],
  ['extras', extraSettings, 'enable-opentelemetry', 'false', false, 'no'],
  ['headers', headerSettings, 'server-tokens', 'true', true, 'on'],
  ['logging', loggingSettings, 'disable-access-log', 'true', true, 'on'],
  ['proxy', proxySettings, 'proxy-body-size', '8m', '8m', '8m; return 299'],
  ['security', securitySettings, 'allow-snippet-annotations', 'true', true, 'maybe'],
  ['tls', tlsSettings, 'ssl-protocols', 'TLSv1.3', 'TLSv1.3', 'TLSv1.2 {'],
  ['workers', workerSettings, 'keep-alive', '33', 33, '33s'],
]

describe.each(areas)('the %s settings', (_, area, key, text, value, bad) => {
  it('are all in the registry, each with a summary and a description of valid values', () => {
    expect(Object.keys(area)).toContain(key)
    for (const [name, setting] of Object.entries(area) as [keyof Settings, Setting<unknown>][]) {
      expect(settings[name], name).toBe(setting)
      expect(setting.summary, name).not.toBe('')
      expect(setting.value.expected, name).not.toBe('')
    }
  })

  it(`parse ${key}: ${text}`, () => {
    expect(parseSettings({ [key]: text })).toEqual({ value: { ...defaultSettings, [key]: value }, problems: [] })
  })

  it(`keep the default of ${key} for the value ${bad}, with a warning`, () => {
    const { value: read, problems } = parseSettings({ [key]: bad })
    expect(read).toEqual(defaultSettings)
    expect(problems.map(({ code }) => code)).toEqual(['NGX_SETTING_VALUE'])
  })
})
