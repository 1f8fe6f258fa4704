import { describe, expect, it } from 'vitest'
import { plainTree } from '../../language/syntax/plain.ts'
import { defaultControllerOptions } from '../flags/controller-options.ts'
import { parseFixedHostPort, renderSubrequest, whyForbiddenUrl } from './subrequest.ts'

const options = { ...defaultControllerOptions, host: { addresses: ['10.1.0.5'], hasResolver: true } }

it.each([
  ['http://sso.example', 'sso.example', 80],
  ['HTTPS://sso.example/check?$args', 'sso.example', 443],
  ['https://sso.example:8443?a', 'sso.example', 8443],
  ['http://[2001:db8::1]:81/', '2001:db8::1', 81],
  ['http://sso.example$request_uri', 'sso.example', 80],
  ['http://sso.example$uri', 'sso.example', 80],
])('%s always goes to %s port %d', (url, host, port) => expect(parseFixedHostPort(url)).toEqual({ host, port }))

it.each([
  'http://$host/',
  'http://sso$http_x/',
  'http://sso$uri_x',
  'http://sso:$arg_p/',
  '$scheme://a/http://sso/',
  'ftp://a/',
])('the destination of %s is not fixed', (url) => expect(parseFixedHostPort(url)).toBeUndefined())

it.each([
  ['http://127.0.0.1:8080/', true],
  ['http://LocalHost./', true],
  ['http://localhost/', true],
  ['http://[::1]/', true],
  ['http://2130706433/', true],
  ['http://10.1.0.5:10254/', true],
  ['http://192.0.2.1/', false],
  ['http://localhost.example/', false],
  ['http://not-localhost/', false],
  ['http://1.example/', false],
  ['http://sso1/', false],
  ['http://$host/', false],
])('forbids %s without resolving it: %s', (url, isForbidden) => {
  expect(whyForbiddenUrl(url, 'auth', options) !== undefined).toBe(isForbidden)
})

function render(subrequest, more = {}, snippet = '') {
  const { location, http } = renderSubrequest(
    {
      purpose: 'auth',
      url: 'http://sso.example/',
      sniHost: 'sso.example',
      headerValues: [],
      skipsDestinationPolicy: false,
      ...subrequest,
    },
    { options: { ...options, ...more }, settings: { 'http-snippet': snippet } },
  )
  const directives = plainTree(location)
  const argumentsOf = (name) => directives.find((one) => one.name === name)?.args
  const [map] = plainTree([http])
  expect(map.args).toEqual(['$auth_target', argumentsOf('proxy_pass')[0]])
  /** Evaluates the map as nginx does, and returns what `proxy_pass` receives for an expanded URL. */
  const passes = (url) => {
    for (const { name, args } of map.children.filter(({ name }) => name.startsWith('~*'))) {
      const groups = new RegExp(name.slice(2).replace('\\z', '$'), 'i').exec(url)
      const variables = { ...groups, namespace: 'shop', auth_target: url }
      if (groups) return args[0].replaceAll(/\$\{?(\d|[a-z_]+)\}?/g, (_, name) => variables[name])
    }
    return map.children.find(({ name }) => name === 'default').args[0]
  }
  return { directives, argumentsOf, passes, map }
}

describe("a tenant's URL", () => {
  it.each([
    ['http://sso.example/a?b', 'http://sso.example_.80.auth.shop.destination.invalid:80/a?b'],
    ['https://sso.example', 'https://sso.example_.443.auth.shop.destination.invalid:443'],
    ['https://10.0.0.1:8443?a', 'https://10.0.0.1_.8443.auth.shop.destination.invalid:8443?a'],
  ])('%s is resolved by the controller', (url, target) => expect(render().passes(url)).toBe(target))

  it('keeps its original host name for SNI', () => {
    expect(render().argumentsOf('resolver')).toContain('127.0.0.1:10246')
    expect(render().argumentsOf('proxy_ssl_name')).toEqual(['sso.example'])
  })

  it('is evaluated again for each subrequest of a request', () => {
    expect(render().map.children.map(({ name }) => name)).toContain('volatile')
  })

  it('is still checked if http-snippet has another upstream, or a geo block of the same name', () => {
    const { passes } = render({}, {}, 'upstream other { server 192.0.2.1; } geo sso.example { default 0; }')
    expect(passes('http://sso.example/')).toContain('destination.invalid')
  })
})

it.each([
  ["an administrator's URL", { skipsDestinationPolicy: true }],
  ['an IP address, which the policy has already checked,', { url: 'http://192.0.2.1/' }],
  [
    'an upstream defined in http-snippet',
    {},
    {},
    'upstream other { server a; } upstream sso.example { server 192.0.2.1; }',
  ],
  ['any URL, if the controller has no resolver,', {}, { host: undefined }],
])('%s is passed on unchanged', (_, subrequest, more, snippet) => {
  const { passes, directives } = render(subrequest, more, snippet)
  expect(passes('https://sso.example/a')).toBe('https://sso.example/a')
  expect(directives.map(({ name }) => name)).not.toContain('resolver')
})

describe.each([true, false])('after variables are expanded (trusted: %s)', (isTrusted) => {
  it.each(['http://unix:/run/control.sock:/', 'http://a/ HTTP/1.0', 'http://a/\r\nX: y', 'http://a/\n', 'file:///a'])(
    '%j does not reach proxy_pass',
    (url) => expect(render({ skipsDestinationPolicy: isTrusted }).passes(url)).toBe(''),
  )
})

it.each([
  [
    ['$uri', 'user ${remote_user} at $uri'],
    ['$uri', '$remote_user'],
  ],
  [['$hostname $my_host'], ['$hostname', '$my_host']],
  [['$host$request_uri', '$http_x_user', '$cookie_session', 'text'], []],
])('for the headers %j, returns 400 if one of %j has a line break', (headers, variables) => {
  const checks = render({ headerValues: headers }).directives.filter(({ name }) => name === 'if')
  expect(checks.map(({ args }) => args[0])).toEqual(variables)
  for (const { args, children } of checks) {
    expect(['a\r', 'a\n', 'a b'].map((text) => args[1] === '~' && new RegExp(args[2]).test(text))).toEqual([
      true,
      true,
      false,
    ])
    expect(children).toMatchObject([{ name: 'return', args: ['400'] }])
  }
})
