import { parseFlags } from '@kubewire/daemon-kit'
import { checkIngressFlags, ingressFlags } from '@kubewire/nginx-gen/internal'
import { describe, expect, it } from 'vitest'

const errors = (...argv: readonly string[]): readonly string[] => {
  const { values, problems } = parseFlags(ingressFlags, argv, { dialect: 'pflag' })
  return [...problems.map((problem) => problem.message), ...checkIngressFlags(values)]
}

describe('flag validation', () => {
  const rows: readonly (readonly [fact: string, argv: readonly string[], message: RegExp | undefined])[] = [
    ['accepts the defaults', [], undefined],
    [
      'rejects --publish-service with --publish-status-address',
      ['--publish-service=a/b', '--publish-status-address=192.0.2.1'],
      /mutually exclusive/,
    ],
    [
      'rejects --watch-namespace with --watch-namespace-selector',
      ['--watch-namespace=a', '--watch-namespace-selector=x=y'],
      /mutually exclusive/,
    ],
    [
      'rejects --metrics-per-undefined-host without --metrics-per-host',
      ['--metrics-per-undefined-host', '--metrics-per-host=false'],
      /metrics-per-host/,
    ],
    ['rejects a malformed namespace selector', ['--watch-namespace-selector=x in ('], /parse/],
    ['rejects port 70000', ['--http-port=70000'], /--http-port/],
    [
      'rejects an unknown MaxMind edition',
      ['--maxmind-edition-ids=GeoLite2-City,Geo'],
      /unknown Maxmind GeoIP2 edition name: 'Geo'/,
    ],
    ['accepts an empty list of MaxMind editions', ['--maxmind-edition-ids='], undefined],
    ['rejects an unknown flag', ['--no-such-flag'], /unknown flag/],
    ['accepts the klog flags', ['--v=2', '--logtostderr', '--skip_headers=true'], undefined],
  ]
  it.each(rows)('%s', (_, argv, message) => {
    const found = errors(...argv)
    if (message === undefined) expect(found).toEqual([])
    else expect(found.join('\n')).toMatch(message)
  })
})

it('defines the 72 flags of ingress-nginx', () => {
  const own = [
    'run-directory',
    'nginx-binary',
    'nginx-modules-directory',
    'nginx-user',
    'dynamic',
    'extension',
    'routes',
    'enable-gateway-api',
    'gateway-controller-name',
    'shared-gateways',
    'gateway-service-type',
    'gateway-endpoints-service',
    'reload-drain',
    'allow-local-ports',
    'temp-directory',
    'allow-unsafe-snippet-directives',
  ]
  const logging = [
    'v',
    'logtostderr',
    'alsologtostderr',
    'stderrthreshold',
    'log_dir',
    'log_file',
    'log_file_max_size',
    'vmodule',
  ]
  const more = ['add_dir_header', 'skip_headers', 'skip_log_headers', 'one_output', 'log_backtrace_at']
  const extra = new Set([...own, 'host-ownership', 'max-server-blocks', 'max-password-cost', ...logging, ...more])
  expect(Object.keys(ingressFlags).filter((name) => !extra.has(name)).length).toBe(72)
})
