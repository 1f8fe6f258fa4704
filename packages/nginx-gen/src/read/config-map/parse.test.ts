import { describe, expect, it } from 'vitest'
import { renderContextSettings } from '../../generate/nginx-conf/settings.ts'
import { printConfig } from '../../language/syntax/print.ts'
import { defaultSettings, parseSettings } from './parse.ts'
import { settings } from './registry.ts'

describe('settings of the main ConfigMap', () => {
  it('include all 194 keys of ingress-nginx', () => {
    expect(Object.keys(settings).filter((key) => key !== 'end-refused-sessions')).toHaveLength(194)
  })

  it('are the defaults without a ConfigMap', () => {
    expect(parseSettings(undefined)).toEqual({ value: defaultSettings, problems: [] })
  })

  it('ignore unknown keys, including "constructor", and suggest the nearest key', () => {
    const { value, problems } = parseSettings({ nonsense: 'x', constructor: 'x', 'proxy-body-sise': '8m' })
    expect(value).toEqual(defaultSettings)
    expect(problems.map(({ code, message }) => [code, message])).toEqual([
      ['NGX_SETTING_UNKNOWN', 'expected a key of ingress-nginx, got "constructor"'],
      ['NGX_SETTING_UNKNOWN', 'expected a key of ingress-nginx, got "nonsense"'],
      ['NGX_SETTING_UNKNOWN', 'expected a key of ingress-nginx, got "proxy-body-sise", did you mean proxy-body-size?'],
    ])
  })

  const bad: readonly (readonly [string, string, string])[] = [
    ['use-gzip', 'yes', 'an invalid boolean'],
    ['keep-alive', '75s', 'a number with a unit'],
    ['ssl-protocols', 'TLSv1.2; return 299', 'a directive in a list'],
    ['worker-processes', 'many', 'text instead of a number'],
    ['http-redirect-code', '303', 'an unsupported redirect status'],
    ['global-auth-method', 'GETX', 'an invalid HTTP method'],
    ['log-format-stream', 'a$', 'a $ without a variable name'],
  ]
  it.each(bad)('%s: %s (%s) keeps the default, with a warning', (key, value) => {
    const parsed = parseSettings({ [key]: value })
    expect(parsed.value).toEqual(defaultSettings)
    expect(parsed.problems).toHaveLength(1)
  })

  it('allow no client if an allow list has no valid item, and keep the valid items of a list', () => {
    const { value } = parseSettings({ 'whitelist-source-range': 'bad', 'block-cidrs': '192.0.2.0/24, bad' })
    expect(value['whitelist-source-range']).toEqual(['0.0.0.0/32'])
    expect(value['block-cidrs']).toEqual(['192.0.2.0/24'])
  })

  it('accept on and off in any letter case for buffering', () => {
    const { value, problems } = parseSettings({ 'proxy-buffering': 'On', 'proxy-request-buffering': 'OFF' })
    expect([value['proxy-buffering'], value['proxy-request-buffering'], problems]).toEqual(['on', 'off', []])
  })

  it('treat an empty boolean as false, even if the default is true', () => {
    const { value, problems } = parseSettings({ hsts: '', 'ssl-redirect': ' ' })
    expect([value.hsts, value['ssl-redirect'], problems]).toEqual([false, false, []])
  })

  it.each([
    ['custom-http-errors', '404, 200, abc, 503, 404', [404, 503]],
    ['hide-headers', 'X-A, a b', ['X-A']],
    ['bind-address', '192.0.2.1, here', ['192.0.2.1']],
    [
      'lua-shared-dicts',
      'mine: 3, other: 512k, big: 201m, bad',
      [
        { name: 'mine', size: '3m' },
        { name: 'other', size: '512k' },
      ],
    ],
    ['annotations-risk-level', 'Huge', 'Low'],
  ] as const)('%s: %s is partly applied or replaced, with a warning', (key, text, good) => {
    const { value, problems } = parseSettings({ [key]: text })
    expect(value[key]).toEqual(good)
    expect(problems.map(({ code }) => code)).toEqual(['NGX_SETTING_VALUE'])
  })

  it('report a key whose module is not installed', () => {
    expect(parseSettings({ 'enable-brotli': 'true' }).problems[0]?.code).toBe('NGX_SETTING_UNAVAILABLE')
  })

  it.each([
    ['keep-alive', '33', 'http', 'keepalive_timeout 33s;'],
    ['worker-processes', '3', 'main', 'worker_processes 3;'],
    ['max-worker-connections', '2048', 'events', 'worker_connections 2048;'],
    ['ssl-session-tickets', 'true', 'http', 'ssl_session_tickets on;'],
    ['hide-headers', 'X-A, X-B', 'http', 'proxy_hide_header X-A;\nproxy_hide_header X-B;'],
    ['grpc-buffer-size-kb', '8', 'http', 'grpc_buffer_size 8k;'],
    ['server-tokens', 'true', 'http', 'server_tokens on;'],
  ] as const)('%s = %s becomes a directive of %s', (key, value, place, text) => {
    expect(printConfig(renderContextSettings(place, parseSettings({ [key]: value }).value))).toContain(text)
  })
})
